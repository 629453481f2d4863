#include "sim/programs/service/members.h"

#include <algorithm>

namespace pawl::sim::external {

Members::Members(const Cluster& cluster, std::span<const PlannedAction> actions)
    : hosts_(cluster.hosts.size()) {
  for (const OperatorAction& action : cluster.actions)
    for (const std::uint32_t server : action.adds)
      hosts_[server] = {Membership::Awaited, MemberDuty::Removed};
  for (const PlannedAction& planned : actions)
    for (const std::uint32_t server : planned.action->adds) hosts_[server].duty = MemberDuty::Serves;
  for (const PlannedAction& planned : actions)
    for (const std::uint32_t server : planned.action->removes) hosts_[server].duty = MemberDuty::Removed;
  for (std::uint32_t server = 0; server < cluster.server_count; ++server)
    for (const std::string& name : cluster.passive_members)
      if (duty_of(server) == MemberDuty::Serves &&
          (name == cluster.hosts[server].name || name == kEveryMember))
        hosts_[server].duty = MemberDuty::MayStayPassive;
}

bool Members::is_absent(std::uint32_t server) const {
  return of(server) == Membership::Awaited || of(server) == Membership::Gone || hosts_[server].is_only_client;
}

void Members::set(std::span<const std::uint32_t> servers, Membership membership) {
  // No server comes back, and one that never came need not leave.
  for (const std::uint32_t server : servers) {
    has_news_ = true;
    Membership& own = hosts_[server].membership;
    own = own == Membership::Awaited && membership != Membership::Member ? Membership::Gone
                                                                         : std::max(own, membership);
  }
}

}  // namespace pawl::sim::external
