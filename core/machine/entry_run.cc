#include "core/machine/entry_run.h"

#include <algorithm>
#include <utility>

#include "core/base/marks.h"
#include "core/base/tunable.h"
#include "core/machine/commit/value_cost.h"
#include "core/machine/store/key_table.h"

namespace pawl::machine {
namespace {

/// Each small write can add a whole value to the history, so one entry can add gigabytes.
const tunable::Limit kRequestsPerTrim({"limit.requests-per-trim", 64, 1, 3});

}  // namespace

EntryRun::EntryRun(StateMachine& machine, const ApplyContext& context, std::size_t request_count)
    : context_(machine.begin_entry(context, request_count)), request_count_(request_count) {}

bool EntryRun::advance(StateMachine& machine, const RequestBatch& requests, std::vector<Outcome>& outcomes,
                       const StateMachine::Observer& observe, Allowance& allowance) {
  commit::Participant participant(machine, context_, progress_);
  const auto work_done = [&] {
    return machine.keys_->work().done() + progress_.value_bytes / commit::kBytesPerVisit;
  };
  auto request = requests.begin();
  for (std::size_t at = 0; at < next_request_; ++at) ++request;
  while (stage_ != Stage::Done) {
    if (allowance.visits == 0) return false;
    const std::uint64_t before = work_done();
    const std::uint64_t portion = allowance.visits / kVisitsPerWrite + 1;
    std::uint64_t uncounted = 0;
    if (machine.has_orphans()) {
      machine.remove_orphans(portion);
      PAWL_SOMETIMES("machine.keys-of-a-session-are-deleted-in-portions", machine.has_orphans());
    } else if (stage_ == Stage::Request) {
      if (next_request_ % StateMachine::kForeseen == 0) machine.foresee(requests, next_request_);
      if (const auto set = request.plain_set(); set && participant.can_run_at_once(*set)) {
        outcomes.push_back(participant.run(*set));
      } else {
        const Request& next = *request;
        if (!allowance.allows_ranges && participant.may_be_long(next)) return false;
        outcomes.push_back(participant.admit(next));
      }
      ++request;
      ++next_request_;
      uncounted = 1;
      stage_ = Stage::AfterRequest;
    } else {
      if (stage_ == Stage::Drain && !allowance.allows_ranges && participant.may_drain_long()) return false;
      uncounted = run_stage(machine, participant, observe, portion) * kVisitsPerWrite;
    }
    allowance.spend(work_done() - before + uncounted);
  }
  return true;
}

EntryRun::Stage EntryRun::stage_before_next_request() const {
  if (next_request_ == request_count_) return Stage::Drain;
  const bool is_due =
      kRequestsPerTrim.is_reached_by(next_request_) && next_request_ % kRequestsPerTrim.value() == 0;
  return is_due ? Stage::Trim : Stage::Request;
}

std::uint64_t EntryRun::run_stage(StateMachine& machine, commit::Participant& participant,
                                  const StateMachine::Observer& observe, std::uint64_t portion) {
  const std::uint64_t new_requests = has_begun_ ? 1 : request_count_;
  switch (stage_) {
    case Stage::EndLeases:
      machine.end_leases(context_, new_requests);
      stage_ = Stage::ExpireKeys;
      break;
    case Stage::ExpireKeys:
      machine.expire_keys(context_, new_requests);
      stage_ = has_begun_ ? Stage::Observe : Stage::AfterRequest;
      std::exchange(has_begun_, true) ? participant.after_release() : participant.begin_entry();
      break;
    case Stage::AfterRequest:
      // Expiry goes first, so that a stream of transactions cannot keep a lease or a key alive.
      if (std::exchange(progress_.has_released, false)) {
        stage_ = Stage::EndLeases;
        break;
      }
      [[fallthrough]];
    case Stage::Observe:
      if (observe) observe();
      stage_ = stage_before_next_request();
      break;
    case Stage::Drain:
      if (participant.drain_next()) break;
      if (observe) observe();
      stage_ = Stage::FinalTrim;
      break;
    case Stage::Trim:
    case Stage::FinalTrim: {
      const std::uint64_t frontier = machine.ledger_->frontier();
      const std::uint64_t dropped = machine.keys_->trim(context_, frontier, portion);
      PAWL_SOMETIMES("machine.history-is-trimmed-in-portions", dropped == portion);
      if (dropped == portion) return dropped;
      if (stage_ == Stage::Trim)
        machine.keys_->settle(context_, frontier);
      else
        machine.end_entry(context_);
      stage_ = stage_ == Stage::Trim ? Stage::Request : Stage::Done;
      return dropped;
    }
    case Stage::Request:
    case Stage::Done: std::unreachable();
  }
  return 0;
}

}  // namespace pawl::machine
