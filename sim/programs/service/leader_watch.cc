#include "sim/programs/service/leader_watch.h"

namespace pawl::sim::external {

void LeaderWatch::on_lead(const std::string& group, std::uint32_t server, bool is_after_start) {
  Latest& latest = groups_.try_emplace(group, Latest{server}).first->second;
  failover_count_ += is_after_start && latest.server != server ? 1 : 0;
  latest = {server, true};
}

void LeaderWatch::on_resign(std::uint32_t server) {
  for (auto& [group, latest] : groups_) latest.still_leads = latest.still_leads && latest.server != server;
}

std::vector<std::uint32_t> LeaderWatch::leaders() const {
  std::vector<std::uint32_t> servers;
  for (const auto& [group, latest] : groups_)
    if (latest.still_leads) servers.push_back(latest.server);
  return servers;
}

}  // namespace pawl::sim::external
