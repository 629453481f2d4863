#include "sim/programs/cli/init_verb.h"

#include <fmt/format.h>
#include <fmt/ranges.h>
#include <google/protobuf/text_format.h>

#include <algorithm>
#include <cerrno>
#include <cstdio>
#include <map>
#include <memory>
#include <system_error>
#include <tuple>
#include <utility>

#include "sim/base/strings.h"
#include "sim/cli/complain.h"
#include "sim/linux/base/cannot_simulate.h"
#include "sim/linux/base/text.h"
#include "sim/programs/base/embedded_files.h"
#include "sim/programs/cli/cluster_reader.h"
#include "sim/programs/cli/compose_scenario.h"
#include "sim/programs/cli/server_guess.h"
#include "sim/programs/cli/workload_reader.h"
#include "sim/programs/clients/shipped_clients.h"
#include "sim/programs/host/preparation.h"
#include "sim/programs/host/templates.h"
#include "sim/scenario.pb.h"

namespace pawl::sim::external {
namespace {

constexpr std::string_view kExamplesDirectory = "../examples/";
constexpr std::string_view kScenarioSuffix = ".textproto";
constexpr std::string_view kOwnClientExample = "own_client.py";
/// The rest of a run's hosts are left for the clients.
constexpr std::uint64_t kInitHostsMax = 25;

struct InitRequest {
  std::string name;
  std::string client;
  std::string workload;
  std::optional<std::uint64_t> host_count;
  std::string peer;

  bool is_cluster() const { return host_count > 1U || !peer.empty(); }
};

/// Only the verb catches it.
struct InitFailure {
  ExitCode code;
  std::string what;
};

/// The texts by their file names.
using NewFiles = std::map<std::string, std::string>;

void refuse_to_overwrite(const std::string& name) {
  std::error_code error;
  if (std::filesystem::exists(std::filesystem::symlink_status(name, error)))
    throw InitFailure{kCannotWrite, fmt::format("{} exists already; nothing was written", name)};
}

void write_new_files(const NewFiles& files) {
  for (const auto& [name, text] : files) refuse_to_overwrite(name);
  for (const auto& [name, text] : files) {
    std::FILE* const file = std::fopen(name.c_str(), "wx");
    const bool is_written = file != nullptr && std::fwrite(text.data(), 1, text.size(), file) == text.size();
    if (file == nullptr || std::fclose(file) != 0 || !is_written) {
      const std::string reason = std::generic_category().message(errno);
      if (file != nullptr) std::ignore = std::remove(name.c_str());
      throw InitFailure{kCannotWrite, fmt::format("cannot write {}: {}", name, reason)};
    }
    fmt::print("wrote {}\n", single_line(name));
  }
}

void print_next_step(const std::string& scenario) {
  fmt::print("next: pawl-sim run {}\n", single_line(shell_word(scenario)));
}

std::string popular_names() {
  std::vector<std::string_view> names;
  for (const ExampleFile& file : example_files())
    if (file.path.starts_with(kExamplesDirectory) && file.path.ends_with(kScenarioSuffix))
      names.push_back(file.name().substr(0, file.name().size() - kScenarioSuffix.size()));
  std::ranges::sort(names);
  return fmt::format("{}", fmt::join(names, ", "));
}

void write_popular_scenario(const std::string& name) {
  const ExampleFile* const scenario = find_example(name + std::string(kScenarioSuffix));
  if (scenario == nullptr)
    throw InitFailure{kUsage,
                      fmt::format("there is no scenario for {:?}; give the server's command after `--`, or "
                                  "name one of: {}",
                                  name, popular_names())};
  NewFiles files{{std::string(scenario->name()), std::string(scenario->text)}};
  for (const ExampleFile& file : example_files())
    if (file.path.starts_with(kExamplesDirectory) &&
        scenario->text.contains(fmt::format("\"{}\"", file.name())))
      files.emplace(file.name(), file.text);
  write_new_files(files);
  print_next_step(std::string(scenario->name()));
}

void write_compose_scenario(const std::filesystem::path& file, const std::filesystem::path& scratch) {
  const std::string scenario = file.stem().string() + std::string(kScenarioSuffix);
  refuse_to_overwrite(scenario);
  std::vector<std::string> paths{file};
  // Compose applies this file by itself.
  std::filesystem::path overrides = file;
  overrides.replace_extension(".override" + file.extension().string());
  if (std::error_code error; std::filesystem::exists(overrides, error)) paths.push_back(overrides);
  write_new_files({{scenario, scenario_for_compose(paths, scratch)}});
  print_next_step(scenario);
}

std::string list_line(std::string_view field, const std::vector<std::string>& items) {
  return items.empty() ? "" : fmt::format("  {}: [{:?}]\n", field, fmt::join(items, ", "));
}

/// Whether it is a short text file with variables of a host. A script gets those from its environment.
bool is_template(const std::string& name) {
  constexpr std::uintmax_t kTemplateSizeMax = 1U << 20U;
  std::error_code error;
  if (!std::filesystem::is_regular_file(name, error) ||
      std::filesystem::file_size(name, error) > kTemplateSizeMax)
    return false;
  const std::string text = read_whole_file(name);
  return !text.starts_with("#!") && !name.ends_with(".sh") && has_host_variables(text);
}

std::string hosts_lines(const InitRequest& request) {
  if (!request.is_cluster()) return "  hosts: \"n1\"\n";
  std::vector<std::string> hosts;
  for (std::uint64_t n = 1; n <= request.host_count.value_or(1); ++n) hosts.push_back(fmt::format("n{}", n));
  return list_line("hosts", hosts) +
         fmt::format(
             "  # $PEERS lists this for all hosts, with commas. Each also has $HOST and $INDEX.\n  peer: "
             "{:?}\n"
             "  # To aim faults at the leader, add: leader {{ log: \"what only the leader prints\" }}\n",
             request.peer.empty() ? "$HOST" : request.peer);
}

std::string server_block(const ServerGuess& server, const InitRequest& request, std::uint16_t port) {
  std::vector<std::string> files;
  std::vector<std::string> templates;
  for (const std::string& name : server.files)
    (request.is_cluster() && is_template(name) ? templates : files).push_back(name);
  std::string text = "server {\n" + hosts_lines(request);
  if (!server.prepare.empty())
    text += fmt::format("  # Runs once. Every run begins with the disk that it leaves.\n  prepare: {:?}\n",
                        server.prepare);
  text += fmt::format("  command: {:?}\n{}{}", server.command, list_line("files", files),
                      list_line("templates", templates));
  text += "  # The clients seem to connect from 127.0.0.1, so the server needs no other address or login.\n";
  text += "  local_clients: true\n";
  if (port != 0) text += fmt::format("  ready {{ port: {} }}\n", port);
  return text + "}\n";
}

proto::PlainScenario parse_own_text(const std::string& text) {
  proto::PlainScenario scenario;
  if (!google::protobuf::TextFormat::ParseFromString(text, &scenario))
    throw InitFailure{kUsage, "the command has characters that a scenario cannot hold"};
  return scenario;
}

ServerTrial run_trial(const ServerGuess& server, const InitRequest& request,
                      const std::filesystem::path& scratch) {
  proto::PlainScenario scenario = parse_own_text(
      fmt::format(R"(title: "trial" {} driver {{ command: "true" }})", server_block(server, request, 0)));
  resolve_files(scenario, ".");
  Cluster cluster = cluster_of(scenario, scratch);
  cluster.first_disks = prepare_disks(cluster);
  auto trial = try_first_server(cluster);
  if (!trial)
    throw CannotSimulate(fmt::format(
        "the server {}; of this directory a host has only the scenario's `files`, which "
        "would be: {}",
        trial.error(),
        server.files.empty() ? "none" : single_line(fmt::format("{}", fmt::join(server.files, ", ")))));
  return std::move(*trial);
}

void print_trial(const ServerTrial& trial) {
  constexpr std::size_t kFilesShown = 6;
  fmt::print("ports: {}\n", fmt::join(trial.ports, ", "));
  std::vector<std::string> shown(trial.files.begin(), trial.files.end());
  shown.resize(std::min(shown.size(), kFilesShown));
  if (shown.size() < trial.files.size())
    shown.push_back(fmt::format("and {} more", trial.files.size() - shown.size()));
  fmt::print("data files: {}\n",
             shown.empty() ? "none so far" : single_line(fmt::format("{}", fmt::join(shown, ", "))));
  fmt::print("{}\n",
             trial.gaps.empty() ? "the simulator refused nothing" : single_line(trial.gaps.substr(2)));
}

std::string driver_block(const std::string& client, const std::string& workload,
                         const std::set<std::string>& files) {
  const std::optional<ShippedClient> shipped = shipped_client_of(client);
  std::string text = "driver {\n";
  if (shipped) text += fmt::format("  # This client has: {}.\n", fmt::join(shipped->workloads, ", "));
  const std::string usual = shipped ? shipped->workloads.front() : "register";
  return text + fmt::format("  workload: {:?}\n  client: {:?}\n{}}}\n", workload.empty() ? usual : workload,
                            client, list_line("files", {files.begin(), files.end()}));
}

void check_driver(const std::string& client, const std::string& workload) {
  const proto::PlainScenario scenario =
      parse_own_text("title: \"trial\"\n" + driver_block(client, workload, {}));
  try {
    read_workload_block(scenario.driver(0), {"n1"});
  } catch (const CannotSimulate& error) {
    throw InitFailure{kUsage, error.what()};
  }
  const std::vector<std::string> words = split_words(client);
  if (words.size() == 1 && words.front() == "http")
    throw InitFailure{
        kUsage,
        "--client: http needs a request for each operation, as in "
        "\"http --read 'GET http://{server}:8000/{key}' --write 'PUT http://{server}:8000/{key} {value}'\""};
  if (shipped_client_of(client) || words.empty() || guess_server(words)) return;
  throw InitFailure{kUsage, fmt::format("--client: {:?} is neither a program nor one of: {}", words.front(),
                                        shipped_client_names())};
}

/// Empty if the server has no port that a shipped client knows.
std::string client_for_ports(const std::set<std::uint16_t>& ports) {
  for (const ShippedClient& client : shipped_clients())
    if (ports.contains(client.port)) return client.name;
  return {};
}

void write_scenario_for(const std::vector<std::string>& command, const InitRequest& request,
                        const std::function<std::filesystem::path()>& scratch) {
  const auto server = guess_server(command);
  if (!server) throw InitFailure{kUsage, server.error()};
  const std::string name = request.name.empty() ? server->name : request.name;
  const std::string scenario = name.ends_with(kScenarioSuffix) ? name : name + std::string(kScenarioSuffix);
  refuse_to_overwrite(scenario);
  check_driver(request.client.empty() ? "true" : request.client, request.workload);
  fmt::print("trying: {}\n", single_line(server->command));
  std::ignore = std::fflush(stdout);
  const ServerTrial trial = run_trial(*server, request, scratch());
  print_trial(trial);

  std::string client = request.client.empty() ? client_for_ports(trial.ports) : request.client;
  const std::optional<ShippedClient> shipped = shipped_client_of(client);
  const std::uint16_t port =
      shipped && trial.ports.contains(shipped->port) ? shipped->port : *trial.ports.begin();
  std::set<std::string> client_files =
      shipped ? std::set<std::string>() : local_files_in(split_words(client));
  NewFiles files;
  if (client.empty()) {
    const std::string file = server->name + "_client.py";
    files.emplace(file, find_example(kOwnClientExample)->text);
    client_files.insert(file);
    client = fmt::format("python3 {} {}", shell_word(file), port);
    fmt::print(
        "no shipped client is for these ports: put the server's calls into {}, or give --client, "
        "such as http with a request for each operation\n",
        single_line(file));
  } else if (shipped) {
    if (request.client.empty()) check_driver(client, request.workload);
    if (shipped->port != 0 && shipped->port != port && !client.contains("--port"))
      client += fmt::format(" --port {}", port);
    if (shipped->name == "postgres" && !client.contains("--user")) client += server->client_arguments;
  }
  files.emplace(scenario, fmt::format("title: {:?}\n{}{}# Seeds differ: some are calm and busy, some have "
                                      "one long outage, some have faults "
                                      "that follow the logs,\n# and the rest have a storm of power cuts, "
                                      "kills, partitions, pauses and disk faults.\nall_faults: true\n",
                                      single_line(server->name) + " under all faults",
                                      server_block(*server, request, port),
                                      driver_block(client, request.workload, client_files)));
  write_new_files(files);
  print_next_step(scenario);
}

}  // namespace

Verb init_verb(const std::vector<std::string>& command, std::function<std::filesystem::path()> scratch) {
  const auto request = std::make_shared<InitRequest>();
  const auto act = [request, &command, scratch = std::move(scratch)] {
    try {
      if (!command.empty()) {
        write_scenario_for(command, *request, scratch);
      } else if (request->name.empty() || !request->client.empty() || !request->workload.empty() ||
                 request->host_count || !request->peer.empty()) {
        throw InitFailure{
            kUsage, "give the server's command after `--`, or only a Compose file or the name of one of: " +
                        popular_names()};
      } else if (request->name.ends_with(".yaml") || request->name.ends_with(".yml")) {
        write_compose_scenario(request->name, scratch());
      } else {
        write_popular_scenario(request->name);
      }
      return kWell;
    } catch (const InitFailure& failure) {
      return fail_with(failure.code, single_line(failure.what));
    } catch (const CannotSimulate& error) {
      return fail_with(kDamaged, single_line(error.what()));
    } catch (const std::filesystem::filesystem_error& error) {
      return fail_with(kDamaged,
                       single_line(fmt::format("{}: {}", error.path1().string(), error.code().message())));
    }
  };
  return {
      "init",
      "write a scenario for a Compose file, or for the server whose command follows `--`; never overwrites a "
      "file",
      {{.name = "name",
        .about = "of the scenario to write; without a command, a Compose file or one of: " + popular_names(),
        .place = &request->name},
       {.name = "--client",
        .about = "a shipped client, such as postgres or redis, or your own command (default: by the port)",
        .place = &request->client},
       {.name = "--workload",
        .about = "such as register, set or list-append (default: depends on the client)",
        .place = &request->workload},
       {.name = "--hosts",
        .about = "number of hosts that run the command, in which $HOST, $INDEX and $PEERS are replaced "
                 "(default 1)",
        .place = OptionalCount{&request->host_count, 1, kInitHostsMax}},
       {.name = "--peer",
        .about = "the form of each entry of $PEERS, such as '$HOST:7000' (default: the host's name)",
        .place = &request->peer}},
      act};
}

}  // namespace pawl::sim::external
