#include "sim/programs/containers/compose_file.h"

#include <arpa/inet.h>
#include <fmt/format.h>
#include <fmt/ranges.h>

#include <algorithm>
#include <array>
#include <cstdlib>
#include <filesystem>
#include <functional>

#include "sim/base/subprocess.h"
#include "sim/base/user_files.h"
#include "sim/linux/base/text.h"
#include "sim/programs/base/json.h"
#include "sim/programs/containers/shared_mounts.h"
#include "sim/system/system.h"

namespace pawl::sim::external {
namespace {

namespace fs = std::filesystem;
using Keys = std::initializer_list<std::string_view>;
using Condition = ComposeService::Dependency::Condition;

/// They concern building, the engine's bookkeeping, or rights and quotas that the simulator does not enforce.
constexpr std::array kHarmlessKeys{
    "annotations",   "attach",       "blkio_config",    "cap_drop",         "cgroup_parent", "cpu_count",
    "cpu_percent",   "cpu_period",   "cpu_quota",       "cpu_shares",       "cpus",          "cpuset",
    "develop",       "env_file",     "expose",          "label_file",       "labels",        "logging",
    "mem_limit",     "profiles",     "mem_reservation", "mem_swappiness",   "memswap_limit", "pids_limit",
    "oom_score_adj", "security_opt", "shm_size",        "oom_kill_disable", "storage_opt"};
/// Likewise.
constexpr std::array kHarmlessCapabilities{
    "CHOWN",    "DAC_OVERRIDE", "DAC_READ_SEARCH",  "FOWNER",    "FSETID",
    "KILL",     "IPC_LOCK",     "SETGID",           "SETPCAP",   "SETUID",
    "SYS_NICE", "SYS_RESOURCE", "NET_BIND_SERVICE", "SYS_PTRACE"};
constexpr std::array kHarmlessSysctls{"net.core.somaxconn", "net.ipv4.tcp_syncookies",
                                      "net.ipv4.tcp_max_syn_backlog", "net.ipv4.ip_unprivileged_port_start"};
/// It stands for the real machine, which no host can reach.
constexpr const char* kGatewayAddress = "10.0.0.254";
/// In the order of their numbers.
constexpr std::array<std::string_view, RLIM_NLIMITS> kLimitNames{
    "cpu",     "fsize", "data",  "stack",      "core",     "rss",  "nproc",  "nofile",
    "memlock", "as",    "locks", "sigpending", "msgqueue", "nice", "rtprio", "rttime"};

template <class Names>
bool is_among(std::string_view name, const Names& names) {
  return std::ranges::find(names, name) != std::ranges::end(names);
}

/// The output is a Compose file again, so it doubles each dollar sign.
void unescape_dollars(Json& value) {
  if (value.is_structured()) std::ranges::for_each(value, unescape_dollars);
  if (!value.is_string()) return;
  auto& text = value.get_ref<std::string&>();
  for (std::size_t at = 0; (at = text.find("$$", at)) != std::string::npos; ++at) text.erase(at, 1);
}

Json normalised(const std::vector<std::string>& paths) {
  std::vector<std::string> words;
  for (const std::string& path : paths) {
    if (!fs::is_regular_file(path)) throw CannotSimulate(fmt::format("compose: {} is not a file", path));
    if (const std::string complaint = claim_input(path); !complaint.empty()) throw CannotSimulate(complaint);
    words.insert(words.end(), {"-f", path});
  }
  words.insert(words.end(), {"config", "--format", "json"});
  for (std::vector<std::string> command :
       {std::vector<std::string>{"docker", "compose"}, {"docker-compose"}}) {
    // Version 1 has no JSON output.
    std::vector<std::string> question = command;
    question.insert(question.end(), {"version", "--short"});
    if (const auto version = run_tool(question);
        !version || !version->has_succeeded || version->output.starts_with("1."))
      continue;
    command.insert(command.end(), words.begin(), words.end());
    const ToolOutput output = run_tool(command).value_or(ToolOutput{});
    auto project = parse_object(output.output);
    if (!output.has_succeeded || !project) throw CannotSimulate("compose: " + excerpt(output.errors, 600));
    unescape_dollars(*project);
    return *std::move(project);
  }
  throw CannotSimulate(
      "a Compose file needs `docker compose` or `docker-compose`, version 2 or later; no engine has to run");
}

/// Such as "1m30s" or "500ms", as Go writes it.
Duration duration_of(const Json& value) {
  const std::map<std::string, std::int64_t> units{
      {"h", seconds(3'600).ns}, {"m", seconds(60).ns}, {"s", seconds(1).ns}, {"ms", milliseconds(1).ns}};
  const std::string text = text_of(value);
  Duration total{};
  for (std::size_t at = 0, end = 0; at < text.size(); at = end) {
    const std::size_t unit_at = std::min(text.find_first_not_of("0123456789.", at), text.size());
    end = std::min(text.find_first_of("0123456789", unit_at), text.size());
    const auto unit = units.find(text.substr(unit_at, end - unit_at));
    std::int64_t scale = unit == units.end() ? 0 : unit->second;
    std::int64_t digits = 0;
    bool is_fraction = false;
    for (const char letter : text.substr(at, unit_at - at)) {
      if (is_fraction) scale /= 10;
      if (letter != '.') digits = digits * 10 + (letter - '0');
      is_fraction = is_fraction || letter == '.';
    }
    total.ns += digits * scale;
  }
  return total;
}

/// Compose gives some numbers as text.
std::uint32_t number_of(const Json& value, std::uint32_t otherwise = 0) {
  return value.is_null() ? otherwise
                         : static_cast<std::uint32_t>(std::min<unsigned long>(
                               std::strtoul(text_of(value).c_str(), nullptr, 0), UINT32_MAX));
}

/// Returns each member that has a value as NAME=VALUE.
std::vector<std::string> settings_of(const Json& variables) {
  std::vector<std::string> settings;
  for (const auto& [name, value] : variables.items())
    if (!value.is_null()) settings.push_back(name + '=' + text_of(value));
  return settings;
}

class ServiceReader {
 public:
  /// `refusals` gets a sentence for each key that cannot be simulated.
  ServiceReader(const Json& project, const std::string& name, std::vector<std::string>& refusals)
      : project_(project), fields_(project["services"][name]), refusals_(refusals), service_{name} {}

  ComposeService read() {
    read_image();
    const auto known = readers();
    for (const auto& [key, value] : fields_.items()) {
      if (value.is_null() || value == false || key.starts_with("x-") || is_among(key, kHarmlessKeys))
        continue;
      const auto reader = known.find(key);
      reader != known.end() ? reader->second(value) : refuse(key);
    }
    if (!fields_.contains("container_name"))
      service_.container_prefix = fmt::format("{}-{}-", text_of(project_["name"]), service_.name);
    // All keys that name it have been read by now.
    for (auto& [network, names] : service_.networks) names.insert(names.end(), names_.begin(), names_.end());
    return std::move(service_);
  }

 private:
  using Reader = std::function<void(const Json&)>;

  std::map<std::string, Reader> readers() {
    ContainerRequest& container = service_.container;
    const auto text = [](std::string& place) {
      return [&place](const Json& value) { place = text_of(value); };
    };
    const auto words = [](auto& place) { return [&place](const Json& value) { place = texts_of(value); }; };
    const auto flag = [](bool& place) { return [&place](const Json&) { place = true; }; };
    const auto call = [this](void (ServiceReader::*method)(const Json&)) {
      return std::bind_front(method, this);
    };
    const Reader elsewhere = [](const Json&) {};
    return {
        {"image", elsewhere},
        {"build", elsewhere},
        {"pull_policy", elsewhere},
        {"links", elsewhere},
        {"command", words(container.arguments)},
        {"entrypoint", words(container.entry_point)},
        {"group_add", words(container.more_groups)},
        {"user", text(container.user)},
        {"working_dir", text(container.directory)},
        {"stop_signal", text(container.stop_signal)},
        {"read_only", flag(container.is_read_only)},
        {"stdin_open", flag(container.has_input)},
        {"stop_grace_period", [&](const Json& value) { container.stop_time = duration_of(value); }},
        {"scale", [this](const Json& value) { service_.replica_count = number_of(value); }},
        {"container_name", [this](const Json& value) { names_.push_back(text_of(value)); }},
        {"hostname", [&](const Json& value) { names_.push_back(container.names.hostname = text_of(value)); }},
        {"domainname", text(container.names.domain)},
        {"dns", words(container.names.name_servers)},
        {"dns_search", words(container.names.search_domains)},
        {"dns_opt", words(container.names.resolver_options)},
        {"extra_hosts", call(&ServiceReader::read_extra_hosts)},
        {"tty", call(&ServiceReader::read_terminal)},
        {"init", flag(container.has_init)},
        {"post_start", [&](const Json& value) { container.post_start = hooks_of("post_start", value); }},
        {"pre_stop", [&](const Json& value) { container.pre_stop = hooks_of("pre_stop", value); }},
        {"secrets", [this](const Json& value) { read_texts("secrets", "/run/secrets/", value); }},
        {"configs", [this](const Json& value) { read_texts("configs", "/", value); }},
        {"environment", call(&ServiceReader::read_environment)},
        {"volumes", call(&ServiceReader::read_volumes)},
        {"tmpfs", call(&ServiceReader::read_tmpfs)},
        {"depends_on", call(&ServiceReader::read_dependencies)},
        {"healthcheck", call(&ServiceReader::read_health_check)},
        {"restart", call(&ServiceReader::read_restart)},
        {"deploy", call(&ServiceReader::read_deploy)},
        {"networks", call(&ServiceReader::read_networks)},
        {"ports", call(&ServiceReader::read_ports)},
        {"ulimits", call(&ServiceReader::read_limits)},
        {"platform", call(&ServiceReader::check_platform)},
        {"cap_add", call(&ServiceReader::check_capabilities)},
        {"sysctls", call(&ServiceReader::check_sysctls)}};
  }

  void refuse(const std::string& key, const std::string& detail = "") {
    refusals_.push_back(
        fmt::format("`{}` of {}{}", key, service_.name, detail.empty() ? "" : " (" + detail + ')'));
  }

  /// Refuses the members that are set, and that are not among `known`.
  void allow_only(const std::string& key, const Json& object, Keys known) {
    for (const auto& [name, value] : object.items())
      if (!value.empty() && value != false && !name.starts_with("x-") && !is_among(name, known))
        refuse(fmt::format("{}.{}", key, name));
  }

  void read_image() {
    ImageRequest& image = service_.container.image;
    image.name = fields_.contains("image") ? text_of(fields_["image"])
                                           : fmt::format("{}-{}", text_of(project_["name"]), service_.name);
    if (fields_.contains("build"))
      image.remedy = fmt::format("build it with `docker compose build {}`", service_.name);
    else if (member(fields_, "pull_policy") == "never")
      image.remedy = "its pull_policy is `never`, so build or load it";
  }

  void read_environment(const Json& variables) {
    std::ranges::copy(settings_of(variables), std::back_inserter(service_.container.environment));
  }

  void read_volumes(const Json& volumes) {
    for (const Json& volume : volumes) {
      allow_only("volumes", volume,
                 {"type", "source", "target", "read_only", "bind", "volume", "tmpfs", "consistency"});
      allow_only("volumes.volume", member(volume, "volume"), {"nocopy", "labels"});
      const std::string type = text_of(member(volume, "type"));
      MountRequest mount{.place = text_of(member(volume, "target")),
                         .source = volume.value("source", ""),
                         .is_read_only = member(volume, "read_only") == true};
      if (type == "tmpfs") {
        mount.kind = MountRequest::Kind::Memory;
      } else if (type == "bind") {
        mount.kind = MountRequest::Kind::Bind;
        if (mount.source.ends_with(".sock") || fs::is_other(mount.source))
          refuse("volumes", mount.source + " is a socket or a device");
      } else if (type == "volume") {
        if (member(member(volume, "volume"), "nocopy") == true) mount.kind = MountRequest::Kind::EmptyVolume;
        allow_only("volumes." + mount.source, member(member(project_, "volumes"), mount.source),
                   {"name", "labels", "driver"});
      } else {
        refuse("volumes", "the type " + type);
      }
      service_.container.mounts.push_back(std::move(mount));
    }
  }

  void read_tmpfs(const Json& places) {
    for (const std::string& place : texts_of(places))
      service_.container.mounts.push_back({MountRequest::Kind::Memory, place.substr(0, place.find(':'))});
  }

  void read_texts(const std::string& key, const std::string& usual_directory, const Json& uses) {
    for (const Json& use : uses) {
      const std::string name = text_of(member(use, "source"));
      const Json& definition = member(member(project_, key), name);
      allow_only(fmt::format("{}.{}", key, name), definition,
                 {"name", "labels", "file", "content", "environment"});
      const std::string target = use.value("target", name);
      MountRequest mount{.kind = MountRequest::Kind::Text,
                         .place = target.starts_with('/') ? target : usual_directory + target,
                         .source = definition.value("content", ""),
                         .is_read_only = true,
                         .mode = number_of(member(use, "mode"), 0444),
                         .owner = {number_of(member(use, "uid")), number_of(member(use, "gid"))}};
      if (definition.contains("file")) {
        mount.kind = MountRequest::Kind::Bind;
        mount.source = text_of(definition["file"]);
        if (!fs::exists(mount.source))
          throw CannotSimulate(fmt::format("compose: {}: {} does not exist", key, mount.source));
      } else if (definition.contains("environment")) {
        const std::string variable = text_of(definition["environment"]);
        const char* const value = std::getenv(variable.c_str());
        if (value == nullptr) throw CannotSimulate(fmt::format("compose: {}: {} is not set", key, variable));
        mount.source = value;
      }
      if (key == "secrets")
        service_.secrets.push_back(mount.kind == MountRequest::Kind::Text ? mount.source
                                                                          : read_whole_file(mount.source));
      service_.container.mounts.push_back(std::move(mount));
    }
  }

  void read_dependencies(const Json& dependencies) {
    for (const auto& [name, dependency] : dependencies.items()) {
      const Json& condition = member(dependency, "condition");
      service_.dependencies.push_back({name, condition == "service_healthy" ? Condition::Healthy
                                             : condition == "service_completed_successfully"
                                                 ? Condition::Completed
                                                 : Condition::Started});
    }
  }

  void read_health_check(const Json& check) {
    ContainerRequest& container = service_.container;
    if (member(check, "disable") == true)
      container.health_test = {"NONE"};
    else if (check.contains("test"))
      container.health_test = texts_of(check["test"]);
    container.health_settings = {{"Interval", duration_of(member(check, "interval")).ns},
                                 {"Timeout", duration_of(member(check, "timeout")).ns},
                                 {"StartPeriod", duration_of(member(check, "start_period")).ns},
                                 {"StartInterval", duration_of(member(check, "start_interval")).ns},
                                 {"Retries", number_of(member(check, "retries"))}};
  }

  std::vector<HookRequest> hooks_of(const std::string& key, const Json& hooks) {
    std::vector<HookRequest> all;
    for (const Json& hook : hooks) {
      allow_only(key, hook, {"command", "user", "working_dir", "environment", "privileged"});
      all.push_back({texts_of(member(hook, "command")), hook.value("user", ""), hook.value("working_dir", ""),
                     settings_of(member(hook, "environment"))});
      if (all.back().arguments.empty()) refuse(key, "it has no command");
    }
    return all;
  }

  /// Compose writes each as NAME=ADDRESS, and earlier versions as NAME:ADDRESS.
  void read_extra_hosts(const Json& hosts) {
    for (const std::string& host : hosts.is_object() ? settings_of(hosts) : texts_of(hosts)) {
      const std::size_t end = std::min(host.find_first_of("=:"), host.size() - 1);
      const std::string address = host.substr(end + 1);
      service_.container.names.extra_hosts.emplace(host.substr(0, end),
                                                   address == "host-gateway" ? kGatewayAddress : address);
    }
  }

  void read_terminal(const Json&) {
    service_.container.has_input = true;
    service_.container.environment.insert(service_.container.environment.begin(), "TERM=xterm");
  }

  void read_restart(const Json& value) {
    constexpr std::string_view kLimited = "on-failure:";
    const std::string policy = text_of(value);
    service_.restart = policy == "no" || policy == "none" ? ComposeService::Restart::Never
                       : policy.starts_with("on-failure") ? ComposeService::Restart::OnFailure
                                                          : ComposeService::Restart::Always;
    if (policy.starts_with(kLimited)) service_.restarts_max = number_of(policy.substr(kLimited.size()));
  }

  void read_deploy(const Json& deploy) {
    // Compose itself leaves the last five to Swarm.
    allow_only("deploy", deploy,
               {"replicas", "restart_policy", "resources", "mode", "labels", "placement", "update_config",
                "rollback_config", "endpoint_mode"});
    allow_only("deploy.resources.reservations", member(member(deploy, "resources"), "reservations"),
               {"cpus", "memory"});
    service_.replica_count = number_of(member(deploy, "replicas"), service_.replica_count);
    const Json& policy = member(deploy, "restart_policy");
    if (policy.is_null()) return;
    read_restart(policy.value("condition", "any"));
    if (policy.contains("delay")) service_.restart_delay = duration_of(policy["delay"]);
    if (policy.contains("max_attempts")) service_.restarts_max = number_of(policy["max_attempts"]);
  }

  void read_networks(const Json& networks) {
    for (const auto& [name, attachment] : networks.items()) {
      const Json& definition = member(member(project_, "networks"), name);
      const std::string driver = definition.value("driver", "bridge");
      if (driver != "bridge" && driver != "overlay") refuse("networks." + name + ".driver", driver);
      allow_only("networks", attachment, {"aliases", "ipv4_address", "priority", "gw_priority"});
      service_.networks[name] = texts_of(member(attachment, "aliases"));
      if (in_addr address{};
          inet_pton(AF_INET, text_of(member(attachment, "ipv4_address")).c_str(), &address) == 1)
        service_.addresses.push_back(ntohl(address.s_addr));
    }
  }

  void read_ports(const Json& ports) {
    for (const Json& port : ports) {
      const auto inside = static_cast<std::uint16_t>(number_of(member(port, "target")));
      // Docker would choose a free port, which no driver could know.
      const auto outside = static_cast<std::uint16_t>(number_of(member(port, "published")));
      service_.ports.push_back({outside == 0 ? inside : outside, inside, member(port, "protocol") != "udp"});
    }
  }

  void read_limits(const Json& limits) {
    for (const auto& [name, limit] : limits.items()) {
      const auto value_of = [&](const char* which) {
        return static_cast<rlim_t>(integer_of(limit.is_object() ? member(limit, which) : limit).value_or(0));
      };
      const auto resource = static_cast<int>(std::ranges::find(kLimitNames, name) - kLimitNames.begin());
      if (resource == RLIM_NLIMITS) refuse("ulimits." + name);
      service_.container.limits[resource] = {value_of("soft"), value_of("hard")};
    }
  }

  void check_platform(const Json& platform) {
    const std::string name = text_of(platform);
    if (name != "linux" && !name.starts_with("linux/amd64") && name != "linux/x86_64")
      refuse("platform", name);
  }

  void check_capabilities(const Json& capabilities) {
    for (const std::string& name : texts_of(capabilities))
      if (!is_among(name.starts_with("CAP_") ? name.substr(4) : name, kHarmlessCapabilities))
        refuse("cap_add", name);
  }

  void check_sysctls(const Json& settings) {
    for (const auto& [name, value] : settings.items())
      if (!is_among(name, kHarmlessSysctls)) refuse("sysctls", name);
  }

  const Json& project_;
  const Json& fields_;
  std::vector<std::string>& refusals_;
  ComposeService service_;
  /// Those that it has on all its networks.
  std::vector<std::string> names_;
};

using ServicesByName = std::map<std::string, ComposeService>;

void add_link_names(const Json& project, ServicesByName& services) {
  for (const auto& [name, fields] : project["services"].items()) {
    for (const std::string& link : texts_of(member(fields, "links"))) {
      const std::size_t colon = link.find(':');
      const auto target = services.find(link.substr(0, colon));
      if (colon == std::string::npos || target == services.end()) continue;
      for (auto& [network, names] : target->second.networks) names.push_back(link.substr(colon + 1));
    }
  }
}

/// Compose has refused cycles.
void add_in_start_order(const std::string& name, ServicesByName& left, std::vector<ComposeService>& ordered) {
  auto node = left.extract(name);
  if (!node) return;
  for (const ComposeService::Dependency& dependency : node.mapped().dependencies) {
    add_in_start_order(dependency.service, left, ordered);
    const auto earlier = std::ranges::find(ordered, dependency.service, &ComposeService::name);
    if (earlier != ordered.end() && dependency.condition == Condition::Completed) earlier->is_one_shot = true;
  }
  ordered.push_back(std::move(node.mapped()));
}

}  // namespace

std::vector<std::string> ComposeService::host_names() const {
  if (replica_count > kHostsMax)
    throw CannotSimulate(fmt::format("compose: {} has {} replicas, but a scenario may have only {} hosts",
                                     name, replica_count, kHostsMax));
  if (replica_count == 1) return {name};
  std::vector<std::string> names;
  for (std::uint32_t number = 1; number <= replica_count; ++number)
    names.push_back(fmt::format("{}-{}", name, number));
  return names;
}

std::vector<ComposeService> read_compose_files(const std::vector<std::string>& paths) {
  const Json project = normalised(paths);
  if (member(project, "services").empty()) throw CannotSimulate("compose: the file has no services");
  ServicesByName services;
  std::vector<std::string> refusals;
  for (const auto& [name, fields] : project["services"].items())
    if (ComposeService service = ServiceReader(project, name, refusals).read(); service.replica_count > 0)
      services.emplace(name, std::move(service));
  if (!refusals.empty())
    throw CannotSimulate(fmt::format(
        "compose: the simulator cannot follow {}. Remove that, or reset it in a second Compose file",
        fmt::join(refusals, ", ")));
  add_link_names(project, services);
  std::vector<ComposeService> ordered;
  while (!services.empty()) add_in_start_order(std::string(services.begin()->first), services, ordered);
  mark_shared_mounts(ordered);
  return ordered;
}

}  // namespace pawl::sim::external
