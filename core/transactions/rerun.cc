#include "core/transactions/rerun.h"

#include <algorithm>
#include <string_view>
#include <tuple>
#include <utility>

#include "core/base/marks.h"
#include "core/machine/store/operations.h"
#include "core/transactions/optimistic.h"

namespace pawl::transactions {
namespace {

using JobResult = std::expected<Committed, Error>;

/// Enough to read consistent values, and all that an endless script can delay other writers.
constexpr std::uint32_t kShortTurnMs = 50;
constexpr std::uint32_t kFirstTurnMs = 250;
/// Owns the idempotency key of a script that declares no key.
constexpr const char* kDefaultReceiptKey = "scripts";
/// Recorded for a failed script. Its message might be too long to keep, which is reported as AlreadyDone.
constexpr std::string_view kFailureRecord = "-";

bool is_conflict(const auto& outcome) { return !outcome && outcome.error().code == ErrorCode::Conflict; }

std::string first_name_in(const machine::Transaction& transaction) {
  if (!transaction.steps.empty()) return name_of(transaction.steps.front()).key;
  return transaction.conditions.empty() ? kDefaultReceiptKey : name_of(transaction.conditions.front()).key;
}

class Reruns {
 public:
  Reruns(const Rerun& job, Backend& backend) : job_(job), backend_(backend), ticket_{age_at(job.began)} {}

  JobResult run() {
    JobResult result = run_attempts();
    end_turn();
    return result;
  }

 private:
  JobResult run_attempts() {
    for (std::uint32_t turn_ms = kFirstTurnMs;; turn_ms = std::min(2 * turn_ms, commit::kPinMsMax)) {
      Draft draft = run_script();
      if (is_conflict(draft.reply)) {
        take_turn(draft.transaction, turn_ms);
        continue;
      }
      if (!draft.reply && draft.reply.error().code != ErrorCode::ScriptFailed)
        return std::unexpected(draft.reply.error());
      if (!needs_commit(draft)) return result_of(std::move(draft.reply), nullptr);
      const machine::Request request = commit_request(draft);
      const auto& transaction = std::get<machine::Transaction>(request.operation);
      const machine::Outcome outcome = backend_.submit(request);
      // Only Conflict leads to another run. After other errors the commit may have happened.
      if (!outcome && !is_conflict(outcome)) return std::unexpected(outcome.error());
      if (outcome) {
        PAWL_SOMETIMES("transaction.script-commits-in-its-turn", ticket_.owner != 0);
        ticket_.committed(transaction, backend_.group_count());
        return result_of(std::move(draft.reply), receipt_in(*outcome));
      }
      if (has_watched_name_changed()) return std::unexpected(outcome.error());
      take_turn(transaction, draft.has_exceeded_limit ? kShortTurnMs : turn_ms);
    }
  }

  Draft run_script() {
    Draft draft = job_.run();
    draft.transaction = job_.scope.outgoing(std::move(draft.transaction));
    // An error may come from values that never existed together, so its reads are still validated.
    if (!draft.reply) draft.transaction.steps.clear();
    // An endless script on a busy key would never pass validation, so it gets one more run only.
    if (draft.was_killed || (draft.has_exceeded_limit && std::exchange(has_exceeded_limit_, true)))
      draft.transaction.conditions.clear();
    return draft;
  }

  /// A turn that is refused or expires only costs another conflict.
  void take_turn(const machine::Transaction& attempt, std::uint32_t duration_ms) {
    end_turn();
    // Each turn has its own owner, so that a late Abandon cannot end the next one.
    const std::uint64_t id = job_.id + 2 * std::uint64_t{ticket_.conflicts};
    for (machine::Request& pin :
         ticket_.next_turn(attempt.conditions, backend_.group_count(), id, duration_ms)) {
      ticket_.requested(pin);
      if (!backend_.submit(std::move(pin))) return end_turn();
    }
  }

  void end_turn() {
    for (machine::Request& request : ticket_.end_turn(backend_.group_count()))
      std::ignore = backend_.submit(std::move(request));
  }

  bool needs_commit(const Draft& draft) const {
    return job_.idempotency_key || draft.guard || !job_.watched.empty() || !draft.transaction.steps.empty() ||
           (!draft.transaction.conditions.empty() && draft.has_several_reads);
  }

  /// Moves the transaction out of `draft`.
  machine::Request commit_request(Draft& draft) const {
    machine::Transaction transaction = std::move(draft.transaction);
    transaction.conditions.insert(transaction.conditions.end(), job_.watched.begin(), job_.watched.end());
    store::Receipt receipt{
        .space = job_.scope.space, .pin_owner = ticket_.owner, .ephemeral = job_.scope.ephemeral};
    if (job_.idempotency_key) {
      receipt.key = job_.first_key.empty() ? kDefaultReceiptKey : job_.first_key;
      receipt.fingerprint = job_.fingerprint;
      receipt.response = Bytes(draft.reply ? std::string_view(*draft.reply) : kFailureRecord);
    } else {
      receipt.key = first_name_in(transaction);
      if (receipt.key.empty()) receipt.key = kDefaultReceiptKey;
    }
    transaction.steps.insert(transaction.steps.begin(), store::operation({std::move(receipt)}));
    return {job_.idempotency_key, std::move(transaction), draft.guard};
  }

  JobResult result_of(std::expected<std::string, Error> reply, const store::ReceiptReply* receipt) const {
    if (receipt != nullptr && job_.idempotency_key) {
      if (receipt->response.view() != kFailureRecord) {
        reply = std::string(receipt->response.view());
      } else if (reply) {
        reply = std::unexpected(Error{ErrorCode::ScriptFailed,
                                      "ERR the script failed when it first ran with this idempotency key"});
      }
    }
    if (!reply) return std::unexpected(reply.error());
    return Committed{*std::move(reply), receipt == nullptr ? 0 : receipt->timestamp};
  }

  bool has_watched_name_changed() {
    if (job_.watched.empty()) return false;
    machine::Transaction check{job_.watched, {}};
    // The caller may have no rights outside the spaces that it watches.
    const Name name = name_of(job_.watched.front());
    check.steps.emplace_back(store::operation({store::GetKeyRequest{
        .space = name.space, .key = name.key, .omit_value = true, .include_sequence = name.space.empty()}}));
    return is_conflict(backend_.submit(machine::Request{{}, std::move(check)}));
  }

  const Rerun& job_;
  Backend& backend_;
  Ticket ticket_;
  bool has_exceeded_limit_ = false;
};

}  // namespace

std::vector<machine::Outcome> Backend::submit_all(std::vector<Ask> asks) {
  std::vector<machine::Outcome> outcomes;
  outcomes.reserve(asks.size());
  for (Ask& ask : asks) outcomes.push_back(submit(std::move(ask)));
  return outcomes;
}

JobResult run_until_committed(const Rerun& job, Backend& backend) { return Reruns(job, backend).run(); }

}  // namespace pawl::transactions
