#include "sim/programs/cli/cluster_reader.h"

#include <fmt/format.h>
#include <fmt/ranges.h>
#include <boost/algorithm/string.hpp>

#include <algorithm>
#include <array>
#include <span>

#include "checker/check.h"
#include "sim/oracle/history_check.h"
#include "sim/programs/cli/command.h"
#include "sim/programs/cli/compose_servers.h"
#include "sim/programs/cli/host_directories.h"
#include "sim/programs/cli/property_reader.h"
#include "sim/programs/cli/start_time.h"
#include "sim/programs/cli/workload_reader.h"
#include "sim/programs/containers/shared_mounts.h"
#include "sim/programs/faults/fault_mix.h"
#include "sim/programs/host/container_root.h"
#include "sim/programs/host/file_copies.h"
#include "sim/programs/host/templates.h"
#include "sim/scenario.pb.h"
#include "sim/system/system.h"
#include "sim/world/clock.h"

namespace pawl::sim::external {
namespace {

constexpr const char* kOneHistory =
    "driver: a run has one history, so a block with a workload excludes others with a workload or a model";

template <class Block>
std::shared_ptr<const std::vector<CopiedFile>> read_files(const Block& block) {
  FileCopies copies;
  copies.add_block(block);
  return std::make_shared<const std::vector<CopiedFile>>(copies.take());
}

/// Accepts what DNS or Compose does. A resolver would take a name of only digits and dots for an address.
void check_host_name(const std::string& name) {
  constexpr std::size_t kNameSizeMax = 253;
  const std::string lower = boost::to_lower_copy(name);
  require_input(
      name.size() <= kNameSizeMax &&
          lower.find_first_not_of("abcdefghijklmnopqrstuvwxyz0123456789-_.") == std::string::npos &&
          name.find_first_not_of("0123456789.") != std::string::npos && !name.starts_with('.') &&
          !name.starts_with('-') && !name.contains("..") && lower != "localhost",
      fmt::format("server: {:?} is no host name; use letters, digits, dots, hyphens and underscores", name));
}

void add_host(Cluster& cluster, HostSetup host) {
  check_host_name(host.name);
  const auto has_its_name = [&](const HostSetup& other) { return boost::iequals(other.name, host.name); };
  require_input(std::ranges::none_of(cluster.hosts, has_its_name),
                fmt::format("two hosts are called {}; drivers run on c1, c2 and so on, and setup and "
                            "check on hosts of those names",
                            host.name));
  require_input(
      cluster.hosts.size() < kHostsMax,
      fmt::format("a scenario may have {} hosts, with those of drivers, setup and check", kHostsMax));
  require_input((host.container || !host.command.empty()) && !host.command.contains('\0'),
                fmt::format("the command of {} is empty or not text", host.name));
  cluster.hosts.push_back(std::move(host));
}

/// For a block that may have an image.
template <class Block>
HostSetup with_image_of(const Block& block, HostSetup host, ImageStore& images) {
  if (block.has_image()) give_container(host, {.image = {block.image()}}, images);
  return host;
}

std::vector<std::string> read_environment(const google::protobuf::RepeatedPtrField<std::string>& settings) {
  for (const std::string& setting : settings)
    require_input(setting.contains('=') && !setting.starts_with('=') && !setting.contains('\0'),
                  fmt::format("env: {:?} is not NAME=VALUE", setting));
  return {settings.begin(), settings.end()};
}

/// Only earlier blocks count, so no servers can wait for each other.
std::vector<std::size_t> read_start_order(const proto::Server& server, const Cluster& cluster) {
  std::vector<std::size_t> indexes;
  for (const std::string& name : server.after()) {
    const auto host = std::ranges::find(cluster.hosts, name, &HostSetup::name);
    require_input(host != cluster.hosts.end(),
                  fmt::format("after: no earlier server block has the host {:?}", name));
    indexes.push_back(static_cast<std::size_t>(host - cluster.hosts.begin()));
  }
  return indexes;
}

template <class Block>
std::optional<Duration> time_limit_of(const Block& block) {
  if (!block.has_timeout_ms()) return std::nullopt;
  return milliseconds(block.timeout_ms());
}

void add_command(HostSetup::Role role, const std::string& name, const proto::Command& command,
                 Cluster& cluster, ImageStore& images) {
  add_host(cluster, with_image_of(command, {role, name, 1, command.command(), read_files(command)}, images));
  cluster.hosts.back().environment = read_environment(command.env());
  cluster.hosts.back().time_limit = time_limit_of(command);
}

std::optional<std::string> peers_of(const proto::Server& server) {
  if (!server.has_peer()) return std::nullopt;
  require_input(has_host_variables(server.peer()),
                "peer: give the address of one host, such as \"$HOST:7000\"");
  std::vector<std::string> peers;
  for (const std::string& name : server.hosts())
    peers.push_back(with_host_variables(
        server.peer(), {.name = name, .index = static_cast<std::uint32_t>(peers.size() + 1)}));
  return fmt::format("{}", fmt::join(peers, ","));
}

/// Nothing for a block without an image.
std::optional<ContainerRequest> container_of(const proto::Server& server, const ComposeService* service) {
  require_input(
      server.args().empty() || (!server.has_command() && (server.has_image() || service != nullptr)),
      "args: they follow the entry point of an image, so they need an image and no command");
  if (!server.has_image() && service == nullptr) return std::nullopt;
  ContainerRequest request = service != nullptr ? service->container : ContainerRequest{{server.image()}};
  if (!server.args().empty()) request.arguments.emplace(server.args().begin(), server.args().end());
  // A mount of the Compose file at the same place comes later, and so replaces this one.
  for (const std::string& directory : server.directories()) {
    require_input(directory.starts_with('/'),
                  fmt::format("directories: {:?} is not an absolute path", directory));
    request.mounts.insert(request.mounts.begin(), {MountRequest::Kind::Volume, directory});
  }
  return request;
}

/// `service` is null unless the block stands for one.
void add_servers(const proto::Server& server, const ComposeService* service, Cluster& cluster,
                 ImageStore& images) {
  require_input(!server.hosts().empty(), "server: name its hosts, such as hosts: [\"n1\", \"n2\"]");
  const proto::Server::Ready& ready = server.ready();
  require_input(!ready.has_port() || (ready.port() >= 1 && ready.port() <= UINT16_MAX),
                "ready: port must be between 1 and 65535");
  for (const std::string& program : server.may_crash())
    require_input(!program.empty() && !program.contains('/'),
                  "may_crash: give a program's file name, without a directory");
  const auto files = read_files(server);
  const std::vector<std::size_t> after = read_start_order(server, cluster);
  require_input(!server.has_restart_ms() || server.restart_ms() > 0, "restart_ms must be at least 1");
  require_input(!server.prepare().contains('\0'), "prepare: the command is not text");
  const LeaderSign leader{server.leader().log(), server.leader().command()};
  require_input(!server.has_leader() ||
                    (leader.is_set() && !leader.log.contains('\n') && !leader.command.contains('\0')),
                "leader: give a part of one line as `log`, or a `command`");
  HostSetup first{HostSetup::Role::Server,
                  {},
                  0,
                  server.command(),
                  files,
                  {static_cast<std::uint16_t>(ready.port()), ready.log(), ready.command()}};
  if (const auto request = container_of(server, service)) give_container(first, *request, images);
  for (const std::string& name : server.hosts()) {
    first.name = name;
    ++first.index;
    add_host(cluster, first);
    HostSetup& host = cluster.hosts.back();
    host.leader = leader;
    for (const std::string& alias : server.aliases()) {
      host.aliases.push_back(with_host_variables(alias, host));
      check_host_name(host.aliases.back());
    }
    host.peers = peers_of(server);
    for (const std::string& directory : server.directories()) {
      const std::string complaint = host.container ? "" : add_directory(directory, host);
      require_input(complaint.empty(), "directories: " + complaint);
    }
    host.may_crash.assign(server.may_crash().begin(), server.may_crash().end());
    host.may_fail.assign(server.may_fail().begin(), server.may_fail().end());
    host.environment = read_environment(server.env());
    host.prepare = server.prepare();
    host.after = after;
    host.has_local_clients = server.local_clients();
    if (server.has_restart_ms()) host.restart_delay = milliseconds(server.restart_ms());
    ++cluster.server_count;
  }
}

void check_model(const std::string& model) {
  const checker::CheckOptions options = checker_options(model, std::nullopt);
  const std::vector<std::string_view> names = checker::model_names();
  require_input(std::ranges::count(names, options.model) > 0,
                fmt::format("driver: there is no model '{}'; the models are: {}", options.model,
                            fmt::join(names, ", ")));
  std::size_t understood = options.model.size();
  for (const std::string_view flag : {"--level", "--cas-fail", "--init"})
    if (const auto value = model_flag(model, flag)) understood += flag.size() + value->size() + 2;
  require_input(
      understood == model.size() && model_flag(model, "--level").has_value() == options.level.has_value() &&
          model_flag(model, "--cas-fail").value_or("differs") == "differs",
      "driver: only `--level LEVEL`, `--cas-fail differs` and `--init VALUE` may follow the model's name");
  require_input(model_flag(model, "--init").has_value() == options.init.has_value(),
                "driver: the value after --init must be EDN, such as 0, nil or {:x 0}");
}

void add_workload(const proto::Driver& driver, const proto::Server& first_block, Cluster& cluster) {
  require_input(!driver.has_image(), "driver: an image needs a command, and does not apply to a workload");
  std::optional<WorkloadBlock> block;
  try {
    block = read_workload_block(driver, {first_block.hosts().begin(), first_block.hosts().end()});
  } catch (const CannotSimulate& error) {
    throw CannotSimulate(fmt::format("driver: {}", error.what()));
  }
  require_input(!cluster.workload && cluster.model.empty(), kOneHistory);
  if (!block->model.empty()) check_model(block->model);
  const auto servers = std::span(cluster.hosts).first(cluster.server_count);
  for (const std::string& name : block->workload.servers)
    require_input(std::ranges::count(servers, name, &HostSetup::name) > 0,
                  fmt::format("driver: no server has the host {:?}", name));
  // A file of the block replaces a shipped one of its name.
  std::vector<CopiedFile> all = *read_files(driver);
  for (CopiedFile& file : block->files)
    if (std::ranges::count(all, file.name, &CopiedFile::name) == 0) all.push_back(std::move(file));
  const auto files = std::make_shared<const std::vector<CopiedFile>>(std::move(all));
  cluster.model = block->model;
  DriverWorkload& workload = cluster.workload.emplace(std::move(block->workload));
  workload.first_driver = cluster.driver_count + 1;
  workload.has_fixed_count = driver.has_count();
  workload.driver_count = driver.has_count() ? driver.count() : kUsualClientCount + workload.replica_count;
  for (std::uint32_t index = 1; index <= workload.driver_count; ++index) {
    add_host(cluster, {HostSetup::Role::Driver, fmt::format("c{}", ++cluster.driver_count), index,
                       block->command, files});
    HostSetup& host = cluster.hosts.back();
    host.is_client = host.is_endless = true;
    host.environment = read_environment(driver.env());
    host.environment.insert(host.environment.begin(),
                            {fmt::format("PAWL_SERVERS={}", fmt::join(workload.servers, " ")),
                             fmt::format("PAWL_TIMEOUT_MS={}", driver.timeout_ms())});
    if (workload.replica_count > 0)
      host.environment.insert(host.environment.begin(),
                              fmt::format("PAWL_REPLICAS={}", fmt::join(driver.replicas(), " ")));
  }
}

void add_drivers(const proto::Driver& driver, Cluster& cluster, ImageStore& images) {
  require_input(driver.has_command(), "driver: give it a workload and a client, or a command");
  if (driver.has_model()) {
    require_input(!cluster.workload, kOneHistory);
    check_model(driver.model());
    require_input(cluster.model.empty() || cluster.model == driver.model(),
                  "driver: all drivers share one history, and so one model");
    cluster.model = driver.model();
  }
  const bool is_endless =
      driver.has_endless() ? driver.endless() : driver.has_model() && !driver.has_timeout_ms();
  require_input(!is_endless || !driver.has_timeout_ms(), "driver: timeout_ms does not apply beside endless");
  const auto files = read_files(driver);
  for (std::uint32_t index = 1; index <= driver.count(); ++index) {
    add_host(cluster, with_image_of(driver,
                                    {HostSetup::Role::Driver, fmt::format("c{}", ++cluster.driver_count),
                                     index, driver.command(), files},
                                    images));
    cluster.hosts.back().environment = read_environment(driver.env());
    cluster.hosts.back().is_endless = is_endless;
    cluster.hosts.back().has_model = driver.has_model();
    cluster.hosts.back().time_limit = time_limit_of(driver);
  }
}

/// Without servers, `setup` prepares its disk.
void add_tool(const proto::PlainScenario& scenario, Cluster& cluster, ImageStore& images) {
  require_input(scenario.has_check(),
                "action: without a host it needs a check block, which judges what it leaves");
  std::vector<const proto::Command*> commands{&scenario.check()};
  if (scenario.server().empty()) commands.push_back(&scenario.setup());
  FileCopies copies;
  for (const proto::Action& action : scenario.action()) copies.add_block(action);
  for (const proto::Command* command : commands) copies.add_block(*command);
  require_input(!scenario.server().empty() || !scenario.setup().has_image(),
                "setup: without servers it runs in the image of `check`, so name it there");
  add_host(cluster, with_image_of(scenario.check(),
                                  {HostSetup::Role::Server, kToolHost, 1, scenario.check().command(),
                                   std::make_shared<const std::vector<CopiedFile>>(copies.take())},
                                  images));
  HostSetup& host = cluster.hosts.back();
  host.is_tool = true;
  for (const proto::Command* command : commands)
    for (std::string& setting : read_environment(command->env()))
      host.environment.push_back(std::move(setting));
  host.time_limit = time_limit_of(scenario.check());
  if (scenario.server().empty()) {
    host.prepare = scenario.setup().command();
    // The product is only needed up to the largest timeout_ms.
    const std::uint64_t recovery_ms = std::min<std::uint64_t>(
        std::uint64_t{scenario.timeout_ms()} * scenario.span().recover_timeouts(), UINT32_MAX);
    host.prepare_time =
        time_limit_of(scenario.setup()).value_or(milliseconds(static_cast<std::int64_t>(recovery_ms)));
  }
  require_input(!host.prepare.contains('\0'), "setup: the command is not text");
  ++cluster.server_count;
}

void add_property_host(const proto::PlainScenario& scenario, Cluster& cluster) {
  cluster.properties = require_valid(read_properties(scenario));
  if (cluster.properties.empty()) return;
  PropertyRunner runner = property_runner_for(cluster.properties);
  FileCopies copies;
  for (const proto::Property& property : scenario.property()) {
    const proto::PropertyTest* const test = test_of(property);
    if (test == nullptr) continue;
    copies.add_block(*test);
    read_environment(test->env());
  }
  std::vector<CopiedFile> files = copies.take();
  require_input(std::ranges::count(files, runner.file.name, &CopiedFile::name) == 0,
                fmt::format("files: the name {} is reserved", runner.file.name));
  files.push_back(std::move(runner.file));
  add_host(cluster, {HostSetup::Role::Properties, kPropertyHost, 1, runner.command,
                     std::make_shared<const std::vector<CopiedFile>>(std::move(files))});
}

/// `field` is the one that names them.
std::vector<std::uint32_t> server_indexes(std::string_view field,
                                          const google::protobuf::RepeatedPtrField<std::string>& names,
                                          const Cluster& cluster) {
  std::vector<std::uint32_t> indexes;
  for (const std::string& name : names) {
    const std::uint32_t index = cluster.index_of(name);
    require_input(index < cluster.server_count && !cluster.hosts[index].is_tool,
                  fmt::format("{}: no server has the host {:?}", field, name));
    require_input(std::ranges::count(indexes, index) == 0, fmt::format("{}: it names {} twice", field, name));
    indexes.push_back(index);
  }
  return indexes;
}

void check_action(const proto::Action& action, const proto::Span& span) {
  const bool has_host = !action.host().empty();
  require_input(has_host || (!action.command().empty() && !action.has_restart_with()),
                "action: without a host it needs a command, and has no server for restart_with");
  require_input(has_host || (!action.live() && !action.at_random() && !action.has_every_ms() &&
                             !action.has_runs_percent()),
                "action: live, at_random, every_ms and runs_percent need a host");
  require_input(!has_host || (action.files().empty() && action.templates().empty()),
                "action: with a host it has the files of that server; name them in the server block");
  require_input(!action.live() || (!action.command().empty() && !action.has_restart_with()),
                "action: a live one needs a command, and stops no server for restart_with");
  require_input(std::ranges::count(std::array{action.has_at_ms(), action.at_random(), action.has_every_ms()},
                                   true) <= 1,
                "action: give only one of at_ms, at_random and every_ms");
  require_input(!action.has_every_ms() || (action.adds().empty() && action.removes().empty()),
                "action: a server is added or removed only once, so every_ms does not apply");
  const std::uint32_t length_ms =
      span.faults_ms().empty() ? 15'000 : *std::min_element(span.faults_ms().begin(), span.faults_ms().end());
  require_input(action.at_ms() < length_ms,
                fmt::format("action: at_ms must be below faults_ms, which is {}", length_ms));
}

void add_action(const proto::Action& fields, Cluster& cluster) {
  OperatorAction action{.hosts = server_indexes("action", fields.host(), cluster),
                        .at = std::nullopt,
                        .every_ms = std::nullopt,
                        .runs_percent = fields.runs_percent(),
                        .command = fields.command(),
                        .restart_with = fields.restart_with(),
                        .adds = server_indexes("adds", fields.adds(), cluster),
                        .removes = server_indexes("removes", fields.removes(), cluster),
                        .is_live = fields.live()};
  if (action.hosts.empty()) action.hosts = {cluster.index_of(kToolHost)};
  if (fields.has_every_ms())
    action.every_ms = Range{fields.every_ms().min(), fields.every_ms().max()};
  else if (!fields.at_random())
    action.at = milliseconds(fields.at_ms());
  require_input(!fields.has_restart_with() ||
                    std::ranges::find_first_of(action.hosts, action.removes) == action.hosts.end(),
                "action: a server that it removes is not started again, so restart_with does not apply");
  for (const HostSetup& host : cluster.hosts)
    require_input(
        std::ranges::find_first_of(host.after, action.adds) == host.after.end(),
        fmt::format("adds: {} starts after a server that only an action adds, so it never would", host.name));
  cluster.actions.push_back(std::move(action));
}

RunMix read_mix(const proto::PlainScenario& scenario, const Cluster& cluster) {
  const proto::Mix& fields = scenario.mix();
  require_input(!scenario.has_mix() || !scenario.server().empty(), "mix: it needs a server block");
  require_input(fields.calm_percent() + fields.outage_percent() <= 100,
                "mix: calm_percent and outage_percent add up to more than 100");
  RunMix mix{.calm_percent = fields.calm_percent(),
             .outage_percent = fields.outage_percent(),
             .synced_percent = fields.synced_percent(),
             .paced_percent = fields.paced_percent(),
             .pace_wait = milliseconds(fields.pace_wait_ms()),
             .spared = server_indexes("spare", fields.spare(), cluster),
             .rule_percent = fields.rule_percent()};
  for (const proto::Knob& knob : scenario.knob()) mix.has_fixed_stalls |= knob.name() == kStallKnob.name;
  require_input(mix.spared.size() < cluster.server_count, "spare: it leaves no server for the faults");
  for (const proto::Range& range : fields.outage_ms()) mix.outage_ms.push_back({range.min(), range.max()});
  if (mix.outage_ms.empty()) mix.outage_ms.assign(kUsualOutages.begin(), kUsualOutages.end());
  return mix;
}

std::string all_commands_of(const Cluster& cluster) {
  std::string text;
  for (const HostSetup& host : cluster.hosts) {
    text += fmt::format(" {} {} {} {} {}", host.command, host.ready.command, host.leader.command,
                        host.prepare, fmt::join(host.environment, " "));
  }
  for (const OperatorAction& action : cluster.actions)
    text += fmt::format(" {} {}", action.command, action.restart_with);
  for (const StatedProperty& property : cluster.properties)
    text += fmt::format(" {} {}", property.command, fmt::join(property.environment, " "));
  return text;
}

void check_fields_for_servers(const proto::PlainScenario& scenario) {
  const bool has_node_fields = scenario.has_workload() || !scenario.command().empty() ||
                               scenario.has_topology() || scenario.has_consistency_models() ||
                               !scenario.nodes().empty() || !scenario.clients().empty();
  require_input(
      !has_node_fields,
      "workload, command, topology, consistency_models, nodes and clients do not apply to real servers");
  require_input(!scenario.span().has_minority_away_percent() || scenario.span().minority_away_percent() == 0,
                "minority_away_percent does not apply to real servers, which must all become ready again");
  const proto::Network& network = scenario.network();
  require_input(
      scenario.disk().lazy_ms().empty() && network.wire_round_trip_permille().empty() &&
          !network.has_client_delay_us() && network.client_loss_permille().empty() &&
          network.client_straggle_permille().empty() && network.client_duplicate_permille().empty(),
      "lazy_ms, wire_round_trip_permille and the client_ fields of network do not apply to real servers");
  for (const proto::Fault& fault : scenario.fault())
    require_input(fault.kind() != proto::Fault::CLIENTS_CUT,
                  "fault: CLIENTS_CUT does not apply to real servers; PARTITION also cuts off drivers");
  const auto replaces_data = [](const proto::Fault& fault) {
    return fault.kind() == proto::Fault::LOST_FOLDER || fault.kind() == proto::Fault::OLD_FOLDER;
  };
  require_input(std::none_of(scenario.fault().begin(), scenario.fault().end(), replaces_data) &&
                    !scenario.disk().has_healed_percent(),
                "LOST_FOLDER, OLD_FOLDER and healed_percent do not apply to real servers; use an action "
                "to delete or restore files");
}

Cluster build_cluster(proto::PlainScenario scenario, const std::filesystem::path& scratch) {
  check_fields_for_servers(scenario);
  const std::vector<ComposeService> services = expand_compose(scenario);
  ImageStore images({scenario.images().begin(), scenario.images().end()}, scenario.recorded_images(),
                    scratch);
  const auto& actions = scenario.action();
  const auto stopping_count = std::count_if(
      actions.begin(), actions.end(), [](const proto::Action& action) { return !action.host().empty(); });
  const bool has_tool = stopping_count < actions.size();
  Cluster cluster;
  cluster.scratch = scratch;
  auto service = services.begin();
  for (const proto::Server& server : scenario.server()) {
    add_servers(server, service != services.end() ? &*service : nullptr, cluster, images);
    if (service != services.end()) complete_service(*service++, services, cluster);
  }
  cluster.shared = shared_content_of(services, images);
  cluster.test_templates = find_test_templates(cluster);
  cluster.drives_itself =
      !services.empty() && scenario.driver().empty() && !has_tool && cluster.test_templates.empty();
  require_input(
      scenario.driver().empty() ? has_tool || cluster.drives_itself || !cluster.test_templates.empty()
                                : !scenario.server().empty(),
      "a scenario with real servers needs a server block and a driver block; one of a single command "
      "needs an action without a host, and a check");
  if (has_tool) add_tool(scenario, cluster, images);
  for (const proto::Driver& driver : scenario.driver())
    has_workload_fields(driver) ? add_workload(driver, scenario.server(0), cluster)
                                : add_drivers(driver, cluster, images);
  if (scenario.has_setup() && !scenario.server().empty())
    add_command(HostSetup::Role::Setup, "setup", scenario.setup(), cluster, images);
  if (scenario.has_check() && !has_tool)
    add_command(HostSetup::Role::Check, "check", scenario.check(), cluster, images);
  add_property_host(scenario, cluster);
  for (const proto::Action& action : scenario.action()) {
    check_action(action, scenario.span());
    add_action(action, cluster);
  }
  cluster.mix = read_mix(scenario, cluster);
  cluster.has_faults = stopping_count > 0 || cluster.mix.outage_percent + cluster.mix.rule_percent > 0;
  cluster.machine = {.cpu_count = 2, .file_system = FileSystem::Ext4};
  const std::string commands = all_commands_of(cluster);
  cluster.wall_offset =
      seconds(scenario.has_start_time() ? scenario.start_time() : default_start_time(cluster, commands)) -
      nanoseconds(kWallBegin.ns);
  cluster.environment = host_environment();
  cluster.real_paths = mentioned_real_paths(cluster, commands);
  cluster.images = images.record();
  // Podman would take the simulator for root from here on.
  if (images.is_used()) enter_user_namespace(scratch);
  return cluster;
}

template <class Action>
void for_each_file_name(proto::PlainScenario& scenario, const Action& action) {
  const auto visit = [&](auto& block) {
    std::for_each(block.mutable_files()->begin(), block.mutable_files()->end(), action);
    std::for_each(block.mutable_templates()->begin(), block.mutable_templates()->end(), action);
  };
  // No name of an image begins as a path does.
  const auto visit_with_image = [&](auto& block) {
    visit(block);
    if (!block.image().starts_with('.') && !block.image().starts_with('/')) return;
    action(*block.mutable_image());
    if (!block.image().starts_with('.') && !block.image().starts_with('/'))
      block.mutable_image()->insert(0, "./");
  };
  std::for_each(scenario.mutable_compose()->begin(), scenario.mutable_compose()->end(), action);
  std::for_each(scenario.mutable_images()->begin(), scenario.mutable_images()->end(), action);
  for (proto::Server& server : *scenario.mutable_server()) visit_with_image(server);
  for (proto::Driver& driver : *scenario.mutable_driver()) visit_with_image(driver);
  for (proto::Action& each : *scenario.mutable_action()) visit(each);
  for (proto::Property& property : *scenario.mutable_property())
    if (proto::PropertyTest* const test = test_of(property)) visit(*test);
  if (scenario.has_setup()) visit_with_image(*scenario.mutable_setup());
  if (scenario.has_check()) visit_with_image(*scenario.mutable_check());
}

}  // namespace

void resolve_files(proto::PlainScenario& scenario, const std::filesystem::path& directory) {
  for_each_file_name(scenario, [&](std::string& name) {
    name = std::filesystem::absolute(directory / name).lexically_normal();
    if (name.size() > 1 && name.ends_with('/')) name.pop_back();
  });
}

void move_files(proto::PlainScenario& scenario, const DirectoryMove& move) {
  for_each_file_name(scenario, [&](std::string& name) {
    if (!name.starts_with('/'))
      name = (move.from / name).lexically_normal().lexically_relative(move.to.lexically_normal());
  });
}

Cluster cluster_of(const proto::PlainScenario& scenario, const std::filesystem::path& scratch) {
  try {
    return build_cluster(scenario, scratch);
  } catch (const std::filesystem::filesystem_error& error) {
    throw CannotSimulate(fmt::format("files: {}: {}", error.path1().string(), error.code().message()));
  }
}

}  // namespace pawl::sim::external
