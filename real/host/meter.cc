#include "real/host/meter.h"

#include <algorithm>
#include <variant>

namespace pawl::real {

void Meter::expect_groups(std::uint64_t count) {
  without_leader_since_.assign(count, Instant{});
  leaderless_ = {without_leader_since_.begin(), without_leader_since_.end()};
}

void Meter::stepped(Duration time, const node::NodeEffects& effects) {
  const auto appended = [](const node::Persist& part) { return !part.log.append.empty(); };
  const auto applied = [](const node::GroupEvents& group) {
    return std::ranges::any_of(group.events,
                               [](const auto& it) { return std::holds_alternative<node::Applied>(it); });
  };
  steps_.add(time);
  for (const node::ReadValues& read : effects.load) loaded_values_ += read.values.size();
  if (std::ranges::any_of(effects.write.parts, appended)) appends_.add(time);
  if (std::ranges::any_of(effects.events, applied)) applies_.add(time);
}

void Meter::happened(const node::Event& event, GroupId group, Instant now) {
  if (const auto* applied = std::get_if<node::Applied>(&event)) applied_ += applied->requests;
  const auto* inner = std::get_if<raft::Event>(&event);
  const auto* change = inner == nullptr ? nullptr : std::get_if<raft::RoleChanged>(inner);
  if (change == nullptr) return;
  // Only a leader's successor skips the pre-vote.
  if (change->from == raft::Role::Follower && change->to == raft::Role::Candidate) ++planned_elections_;
  const bool has_leader = change->leader != kNobody;
  if (has_leader && group == kFirstGroup) ++leaders_;
  if (has_leader) ++group_leaders_;
  Instant& since = without_leader_since_[group.value];
  if (has_leader == (since == kNever)) return;
  if (has_leader) {
    leaderless_.erase(leaderless_.find(since));
    since = kNever;
  } else {
    since = *leaderless_.insert(now);
  }
}

}  // namespace pawl::real
