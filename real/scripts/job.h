#pragma once
// Runs scripts as one optimistic transaction, again after each conflict.

#include <functional>
#include <memory>
#include <optional>
#include <span>
#include <string>
#include <vector>

#include "core/base/digest.h"
#include "core/node/ask.h"
#include "core/transactions/batch.h"
#include "real/base/clock.h"
#include "real/scripts/lua/interpreter.h"

namespace pawl::real::scripts {

class Attempt;

class Backend : public transactions::Backend {
 public:
  virtual Instant deadline() const = 0;
  virtual FeatureLevel feature_level() const { return kSupportedLevel; }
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
  /// Those of its first script.
  std::vector<std::string> declared_keys{};
  Hasher fingerprint{};
  std::size_t size_bytes = 0;
  /// Set if the job may share a commit with other jobs of this user. Their timestamps are then not reported.
  std::optional<std::string> batch_user{};
  /// Needed with `batch_user`.
  std::uint64_t groups = 1;
  /// For the slow log. `command` is static.
  Instant received_at = read_monotonic();
  std::string_view command{};

  /// Accounts for a script that `body` runs.
  void declare(const Script& script);
};

Job job_for(Script script);

using JobPtr = std::shared_ptr<const Job>;

/// The reply is one RESP value.
using JobResult = std::expected<transactions::Committed, Error>;

struct FinishedJob {
  JobResult result;
  /// The first name that it declared, or else read, or else wrote.
  std::string name{};
  /// When a worker began its batch; kNever if it was refused.
  Instant began_at = kNever;
  /// Of all its runs.
  Duration cpu_time{};
};

struct JobRun {
  const Job& job;
  Instant deadline;
};

struct BatchResult {
  /// The first jobs, at least one. The others have changed nothing.
  std::vector<FinishedJob> finished;
  /// They read and wrote the first job's first key, so they would conflict with others of their kind.
  bool updates_first_key = false;
};

/// See core/transactions/batch.h. `turns_heavy` is called if the first job does. The others are not touched
/// after that, and neither are they run if they are heavy.
BatchResult run_jobs(std::span<const JobRun> runs, Backend& backend, Controls& controls,
                     const std::function<void()>& turns_heavy);

}  // namespace pawl::real::scripts
