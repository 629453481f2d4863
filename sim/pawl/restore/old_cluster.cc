#include "sim/pawl/restore/old_cluster.h"

#include <algorithm>
#include <iterator>
#include <utility>

#include "core/machine/commit/ledger.h"
#include "core/machine/commit/operations.h"
#include "sim/pawl/store/serial_order.h"

namespace pawl::sim {

bool OldCluster::is_needed_by(const Plan& plan) {
  return plan.has_clients(Script::Restores) || plan.has_clients(Script::Recovers) ||
         plan.has_clients(Script::Archives);
}

void OldCluster::died(HostId host) {
  hosts_[host.value].is_up = false;
  hosts_[host.value].serving.reset();
  for (const auto& each : captures_)
    if (const auto it = each.lock(); it && it->host == host && !it->has_succeeded) it->has_succeeded = false;
}

void OldCluster::stepped(HostId host, const node::Node& node, Now now, WallTime true_wall,
                         const SerialOrder& order) {
  hosts_[host.value].serving = {&node, now};
  clock_lead_ = std::max(clock_lead_, now.wall - true_wall);
  last_serial_ = order.state().serial();
  // Only a hold lets a group lag behind the model.
  for (GroupId group; group.value < serials_.size(); group = group.next())
    if (const GroupReplay& replay = order.replay(group); !replay.machine().ledger().has_holds())
      serials_[group.value][replay.context().index] = order.state().serial();
  std::erase_if(captures_, [](const auto& it) { return it.expired(); });
  for (const auto& each : captures_) {
    const auto it = each.lock();
    if (it->host != host || it->has_succeeded.has_value()) continue;
    const auto progress = it->log.advance([&](GroupId id) -> const node::Group& { return node.group(id); });
    if (!progress || *progress == recovery::LogCapture::Progress::Complete)
      it->has_succeeded = progress.has_value();
  }
}

std::shared_ptr<OldCluster::Capture> OldCluster::capture(std::uint64_t backup_id, HostId host,
                                                         GroupId group) {
  node::RowsRead read = checkpoint_of(folder(host).of(group));
  auto begun = std::make_shared<Capture>(
      Capture{host, std::move(read.rows), {backup_id, {{group, {read.applied, read.applied_time}}}}});
  captures_.push_back(begun);
  return begun;
}

std::uint64_t OldCluster::serial_at(GroupId group, LogIndex index) const {
  const auto after = serials_[group.value].upper_bound(index);
  return after == serials_[group.value].begin() ? 0 : std::prev(after)->second;
}

std::uint64_t OldCluster::serial_from(GroupId group, LogIndex index) const {
  const auto found = serials_[group.value].lower_bound(index);
  return found == serials_[group.value].end() ? last_serial_ : found->second;
}

node::Ask as_modelled(const node::Ask& ask) {
  const auto* request = std::get_if<machine::Request>(&ask);
  const auto* prepare = request == nullptr ? nullptr : commit::request_as<commit::Prepare>(*request);
  return prepare == nullptr ? ask : machine::Request{std::nullopt, *prepare->part};
}

node::RowsRead checkpoint_of(DiskImage image) { return image.find({.reader = kNobody, .bytes = UINT64_MAX}); }

}  // namespace pawl::sim
