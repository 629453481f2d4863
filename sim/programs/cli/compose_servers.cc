#include "sim/programs/cli/compose_servers.h"

#include <fmt/format.h>
#include <fmt/ranges.h>
#include <netinet/in.h>

#include <algorithm>
#include <array>
#include <span>

#include "sim/programs/clients/shipped_clients.h"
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

void add_start_order(const ComposeService& service, const std::vector<ComposeService>& all,
                     const Cluster& cluster, HostSetup& host) {
  for (const ComposeService::Dependency& dependency : service.dependencies) {
    const auto other = std::ranges::find(all, dependency.service, &ComposeService::name);
    for (const std::string& name : other == all.end() ? std::vector<std::string>() : other->host_names())
      (dependency.condition == Condition::Started ? host.after_start : host.after)
          .push_back(cluster.index_of(name));
  }
}

/// Ports of servers that speak no HTTP, and that no shipped client knows.
bool is_http_port(std::uint16_t port) {
  constexpr std::array<std::uint16_t, 9> kOthers{22, 25, 53, 443, 1433, 5672, 9092, 11211, 25565};
  return std::ranges::count(kOthers, port) == 0 &&
         std::ranges::count(shipped_clients(), port, &ShippedClient::port) == 0;
}

/// Empty unless all services that publish ports are servers for one shipped client.
std::string workload_driver(const std::vector<ComposeService>& services) {
  for (const ShippedClient& client : shipped_clients()) {
    std::vector<std::string> hosts;
    bool has_others = false;
    for (const ComposeService& service : services) {
      if (std::ranges::count(service.ports, client.port, &ComposeService::PublishedPort::inside) > 0)
        for (const std::string& name : service.host_names()) hosts.push_back(fmt::format("{:?}", name));
      else
        has_others = has_others || !service.ports.empty();
    }
    if (!hosts.empty() && !has_others)
      return fmt::format("driver {{ workload: {:?} client: {:?} servers: [{}] }}\n", client.workloads.front(),
                         client.name, fmt::join(hosts, ", "));
  }
  return {};
}

std::string first_driver(const std::vector<ComposeService>& services) {
  if (std::string driver = workload_driver(services); !driver.empty()) return driver;
  std::vector<std::string> urls;
  for (const ComposeService& service : services) {
    const auto port = std::ranges::find_if(service.ports, [](const ComposeService::PublishedPort& each) {
      return each.is_tcp && is_http_port(each.inside);
    });
    if (port != service.ports.end()) urls.push_back(fmt::format("http://localhost:{}/", port->outside));
  }
  if (urls.empty())
    return "# No service publishes a port for HTTP. Unless an image has test templates, add a driver, such "
           "as:\n"
           "# driver { command: \"./load\" files: \"load\" endless: true }\n";
  return fmt::format(
      "# This finds only crashes and failed recoveries. Replace it with your own requests or tests, and "
      "state\n"
      "# what must hold as properties.\n"
      "driver {{ command: \"while :; do curl -s -m 2 {} > /dev/null; sleep 0.2; done\" endless: true }}\n",
      fmt::join(urls, " "));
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
    if (service.replica_count > 1)
      for (auto& [network, names] : host.networks) names.push_back(service.name);
    const bool serves = !service.ports.empty() || host.ready.is_set();
    host.service = {
        .is_one_shot = service.is_one_shot,
        .may_finish = service.is_one_shot || (!serves && service.restart != ComposeService::Restart::Always),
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

std::string scenario_for_compose(const std::vector<std::string>& paths) {
  const std::vector<ComposeService> services = read_compose_files(paths);
  std::vector<std::string> names;
  names.reserve(services.size());
  for (const ComposeService& service : services) names.push_back(service.name);
  std::string text = fmt::format("title: \"{} under all faults\"\n", fmt::join(names, ", "));
  for (const std::string& path : paths) text += fmt::format("compose: {:?}\n", path);
  return text +
         "# Images come from Docker, Podman or their registries. Without those, name what `docker save` has "
         "written:\n"
         "# images: \"images.tar\"\n" +
         first_driver(services) +
         "all_faults: true\n"
         "# Faults spare the first start, which the usual images of databases do not survive.\n"
         "mix { synced_percent: 100 }\n";
}

}  // namespace pawl::sim::external
