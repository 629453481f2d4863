#include "sim/programs/plan/cluster.h"

#include <fmt/format.h>
#include <fmt/ranges.h>

#include <algorithm>

#include "sim/system/system.h"

namespace pawl::sim::external {

std::uint32_t Cluster::index_of(const std::string& name) const {
  return static_cast<std::uint32_t>(std::ranges::find(hosts, name, &HostSetup::name) - hosts.begin());
}

std::string Cluster::group_of(std::uint32_t host) const {
  const LeaderSign& sign = hosts[host].leader;
  return sign.is_set() ? sign.log + '\n' + sign.command : first_of_block(host).name;
}

Cluster with_nodes(Cluster cluster, std::uint32_t count) {
  const Program& program = cluster.nodes.value().program;
  for (std::uint32_t i = 0; i < count; ++i) {
    cluster.hosts.push_back({.name = node_name(i),
                             .index = i + 1,
                             .command = fmt::format("{}", fmt::join(program.arguments, " ")),
                             .files = cluster.nodes->directories,
                             .node = program});
    cluster.workload.value().servers.push_back(node_name(i));
  }
  cluster.hosts.push_back({.role = HostSetup::Role::Services, .name = "svc"});
  cluster.server_count = count;
  cluster.first_disks.resize(cluster.hosts.size());
  return cluster;
}

Cluster with_more_clients(Cluster cluster) {
  DriverWorkload& workload = cluster.workload.value();
  const std::uint32_t count = workload.driver_count;
  if (workload.has_fixed_count || workload.first_driver + count - 1 != cluster.driver_count ||
      cluster.hosts.size() + count > kHostsMax)
    return cluster;
  for (std::uint32_t i = 0; i < count; ++i) {
    const std::ptrdiff_t end = cluster.server_count + cluster.driver_count;
    HostSetup host = *(cluster.hosts.begin() + end - 1);
    host.name = fmt::format("c{}", cluster.driver_count + 1);
    // A server may have that name.
    if (std::ranges::count(cluster.hosts, host.name, &HostSetup::name) > 0) break;
    ++cluster.driver_count;
    host.index = ++workload.driver_count;
    cluster.hosts.insert(cluster.hosts.begin() + end, std::move(host));
    cluster.first_disks.emplace(cluster.first_disks.begin() + end);
  }
  return cluster;
}

}  // namespace pawl::sim::external
