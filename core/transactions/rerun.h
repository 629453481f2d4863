#pragma once
// Runs a script as an optimistic transaction, and again after each conflict, until it commits.

#include <cstdint>
#include <expected>
#include <functional>
#include <optional>
#include <string>
#include <vector>

#include "core/transactions/scope.h"
#include "core/transactions/ticket.h"

namespace pawl::transactions {

/// The cluster as one caller may use it.
class Backend {
 public:
  virtual ~Backend() = default;
  /// Blocks until the outcome is known.
  virtual machine::Outcome submit(Ask ask) = 0;
  /// The same for requests that may run in any order.
  virtual std::vector<machine::Outcome> submit_all(std::vector<Ask> asks);
  /// Valid after a submit().
  virtual std::uint64_t group_count() const = 0;
};

/// What one run of a script produced.
struct Draft {
  /// ScriptFailed is the script's own error, and Conflict asks for another run. Other errors end the job.
  std::expected<std::string, Error> reply;
  /// A condition for each read, and the writes.
  machine::Transaction transaction{};
  std::optional<machine::Guard> guard{};
  bool has_exceeded_limit = false;
  bool was_killed = false;
  /// A single read is consistent by itself.
  bool has_several_reads = false;
};

struct Rerun {
  /// Runs the script. It must fail once the caller's deadline has passed.
  std::function<Draft()> run;
  /// If one does not hold, the job ends with Conflict.
  std::vector<machine::Condition> watched{};
  std::optional<std::string> idempotency_key{};
  /// The name that the idempotency key belongs to, and what identifies the script and its arguments.
  std::string first_key{};
  std::uint64_t fingerprint = 0;
  WallTime began{};
  /// Random.
  std::uint64_t id = 0;
  Scope scope{};
};

struct Committed {
  std::string reply;
  /// 0 if no commit was needed.
  std::uint64_t timestamp = 0;
};

std::expected<Committed, Error> run_until_committed(const Rerun& job, Backend& backend);

}  // namespace pawl::transactions
