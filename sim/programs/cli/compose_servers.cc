#include "sim/programs/cli/compose_servers.h"

#include <fmt/format.h>
#include <netinet/in.h>

#include <algorithm>
#include <span>

#include "sim/scenario.pb.h"

namespace pawl::sim::external {
namespace {

using Condition = ComposeService::Dependency::Condition;

/// Docker's first delay. It doubles while the service keeps failing.
constexpr Duration kFirstRestartDelay = milliseconds(100);

void merge_into_service(const proto::Server& block, const std::vector<ComposeService>& services,
                        proto::PlainScenario& expanded) {
  if (block.hosts().empty()) throw CannotSimulate("server: name its hosts, such as hosts: [\"n1\", \"n2\"]");
  for (const std::string& name : block.hosts()) {
    const auto service = std::ranges::find(services, name, &ComposeService::name);
    if (service == services.end())
      throw CannotSimulate(
          fmt::format("server: {:?} needs a command or an image, or must be a Compose service", name));
    proto::Server fields = block;
    fields.clear_hosts();
    expanded.mutable_server(static_cast<int>(service - services.begin()))->MergeFrom(fields);
  }
}

void add_start_order(const ComposeService& service, const std::vector<ComposeService>& all, Cluster& cluster,
                     HostSetup& host) {
  Duration earlier_time{};
  for (const ComposeService::Dependency& dependency : service.dependencies) {
    const auto other = std::ranges::find(all, dependency.service, &ComposeService::name);
    for (const std::string& name : other == all.end() ? std::vector<std::string>() : other->host_names()) {
      const std::uint32_t index = cluster.index_of(name);
      (dependency.condition == Condition::Started ? host.after_start : host.after).push_back(index);
      cluster.hosts[index].service.is_health_awaited |= dependency.condition == Condition::Healthy;
      earlier_time = std::max(earlier_time, cluster.hosts[index].health_time);
    }
  }
  host.health_time = host.health_time + earlier_time;
}

}  // namespace

std::vector<ComposeService> expand_compose(proto::PlainScenario& scenario) {
  std::vector<ComposeService> services;
  if (!scenario.compose().empty())
    services = read_compose_files({scenario.compose().begin(), scenario.compose().end()});
  const auto own = std::exchange(*scenario.mutable_server(), {});
  for (const ComposeService& service : services) {
    proto::Server& block = *scenario.add_server();
    for (const std::string& name : service.host_names()) block.add_hosts(name);
  }
  for (const proto::Server& block : own) {
    if (block.has_command() || block.has_image())
      *scenario.add_server() = block;
    else
      merge_into_service(block, services, scenario);
  }
  return services;
}

void complete_service(const ComposeService& service, const std::vector<ComposeService>& all,
                      Cluster& cluster) {
  const auto first = static_cast<std::uint32_t>(cluster.hosts.size() - service.replica_count);
  for (HostSetup& host : std::span(cluster.hosts).subspan(first)) {
    add_start_order(service, all, cluster, host);
    host.networks = service.networks;
    host.secrets = service.secrets;
    for (auto& [network, names] : host.networks) {
      if (service.replica_count > 1) names.push_back(service.name);
      if (!service.container_prefix.empty())
        names.push_back(service.container_prefix + std::to_string(host.index));
    }
    const bool serves = !service.ports.empty() || host.ready.is_set();
    host.service = {
        .name = service.name,
        .is_one_shot = service.is_one_shot,
        .may_finish = service.is_one_shot || (!serves && service.restart != ComposeService::Restart::Always),
        .restarts_only_on_failure =
            !host.restart_delay && service.restart == ComposeService::Restart::OnFailure,
        .may_be_silent = !serves,
        .backs_off = !host.restart_delay && !service.restart_delay,
        .restarts_max = host.restart_delay ? std::nullopt : service.restarts_max};
    if (!host.restart_delay && service.restart != ComposeService::Restart::Never)
      host.restart_delay = std::max(service.restart_delay.value_or(kFirstRestartDelay), milliseconds(1));
  }
  for (const std::uint32_t address : service.addresses)
    cluster.redirects.push_back({{address}, {ip_of_host(first)}});
  for (const ComposeService::PublishedPort& port : service.ports)
    cluster.published_ports.push_back({{INADDR_LOOPBACK, port.outside}, {ip_of_host(first), port.inside}});
}

}  // namespace pawl::sim::external
