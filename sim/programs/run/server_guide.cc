#include "sim/programs/run/server_guide.h"

#include <algorithm>
#include <ranges>
#include <vector>

namespace pawl::sim::external {

HostId ServerGuide::leader() const {
  std::vector<std::uint32_t> leaders = run_.leaders.leaders();
  std::erase_if(leaders, [&](std::uint32_t server) { return spares(HostId{server + 1U}); });
  return leaders.empty() ? kNoHost : HostId{leaders[fault_count_ % leaders.size()] + 1U};
}

HostId ServerGuide::stand_in(Stream& choices) {
  std::vector<HostId> members;
  for (std::uint32_t i = 0; i < run_.cluster.server_count; ++i) {
    const HostSetup& host = run_.cluster.hosts[i];
    if (spares(HostId{i + 1U})) continue;
    // Hints will name the next leader. A log may never do so, as when the same server has only restarted.
    if (!host.leader.is_set() && run_.leaders.has_seen_leader_of(run_.group_of(host))) return kNoHost;
    if (!host.is_tool) members.push_back(HostId{i + 1U});
  }
  if (members.empty()) return kNoHost;
  turn_ = turn_ ? *turn_ + 1 : choices.choose("fault.first_member", members.size(), 0);
  return members[*turn_ % members.size()];
}

/// Also the servers that have not come, have gone or are only clients, unless that leaves none.
bool ServerGuide::spares(HostId host) const {
  const auto is_absent = [&](std::uint32_t server) {
    const Membership membership = run_.hosts[server].membership;
    return is_named_as_spared(server) || membership == Membership::Awaited ||
           membership == Membership::Gone || run_.hosts[server].is_only_client;
  };
  const auto index = static_cast<std::uint32_t>(host.value - 1);
  return is_named_as_spared(index) ||
         (is_absent(index) &&
          !std::ranges::all_of(std::views::iota(0U, run_.cluster.server_count), is_absent));
}

bool ServerGuide::is_named_as_spared(std::uint32_t server) const {
  return std::ranges::count(run_.cluster.mix.spared, server) > 0;
}

void ServerGuide::on_fault() {
  ++fault_count_;
  run_.on_fault();
}

}  // namespace pawl::sim::external
