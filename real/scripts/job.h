#pragma once
// Runs scripts as one optimistic transaction, again after each conflict.

#include <functional>
#include <optional>
#include <string>
#include <vector>

#include "core/base/digest.h"
#include "core/node/ask.h"
#include "real/scripts/lua/interpreter.h"

namespace pawl::real::scripts {

class Attempt;

/// The cluster as one caller may use it.
class Backend {
 public:
  virtual ~Backend() = default;
  /// Blocks until the outcome is known.
  virtual machine::Outcome submit(node::Ask ask) = 0;
  /// Valid after a submit().
  virtual std::uint64_t group_count() const = 0;
  virtual Instant deadline() const = 0;
};

struct Job {
  /// Called on a worker thread, once for each attempt.
  std::function<Reply(Attempt&)> body{};
  resp::Protocol protocol = resp::Protocol::Resp2;
  /// For INCR.
  machine::OnMissing on_missing = machine::OnMissing::CreateOrAddToKey;
  bool incr_creates_key = false;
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

struct Committed {
  /// One RESP value.
  std::string reply;
  /// 0 if no commit was needed.
  std::uint64_t timestamp = 0;
};
using JobResult = std::expected<Committed, Error>;

JobResult run_job(const Job& job, Backend& backend, Controls& controls);

}  // namespace pawl::real::scripts
