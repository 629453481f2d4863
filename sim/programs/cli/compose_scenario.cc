#include "sim/programs/cli/compose_scenario.h"

#include <fmt/format.h>
#include <fmt/ranges.h>

#include <algorithm>
#include <array>

#include "sim/base/strings.h"
#include "sim/programs/cli/start_time.h"
#include "sim/programs/clients/shipped_clients.h"
#include "sim/programs/containers/compose_file.h"
#include "sim/programs/containers/test_templates.h"
#include "sim/programs/containers/unprotected_data.h"
#include "sim/programs/host/container_root.h"
#include "sim/programs/host/preparation.h"
#include "sim/world/clock.h"

namespace pawl::sim::external {
namespace {

namespace fs = std::filesystem;

/// What a service has done when it ran alone.
struct TriedService {
  const ComposeService& service;
  std::set<std::uint16_t> ports{};
  std::vector<std::string> unprotected{};
  bool has_test_commands = false;
};

/// Returns a host for the service alone, or nothing if its image is not on this machine.
std::optional<HostSet> lone_host_of(const ComposeService& service, ImageStore& images,
                                    const fs::path& scratch) {
  ContainerRequest request = service.container;
  request.image.remedy = "the run will look for it";
  for (MountRequest& mount : request.mounts) mount.shared_path.clear();
  HostSet cluster{.hosts = {{.name = service.name, .networks = service.networks}},
                  .server_count = 1,
                  .machine = {.cpu_count = 2, .file_system = FileSystem::Ext4},
                  .scratch = scratch,
                  .first_disks = std::vector<DiskImage>(1)};
  try {
    give_container(cluster.hosts.front(), request, images);
  } catch (const CannotSimulate& error) {
    fmt::print("not tried: {}, because {}\n", service.name, single_line(error.what()));
    return std::nullopt;
  }
  for (const std::uint32_t address : service.addresses)
    cluster.redirects.push_back({{address}, {ip_of_host(0)}});
  cluster.wall_offset = seconds(default_start_time(cluster, "")) - nanoseconds(kWallBegin.ns);
  return cluster;
}

std::vector<TriedService> try_services(const std::vector<ComposeService>& services,
                                       const std::vector<std::string>& archives, const fs::path& scratch) {
  ImageStore images(archives, "", scratch);
  std::vector<TriedService> all;
  std::vector<std::optional<HostSet>> hosts;
  for (const ComposeService& service : services) {
    all.push_back({service});
    hosts.push_back(lone_host_of(service, images, scratch));
    if (hosts.back()) all.back().has_test_commands = !find_test_templates(*hosts.back()).empty();
  }
  if (!images.is_used()) return all;
  try {
    enter_user_namespace(scratch);
  } catch (const CannotSimulate& error) {
    fmt::print("no service was tried, because {}\n", single_line(error.what()));
    return all;
  }
  for (std::size_t i = 0; i < all.size(); ++i) {
    if (!hosts[i]) continue;
    fmt::print("trying: {}\n", all[i].service.name);
    std::ignore = std::fflush(stdout);
    const auto trial = try_first_container(*hosts[i]);
    if (!trial) {
      fmt::print("it {}\n", single_line(trial.error()));
      continue;
    }
    all[i].ports = trial->ports;
    all[i].unprotected = unprotected_directories(trial->files);
  }
  return all;
}

struct Login {
  std::string arguments{};
  /// The client reads a password from each of these.
  std::vector<std::string> files{};
};

/// Returns the value of a variable as a word of the shell. Images also take it from the file that NAME_FILE
/// names. Redis gets its password as an argument.
std::optional<std::string> word_for_variable(const ContainerRequest& request, const std::string& name,
                                             Login& login) {
  const auto value_of = [&](const std::string& variable) {
    for (const std::string& setting : request.environment)
      if (setting.starts_with(variable + '=')) return setting.substr(variable.size() + 1);
    return std::string();
  };
  const std::vector<std::string> arguments = request.arguments.value_or(std::vector<std::string>());
  if (const auto flag = std::ranges::find(arguments, "--requirepass");
      name == "REDIS_PASSWORD" && arguments.end() - flag >= 2)
    return shell_word(*std::next(flag));
  if (const std::string value = value_of(name); !value.empty()) return shell_word(value);
  const auto mount = std::ranges::find(request.mounts, value_of(name + "_FILE"), &MountRequest::place);
  if (mount == request.mounts.end() || !mount->is_file()) return std::nullopt;
  if (mount->kind == MountRequest::Kind::Text) return shell_word(mount->source);
  login.files.push_back(fs::proximate(mount->source));
  return fmt::format("\"$(cat {})\"", shell_word(fs::path(mount->source).filename().string()));
}

/// Fills in the first of the client's logins whose variables the service sets.
Login login_for(const ShippedClient& client, const ContainerRequest& request) {
  for (const std::string& pattern : client.logins) {
    Login login;
    bool is_complete = true;
    for (const std::string& word : split_words(pattern)) {
      const auto filled = word.starts_with('$') ? word_for_variable(request, word.substr(1), login) : word;
      is_complete = is_complete && filled;
      login.arguments += ' ' + filled.value_or("");
    }
    if (is_complete) return login;
  }
  return {};
}

/// Empty unless all services that publish ports are servers for one shipped client.
std::string workload_driver(const std::vector<TriedService>& all) {
  for (const ShippedClient& client : shipped_clients()) {
    std::vector<const ComposeService*> servers;
    bool has_others = false;
    for (const TriedService& each : all) {
      if (each.ports.contains(client.port) ||
          std::ranges::count(each.service.ports, client.port, &ComposeService::PublishedPort::inside) > 0)
        servers.push_back(&each.service);
      else
        has_others = has_others || !each.service.ports.empty();
    }
    if (servers.empty() || has_others) continue;
    std::vector<std::string> hosts;
    for (const ComposeService* server : servers)
      std::ranges::copy(server->host_names(), std::back_inserter(hosts));
    // Two databases with logins are seldom members of one cluster, and would disagree.
    if (!client.logins.empty()) hosts.resize(1);
    const Login login = login_for(client, servers.front()->container);
    return fmt::format(
        "driver {{ workload: {:?} client: {:?} servers: [{:?}]{} }}\n", client.workloads.front(),
        client.name + login.arguments, fmt::join(hosts, ", "),
        login.files.empty() ? "" : fmt::format(" files: [{:?}]", fmt::join(login.files, ", ")));
  }
  return {};
}

/// Other ports are those of servers that speak no HTTP.
bool is_http_port(std::uint16_t port) {
  constexpr std::array<std::uint16_t, 9> kOthers{22, 25, 53, 443, 1433, 5672, 9092, 11211, 25565};
  return std::ranges::count(kOthers, port) == 0 &&
         std::ranges::count(shipped_clients(), port, &ShippedClient::port) == 0;
}

std::string first_driver(const std::vector<TriedService>& all) {
  if (std::ranges::any_of(all, &TriedService::has_test_commands))
    return "# The test templates in the images drive the services.\n";
  if (std::string driver = workload_driver(all); !driver.empty()) return driver;
  std::vector<std::string> commands;
  for (const TriedService& each : all) {
    const auto port = std::ranges::find_if(each.service.ports, [](const ComposeService::PublishedPort& it) {
      return it.is_tcp && is_http_port(it.inside);
    });
    // curl counts through the range, and does not send what follows the `#`.
    if (port != each.service.ports.end())
      commands.push_back(fmt::format(
          "curl -s -m 2 --rate 5/s -H 'Connection: close' 'localhost:{}/#[1-999999999]'", port->outside));
  }
  if (commands.empty())
    return "# No service publishes a port for HTTP, so the services must bring their own load. Otherwise "
           "add:\n"
           "# driver { command: \"./load\" files: \"load\" endless: true }\n";
  return fmt::format(
      "# This finds only crashes and failed recoveries. Replace it with your own requests or tests, and "
      "state\n"
      "# what must hold as properties. `--rate` needs curl 7.84.\n"
      "driver {{ command: \"exec > /dev/null; {}\" endless: true }}\n",
      fmt::join(commands, " & "));
}

std::string volume_blocks(const std::vector<TriedService>& all) {
  std::string text;
  for (const TriedService& each : all)
    if (!each.unprotected.empty() && std::ranges::count(each.unprotected, "/") == 0)
      text += fmt::format("server {{ hosts: {:?} {} }}\n", each.service.name,
                          directories_field(each.unprotected));
  return text.empty() ? ""
                      : "# These directories have synced files, and only a volume gets disk faults.\n" + text;
}

}  // namespace

std::string scenario_for_compose(const std::vector<std::string>& paths, const fs::path& scratch) {
  const std::vector<ComposeService> services = read_compose_files(paths);
  std::vector<std::string> names;
  for (const ComposeService& service : services) names.push_back(service.name);
  std::string text = fmt::format("title: \"{} under all faults\"\n", fmt::join(names, ", "));
  for (const std::string& path : paths) text += fmt::format("compose: {:?}\n", path);
  const fs::path archive = fs::path(paths.front()).replace_filename("images.tar");
  std::vector<std::string> archives;
  if (fs::exists(archive)) archives.push_back(fs::absolute(archive));
  text += "# Images come from Docker, Podman or their registries, or from what `docker save` has written:\n";
  text += fmt::format("{}images: {:?}\n", archives.empty() ? "# " : "", archive.string());
  const std::vector<TriedService> all = try_services(services, archives, scratch);
  return text + volume_blocks(all) + first_driver(all) +
         "all_faults: true\n"
         "# Faults spare the first start, which the usual images of databases do not survive.\n"
         "mix { synced_percent: 100 }\n";
}

}  // namespace pawl::sim::external
