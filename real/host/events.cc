// How the host reacts to its node's events, and which of them it logs. Part of Host (real/host/host.h).

#include <utility>
#include <variant>

#include "real/base/clock.h"
#include "real/host/event_text.h"
#include "real/host/host.h"

namespace pawl::real {
namespace {

/// One failure causes elections in many groups. Beyond group 0 only their outcome is logged, and with very
/// many groups not even that: Readiness logs which groups stay leaderless.
bool is_routine(const raft::Event& event, std::uint64_t groups) {
  if (std::holds_alternative<raft::Disbelieved>(event) ||
      std::holds_alternative<raft::FollowerLostEntries>(event))
    return false;
  if (groups > kItemizedGroupsMax) return true;
  if (const auto* change = std::get_if<raft::RoleChanged>(&event)) return change->to != raft::Role::Leader;
  return std::holds_alternative<raft::TermAdopted>(event) || std::holds_alternative<raft::VoteCast>(event) ||
         std::holds_alternative<raft::LeaderGone>(event) ||
         std::holds_alternative<raft::TransferStarted>(event);
}

}  // namespace

void Host::tell(const node::GroupEvents& happened) {
  const Instant now = read_monotonic();
  for (const node::Event& event : happened.events) {
    const auto* inner = std::get_if<raft::Event>(&event);
    const auto* differs = std::get_if<node::StateDiffers>(&event);
    if (differs != nullptr && differs->is_outvoted) take_failure(settings_.outvoted(differs->index));
    const auto* lie = inner == nullptr ? nullptr : std::get_if<raft::Disbelieved>(inner);
    if (lie != nullptr && mail_ != nullptr) mail_->hang_up(lie->node, lie->what);
    const bool is_common =
        happened.group != kFirstGroup && inner != nullptr && is_routine(*inner, group_count());
    meter_.happened(event, happened.group, now);
    if (!is_common || log_.least() == LogLevel::Debug) write_line(event, happened.group);
  }
}

void Host::write_line(const node::Event& event, GroupId group) {
  const auto* news = std::get_if<node::DiskNews>(&event);
  if (news != nullptr && group != kFirstGroup && news->room_bytes > 0) return;
  if (news != nullptr && std::exchange(disk_news_, news->what) == news->what && group_count() > 1) return;
  auto line = render(event, settings_.self, log_.least());
  if (!line) return;
  // Raft events are rate-limited per group. The others have one cause for all groups.
  const auto* inner = std::get_if<raft::Event>(&event);
  if (inner != nullptr) add_group_field(line->message, group);
  auto message =
      line->level == LogLevel::Debug ? line->message : seldom_.pass(line->message, read_monotonic());
  if (message && inner == nullptr && news == nullptr) add_group_field(*message, group);
  if (message) log_.write(line->level, *message);
  const auto* change = inner == nullptr ? nullptr : std::get_if<raft::RoleChanged>(inner);
  if (change != nullptr && change->leader != kNobody) seldom_.forget();
}

}  // namespace pawl::real
