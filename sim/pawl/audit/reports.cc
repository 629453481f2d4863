#include "sim/pawl/audit/reports.h"

#include <fmt/format.h>

#include <algorithm>

#include "core/node/command.h"

namespace pawl::sim {

std::string GroupReports::stepped(Instant now, const GroupStep& step, const node::Group& group,
                                  const node::Persist* persist) {
  std::string fault = check_hang(now, step, persist);
  if (fault.empty()) fault = check_free_space(step);
  if (fault.empty() && has_applied_entries(step, persist)) fault = check_applied(step, group);
  before_ = step.status;
  has_stepped_ = true;
  return fault;
}

std::string GroupReports::check_confirmation(const node::TermCheck& sent) const {
  if (sent.ticket.term >= before_.raft.term) return {};
  return fmt::format("it confirms term {} for a read, but is in term {}", sent.ticket.term.value,
                     before_.raft.term.value);
}

bool GroupReports::has_applied_entries(const GroupStep& step, const node::Persist* persist) const {
  return step.status.applied > before_.applied && !step.status.is_hollow && !before_.is_hollow &&
         (persist == nullptr || !persist->log.reset_to);
}

std::string GroupReports::check_hang(Instant now, const GroupStep& step, const node::Persist* persist) {
  using What = node::DiskNews::What;
  for (; !writes_.empty() && writes_.front().first <= step.persisted; writes_.pop_front())
    progressed_at_ = now;
  for (const node::Event& event : step.events) {
    const auto* news = std::get_if<node::DiskNews>(&event);
    if (news == nullptr || (news->what != What::Hangs && news->what != What::GoesOn)) continue;
    if (std::exchange(is_said_to_hang_, news->what == What::Hangs) == (news->what == What::Hangs))
      return "it reports the same state of its writes twice";
  }
  const auto hangs_at = [&] {
    return writes_.empty() ? kNever : std::max(writes_.front().second, progressed_at_) + limits_.hangs;
  };
  const bool hangs = now >= hangs_at();
  if (hangs != is_said_to_hang_ || hangs != step.status.disk_hangs)
    return hangs ? "it does not report that its disk hangs" : "it reports a hung disk that makes progress";
  if (persist != nullptr && persist->must_sync) writes_.emplace_back(persist->seq, now);
  return now < hangs_at() && step.wake_at > hangs_at() ? "it would not notice in time that its disk hangs"
                                                       : "";
}

std::string GroupReports::check_free_space(const GroupStep& step) {
  using What = node::DiskNews::What;
  std::vector<What> due;
  for (const std::uint64_t bytes : step.free_bytes) {
    const bool was_full = is_said_to_be_full_;
    const bool was_low = std::exchange(free_bytes_, bytes) < limits_.room_warned_bytes;
    const bool is_low = bytes < limits_.room_warned_bytes;
    // A full disk needs a quarter more to take writes again.
    is_said_to_be_full_ = bytes < limits_.room_least_bytes + (was_full ? limits_.room_least_bytes / 4 : 0);
    if (is_said_to_be_full_ != was_full)
      due.push_back(was_full ? What::HasRoomAgain : What::IsFull);
    else if (!was_full && is_low != was_low)
      due.push_back(is_low ? What::HasLittleRoom : What::HasRoomAgain);
  }
  std::vector<What> said;
  for (const node::Event& event : step.events)
    if (const auto* news = std::get_if<node::DiskNews>(&event);
        news != nullptr && news->what != What::Hangs && news->what != What::GoesOn)
      said.push_back(news->what);
  if (said == due && step.status.disk_is_full == is_said_to_be_full_) return {};
  return fmt::format("its reports of free space are wrong; {} bytes are left", free_bytes_);
}

std::string GroupReports::check_applied(const GroupStep& step, const node::Group& group) const {
  auto event = step.events.begin();
  for (LogIndex at = before_.applied.next(); at <= step.status.applied; at = at.next()) {
    const raft::Entry* entry = group.raft().entry_at(at);
    if (entry == nullptr || entry->command == nullptr) continue;
    event = std::find_if(event, step.events.end(), [&](const node::Event& it) {
      const auto* applied = std::get_if<node::Applied>(&it);
      return applied != nullptr && applied->index == at &&
             applied->requests == entry->command->requests.size();
    });
    if (event == step.events.end()) return fmt::format("it does not report entry {} as applied", at.value);
  }
  return {};
}

std::string check_totals(const node::Node& node, std::span<const GroupStep> groups) {
  std::uint64_t led = 0;
  std::uint64_t waiting = 0;
  std::uint64_t data_bytes = 0;
  for (GroupId id; id.value < groups.size(); id = id.next()) {
    const node::Status& status = groups[id.value].status;
    led += status.raft.role == raft::Role::Leader ? 1U : 0U;
    waiting += status.waiting_requests;
    data_bytes += node.group(id).machine().sequence_bytes();
  }
  if (node.count_led() != led) return fmt::format("it counts {} led groups of {}", node.count_led(), led);
  if (node.count_waiting() < waiting)
    return fmt::format("it counts {} pending requests of {}", node.count_waiting(), waiting);
  if (node.disk_quota().data_bytes() != data_bytes)
    return fmt::format("it counts {} bytes of {} against the disk quota", node.disk_quota().data_bytes(),
                       data_bytes);
  return {};
}

}  // namespace pawl::sim
