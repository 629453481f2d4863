#pragma once
// Runs scripts as one optimistic transaction, again after each conflict.

#include <functional>
#include <optional>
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

  /// Accounts for a script that `body` runs.
  void declare(const Script& script);
};

Job job_for(Script script);

/// The reply is one RESP value.
using JobResult = std::expected<transactions::Committed, Error>;

JobResult run_job(const Job& job, Backend& backend, Controls& controls);

}  // namespace pawl::real::scripts
