#include "sim/programs/service/member_watch.h"

#include <algorithm>

namespace pawl::sim::external {
namespace {

/// A member is judged once so many calls to it have failed.
constexpr std::uint64_t kMemberFailuresToJudge = 3;

}  // namespace

void MemberWatch::on_call(const MemberCall& call) {
  using Outcome = MemberCall::Outcome;
  Member& member = members_[call.member];
  if (call.began < faults_end_) {
    if (call.outcome == Outcome::Served) member.first_served.try_emplace(call.function, call.ended);
    if (call.outcome == Outcome::Declined)
      member.first_declined = std::min(member.first_declined, call.ended);
    return;
  }
  if (call.outcome == Outcome::Served || (has_one_active_ && call.outcome == Outcome::Declined))
    return member.owed.clear();
  member.failed_kinds.insert(call.function);
  ++member.failures;
  member.last_failure = call.ended;
  member.last_error = call.error;
}

void MemberWatch::end_faults(SimTime first_fault, SimTime now) {
  faults_end_ = now;
  std::uint32_t active_count = 0;
  bool has_passive = false;
  bool has_reads = false;
  for (auto& [index, member] : members_) {
    for (const auto& [function, at] : member.first_served)
      if (at < first_fault) member.owed.insert(function);
    active_count += member.owed.empty() ? 0 : 1;
    has_passive = has_passive || (member.owed.empty() && member.first_declined < first_fault);
    has_reads = has_reads || member.owed.contains("read") || member.owed.contains("txn");
    if (excused_.contains(index)) member.owed.clear();
  }
  // A demoted member need not take writes, so without reads there is nothing that it must serve.
  has_one_active_ = active_count == 1 && (has_passive || !has_reads);
}

bool MemberWatch::is_waiting(bool with_untried) const {
  return std::ranges::any_of(members_, [&](const auto& each) {
    return !each.second.owed.empty() && (with_untried || each.second.failures > 0);
  });
}

std::optional<MemberWatch::Absent> MemberWatch::absent(SimTime tried_after) const {
  for (const auto& [index, member] : members_) {
    // A demoted member that was asked only for writes might have served a read.
    const bool was_tried = !member.owed.contains("read") || member.failed_kinds.contains("read");
    if (!member.owed.empty() && was_tried && member.failures >= kMemberFailuresToJudge &&
        member.last_failure > tried_after)
      return Absent{index, member.failures, member.last_error};
  }
  return std::nullopt;
}

}  // namespace pawl::sim::external
