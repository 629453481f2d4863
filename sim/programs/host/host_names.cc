#include "sim/programs/host/host_names.h"

#include <fmt/format.h>
#include <fmt/ranges.h>

#include <algorithm>

namespace pawl::sim::external {
namespace {

/// Adding this to 10.0.0.N gives 10.255.0.N.
constexpr std::uint32_t kSpareSubnetOffset = 0xff0000;

/// Empty if `host` cannot resolve `other`.
std::vector<std::string> names_for(const HostSetup& host, const HostSetup& other) {
  std::vector<std::string> names{other.name};
  std::ranges::copy(other.aliases, std::back_inserter(names));
  bool is_visible = other.networks.empty();
  for (const auto& [network, more] : other.networks) {
    if (!host.networks.empty() && !host.networks.contains(network)) continue;
    is_visible = true;
    for (const std::string& name : more)
      if (std::ranges::count(names, name) == 0) names.push_back(name);
  }
  // The first name of a line is the one that `hostname -f` prints.
  if (&other == &host && host.container && !host.container->names.domain.empty())
    names.insert(names.begin(), own_name(host) + '.' + host.container->names.domain);
  return is_visible ? names : std::vector<std::string>();
}

std::string hosts_file_of(const HostSet& cluster, const HostSetup& host, const ContainerNames& own) {
  const std::vector<Redirect> redirects = redirects_of(cluster);
  std::string text = "127.0.0.1 localhost\n";
  for (const auto& [name, address] : own.extra_hosts) text += fmt::format("{} {}\n", address, name);
  for (std::uint32_t i = 0; i < cluster.hosts.size(); ++i) {
    std::vector<std::string> names = names_for(host, cluster.hosts[i]);
    std::erase_if(names, [&](const std::string& name) { return own.extra_hosts.contains(name); });
    if (names.empty()) continue;
    const std::uint32_t ip = shown_address(redirects, {ip_of_host(i)}).ip;
    text += fmt::format("{}.{}.{}.{} {}\n", ip >> 24U, ip >> 16U & 255U, ip >> 8U & 255U, ip & 255U,
                        fmt::join(names, " "));
  }
  return text;
}

std::string resolver_settings_of(const ContainerNames& own) {
  std::string text = own.name_servers.empty() ? "nameserver 127.0.0.1\n" : "";
  for (const std::string& server : own.name_servers) text += fmt::format("nameserver {}\n", server);
  if (!own.search_domains.empty()) text += fmt::format("search {}\n", fmt::join(own.search_domains, " "));
  if (!own.resolver_options.empty())
    text += fmt::format("options {}\n", fmt::join(own.resolver_options, " "));
  return text;
}

}  // namespace

const std::string& own_name(const HostSetup& host) {
  return host.container && !host.container->names.hostname.empty() ? host.container->names.hostname
                                                                   : host.name;
}

std::vector<Redirect> redirects_of(const HostSet& cluster) {
  std::vector<Redirect> all = cluster.redirects;
  for (std::uint32_t i = 0; i < cluster.hosts.size(); ++i) {
    const auto takes_its_address = [&](const Redirect& each) { return each.from.ip == ip_of_host(i); };
    if (std::ranges::any_of(cluster.redirects, takes_its_address))
      all.push_back({{ip_of_host(i) + kSpareSubnetOffset}, {ip_of_host(i)}});
  }
  return all;
}

std::map<std::string, std::string> resolver_files_of(const HostSet& cluster, const HostSetup& host) {
  const ContainerNames own = host.container ? host.container->names : ContainerNames{};
  return {{"hosts", hosts_file_of(cluster, host, own)},
          {"hostname", own_name(host) + '\n'},
          {"resolv.conf", resolver_settings_of(own)},
          {"host.conf", "multi on\n"}};
}

}  // namespace pawl::sim::external
