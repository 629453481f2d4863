#pragma once
// Runs scripts as one optimistic transaction, again after each conflict.

#include <functional>
#include <optional>
#include <span>
#include <string>
#include <vector>

#include "core/base/digest.h"
#include "core/node/ask.h"
#include "core/transactions/rerun.h"
#include "real/scripts/lua/interpreter.h"

namespace pawl::real::scripts {

class Attempt;

class Backend : public transactions::Backend {
 public:
  virtual Instant deadline() const = 0;
};

struct Job {
  /// Called on a worker thread, once for each attempt.
  std::function<Reply(Attempt&)> body{};
  resp::Protocol protocol = resp::Protocol::Resp2;
  /// For INCR.
  machine::OnMissing on_missing = machine::OnMissing::CreateOrAddToKey;
  bool incr_creates_key = false;
  transactions::Scope scope{};
  /// If one does not hold, the job ends with Conflict.
  std::vector<machine::Condition> watched{};
  std::optional<machine::Guard> guard{};
  std::optional<std::string> idempotency_key{};
  /// The name that the idempotency key belongs to.
  std::string first_key{};
  Hasher fingerprint{};
  std::size_t size_bytes = 0;
  /// Set if the job may share a commit with other jobs of this user, which then have one timestamp.
  std::optional<std::string> batch_user{};

  /// Accounts for a script that `body` runs.
  void declare(const Script& script);
};

Job job_for(Script script);

/// The reply is one RESP value.
using JobResult = std::expected<transactions::Committed, Error>;

struct JobRun {
  const Job& job;
  Backend& backend;
};

struct BatchResult {
  /// Of the first jobs, at least one. The others have changed nothing.
  std::vector<JobResult> results;
  /// They read and wrote their first key, so they would conflict with others of their kind.
  bool updates_first_key = false;
};

/// See core/transactions/batch.h. `turns_heavy` is called if the first job does. The others are not touched
/// after that, and neither are they run if they are heavy.
BatchResult run_jobs(std::span<const JobRun> runs, Controls& controls,
                     const std::function<void()>& turns_heavy);

}  // namespace pawl::real::scripts
