#include "real/scripts/job.h"

#include <algorithm>
#include <set>
#include <utility>

#include "core/machine/commit/footprint.h"
#include "core/machine/commit/operations.h"
#include "core/machine/store/operations.h"
#include "real/base/clock.h"
#include "real/base/random_choices.h"
#include "real/edges/resp/key_command.h"
#include "real/scripts/attempt.h"

namespace pawl::real::scripts {
namespace {

/// Enough to read consistent values, and all that an endless script can delay other writers.
constexpr std::uint32_t kShortPinMs = 50;
constexpr std::uint32_t kFirstPinMs = 250;
/// Owns the idempotency key of a script that declares no key.
constexpr const char* kDefaultReceiptKey = "scripts";
/// Recorded for a failed script. Its message might be too long to keep, which is reported as AlreadyDone.
constexpr std::string_view kFailureRecord = "-";

bool is_conflict(const auto& outcome) { return !outcome && outcome.error().code == ErrorCode::Conflict; }

std::string first_name_in(const machine::Transaction& transaction) {
  const auto name = [](const auto& it) { return it.name; };
  if (!transaction.steps.empty()) return std::visit(name, transaction.steps.front());
  return transaction.conditions.empty() ? kDefaultReceiptKey
                                        : std::visit(name, transaction.conditions.front());
}

/// Delays other writers until the next commit. A pin that fails or expires only costs another conflict.
class Pins {
 public:
  Pins(Backend& backend, Controls& controls) : backend_(backend), controls_(controls) {}

  /// 0 without pins.
  std::uint64_t owner() const { return groups_.empty() ? 0 : owner_; }

  void take(const machine::Request& attempt, std::uint32_t duration_ms) {
    release();
    owner_ = RandomChoices::fresh() | 1U;
    for (machine::Request& pin :
         commit::pins_for(attempt, backend_.group_count(), {.owner = owner_, .duration_ms = duration_ms})) {
      const GroupId group = std::get<machine::CommitOperation>(pin.operation).group;
      const std::scoped_lock turn(controls_.pin_turns[group.value % controls_.pin_turns.size()]);
      if (controls_.is_stopping || read_monotonic() > backend_.deadline()) return;
      groups_.insert(group);
      if (!backend_.submit(std::move(pin))) return;
    }
  }

  /// A commit releases the pins of the groups that it reaches.
  void replaced_by(const machine::Request& request) {
    if (groups_.empty()) return;
    const auto& transaction = std::get<machine::Transaction>(request.operation);
    const auto forget = [&](const auto& it) {
      groups_.erase(commit::group_of_name(it.name, backend_.group_count()));
    };
    for (const auto& condition : transaction.conditions) std::visit(forget, condition);
    for (const auto& step : transaction.steps) std::visit(forget, step);
  }

  void release() {
    for (const GroupId group : std::exchange(groups_, {}))
      std::ignore = backend_.submit(commit::request(group, {commit::Abandon{.owner = owner_}}));
  }

 private:
  Backend& backend_;
  Controls& controls_;
  std::uint64_t owner_ = 0;
  std::set<GroupId> groups_;
};

/// What one run of a job's body produced.
struct Draft {
  Reply reply;
  machine::Transaction transaction;
  std::optional<machine::Guard> guard;
  bool has_exceeded_limit = false;
  /// A single read is consistent by itself.
  bool has_several_reads = false;
};

class Execution {
 public:
  Execution(const Job& job, Backend& backend, Controls& controls)
      : job_(job), backend_(backend), controls_(controls), pins_(backend, controls) {}

  JobResult run() {
    JobResult result = run_until_committed();
    pins_.release();
    return result;
  }

 private:
  JobResult run_until_committed() {
    for (std::uint32_t pin_ms = kFirstPinMs;; pin_ms = std::min(2 * pin_ms, commit::kPinMsMax)) {
      Draft draft = run_body();
      if (is_conflict(draft.reply)) {
        pins_.take({{}, std::move(draft.transaction)}, pin_ms);
        continue;
      }
      if (!draft.reply && draft.reply.error().code != ErrorCode::ScriptFailed)
        return std::unexpected(draft.reply.error());
      if (!needs_commit(draft)) return result_of(std::move(draft.reply), nullptr);
      const machine::Request request = commit_request(draft);
      const machine::Outcome outcome = backend_.submit(request);
      // Only Conflict leads to another run. After other errors the commit may have happened.
      if (!outcome && !is_conflict(outcome)) return std::unexpected(outcome.error());
      pins_.replaced_by(request);
      if (outcome) return result_of(std::move(draft.reply), transactions::receipt_in(*outcome));
      if (has_watched_name_changed()) return std::unexpected(outcome.error());
      pins_.take(request, draft.has_exceeded_limit ? kShortPinMs : pin_ms);
    }
  }

  Draft run_body() {
    Budget budget(controls_, backend_.deadline());
    Attempt attempt(job_, backend_, budget);
    Reply reply = budget.charge_instructions(0) ? job_.body(attempt) : Reply();
    const std::optional<Error>& stop_reason = budget.stop_reason();
    if (stop_reason) reply = std::unexpected(*stop_reason);
    Draft draft{std::move(reply), attempt.transaction(), attempt.guard(),
                stop_reason && stop_reason->code == ErrorCode::ScriptFailed, attempt.read_count() > 1};
    // An error may come from values that never existed together, so its reads are still validated.
    if (!draft.reply) draft.transaction.steps.clear();
    // An endless script on a busy key would never pass validation, so it gets one more run only.
    if (budget.was_killed() || (draft.has_exceeded_limit && std::exchange(has_exceeded_limit_, true)))
      draft.transaction.conditions.clear();
    return draft;
  }

  bool needs_commit(const Draft& draft) const {
    return job_.idempotency_key || draft.guard || !job_.watched.empty() || !draft.transaction.steps.empty() ||
           (!draft.transaction.conditions.empty() && draft.has_several_reads);
  }

  /// Moves the transaction out of `draft`.
  machine::Request commit_request(Draft& draft) const {
    machine::Transaction transaction = std::move(draft.transaction);
    transaction.conditions.insert(transaction.conditions.end(), job_.watched.begin(), job_.watched.end());
    store::Receipt receipt;
    receipt.pin_owner = pins_.owner();
    if (job_.idempotency_key) {
      receipt.key = job_.first_key.empty() ? kDefaultReceiptKey : job_.first_key;
      receipt.fingerprint = job_.fingerprint.finish().low;
      receipt.response = Bytes(draft.reply ? std::string_view(*draft.reply) : kFailureRecord);
    } else {
      receipt.key = first_name_in(transaction);
    }
    transaction.steps.insert(transaction.steps.begin(), store::operation({std::move(receipt)}));
    return {job_.idempotency_key, std::move(transaction), draft.guard};
  }

  JobResult result_of(Reply reply, const store::ReceiptReply* receipt) const {
    if (receipt != nullptr && job_.idempotency_key) {
      if (receipt->response.view() != kFailureRecord) {
        reply = std::string(receipt->response.view());
      } else if (reply) {
        reply = script_failed("ERR the script failed when it first ran with this idempotency key");
      }
    }
    if (!reply) return std::unexpected(reply.error());
    return Committed{*std::move(reply), receipt == nullptr ? 0 : receipt->timestamp};
  }

  bool has_watched_name_changed() {
    if (job_.watched.empty()) return false;
    machine::Transaction check{job_.watched, {}};
    check.steps.emplace_back(resp::metadata_read(first_name_in(check)));
    return is_conflict(backend_.submit(machine::Request{{}, std::move(check)}));
  }

  const Job& job_;
  Backend& backend_;
  Controls& controls_;
  Pins pins_;
  bool has_exceeded_limit_ = false;
};

}  // namespace

void Job::declare(const Script& script) {
  if (first_key.empty() && !script.keys.empty()) first_key = script.keys.front();
  size_bytes += script.size_bytes();
  fingerprint.add(script.source.view()).add(std::uint64_t{script.is_read_only});
  for (const auto* list : {&script.keys, &script.arguments}) {
    fingerprint.add(std::uint64_t{list->size()});
    for (const std::string_view item : *list) fingerprint.add(item);
  }
}

Job job_for(Script script) {
  Job job;
  job.declare(script);
  job.body = [script = std::move(script)](Attempt& attempt) { return attempt.run(script); };
  return job;
}

JobResult run_job(const Job& job, Backend& backend, Controls& controls) {
  return Execution(job, backend, controls).run();
}

}  // namespace pawl::real::scripts
