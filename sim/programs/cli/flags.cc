#include "sim/programs/cli/flags.h"

#include <fmt/format.h>
#include <fmt/ranges.h>

#include <algorithm>
#include <array>
#include <cmath>
#include <functional>
#include <sstream>
#include <utility>

#include "core/base/overloaded.h"
#include "sim/base/strings.h"
#include "sim/programs/cli/consistency_models.h"
#include "sim/programs/cli/scenario.h"
#include "sim/programs/cli/shared_fields.h"
#include "sim/programs/cli/workload_reader.h"
#include "sim/programs/clients/shipped_clients.h"
#include "sim/programs/faults/fault_mix.h"
#include "sim/programs/plan/cluster.h"
#include "sim/programs/plan/run_style.h"
#include "sim/run/site_faults.h"
#include "sim/scenario.pb.h"
#include "sim/scenario/validate.h"

namespace pawl::sim::external {
namespace {

constexpr double kDefaultTimeLimit = 10;
constexpr double kDefaultRate = 20;
constexpr double kLeastDelayUs = 50;
constexpr std::uint32_t kClientsPerNode = 2;

/// Names for --nemesis beside those of the faults.
constexpr std::array<std::string_view, 8> kOtherNemeses{"none", "all",       "kill",  "corrupt",
                                                        "loss", "duplicate", "delay", "hold"};

void set_range(proto::Range& range, double min, double max) {
  range.set_min(std::llround(min));
  range.set_max(std::llround(max));
}

void set_knob(proto::PlainScenario& scenario, const PlainKnob& which, std::int64_t min, std::int64_t max) {
  auto& knobs = *scenario.mutable_knob();
  const auto found = std::find_if(knobs.begin(), knobs.end(),
                                  [&](const proto::Knob& knob) { return knob.name() == which.name; });
  proto::Knob& knob = found != knobs.end() ? *found : *knobs.Add();
  knob.set_name(which.name);
  knob.set_min(min);
  knob.set_max(max);
}

std::optional<proto::Fault::Kind> fault_named(std::string_view name) {
  if (name == "kill") return proto::Fault::KILL_PROCESS;
  if (name == "corrupt") return proto::Fault::CRASH;
  for (int kind = 0; kind < kFaultKindCount; ++kind)
    if (name_of(static_cast<FaultKind>(kind)) == name) return static_cast<proto::Fault::Kind>(kind);
  return std::nullopt;
}

std::string nemesis_complaint(const std::string& list) {
  std::vector<std::string_view> known(kOtherNemeses.begin(), kOtherNemeses.end());
  for (int kind = 0; kind < kFaultKindCount; ++kind) known.push_back(name_of(static_cast<FaultKind>(kind)));
  for (const std::string& name : split_list(list))
    if (std::ranges::count(known, name) == 0)
      return fmt::format("there is no fault '{}'; the faults are: {}", name, fmt::join(known, ", "));
  return {};
}

/// A number, or a number per node such as 2n.
std::optional<std::uint32_t> client_count(std::string_view text, std::uint32_t nodes) {
  const bool is_per_node = text.ends_with('n');
  if (is_per_node) text.remove_suffix(1);
  const auto count = parse_integer<std::uint16_t>(text);
  if (!count || *count == 0) return std::nullopt;
  return *count * (is_per_node ? nodes : 1);
}

std::optional<std::int64_t> availability_ppm(const std::string& text) {
  double share = 1;
  std::istringstream in(text);
  if (text != "total" && (!(in >> share) || !in.eof() || share < 0 || share > 1)) return std::nullopt;
  return std::llround(share * 1e6);
}

/// The scenario is not read yet, so a workload of either kind of program passes.
std::string workload_complaint(const std::string& name) {
  if (find_workload_kind(name, WorkloadKind::Programs::Servers)) return {};
  const auto kind = find_workload_kind(name, WorkloadKind::Programs::Nodes);
  return kind ? "" : kind.error();
}

bool wants_all_faults(const Flags& flags) { return std::ranges::count(split_list(flags.nemesis), "all") > 0; }

/// Other flags override what this sets.
void set_all_faults(const proto::PlainScenario& all, proto::PlainScenario& scenario) {
  if (scenario.nodes().empty()) *scenario.mutable_nodes() = all.nodes();
  scenario.mutable_network()->MergeFrom(all.network());
  scenario.mutable_disk()->MergeFrom(all.disk());
  *scenario.mutable_fault() = all.fault();
  scenario.set_faults_min(all.faults_min());
}

void set_latency(const Flags& flags, proto::PlainScenario& scenario) {
  if (!flags.latency && flags.latency_distribution.empty()) return;
  proto::Network& network = *scenario.mutable_network();
  const std::string& distribution = flags.latency_distribution;
  // The ends of the range, in means.
  std::pair ends{0.5, 2.0};
  if (distribution == "constant") ends = {1, 1};
  if (distribution == "uniform") ends = {0, 2};
  if (distribution == "exponential") ends = {0, 10};
  const double mean_us = flags.latency.value_or(0) * 1e3;
  network.clear_delay_us();
  set_range(*network.add_delay_us(), std::max(kLeastDelayUs, mean_us * ends.first),
            std::max(kLeastDelayUs, mean_us * ends.second));
  network.clear_delay_distribution();
  if (distribution.empty()) return;
  network.set_delay_distribution(distribution == "exponential" ? proto::Network::EXPONENTIAL
                                                               : proto::Network::UNIFORM);
}

/// --rate and --concurrency replace the scenario's clients.
void set_clients(const Flags& flags, proto::PlainScenario& scenario) {
  if (!scenario.clients().empty() && !flags.rate && flags.concurrency.empty()) return;
  const std::uint32_t nodes = largest_of(scenario.nodes(), kDefaultNodeCount);
  const std::uint32_t count = client_count(flags.concurrency, nodes).value_or(kClientsPerNode * nodes);
  scenario.clear_clients();
  proto::PlainClients& clients = *scenario.add_clients();
  clients.set_script(std::string(kScriptName));
  clients.add_count(count);
  if (flags.rate == 0.0) return clients.set_runs_percent(0);
  set_range(*clients.add_think_us(), 0, 2e6 * count / flags.rate.value_or(kDefaultRate));
  if (flags.rate || !wants_all_faults(flags)) return;
  for (const double factor : {0.25, 3.0})
    set_range(*clients.add_think_us(), 0, 2e6 * count / (kDefaultRate * factor));
}

void set_fault_times(proto::Fault& fault, double interval_ms) {
  fault.clear_every_ms();
  fault.clear_lasts_ms();
  set_range(*fault.add_every_ms(), std::max(1.0, interval_ms / 2), interval_ms * 1.5);
  // Quick restarts find more, because the others still remember the old life.
  set_range(*fault.add_lasts_ms(), is_crash(fault) ? interval_ms / 100 : interval_ms / 2,
            is_crash(fault) ? interval_ms / 2 : interval_ms * 1.5);
}

void set_faults(const Flags& flags, proto::PlainScenario& scenario) {
  if (flags.nemesis.empty() && !flags.nemesis_interval) return;
  if (!flags.nemesis.empty() && !wants_all_faults(flags)) scenario.clear_fault();
  // Those of `all` keep their own times.
  const int first_to_time = flags.nemesis_interval ? 0 : scenario.fault_size();
  for (const std::string& name : split_list(flags.nemesis)) {
    proto::Network& network = *scenario.mutable_network();
    if (name == "loss") network.add_loss_permille(50);
    if (name == "duplicate") network.add_duplicate_permille(50);
    if (name == "delay") network.add_straggle_permille(50);
    if (name == "corrupt") scenario.mutable_disk()->add_damage_permille(500);
    const auto kind = fault_named(name);
    const auto is_same = [&](const proto::Fault& fault) {
      return fault.kind() == kind && fault.runs_percent() == 100;
    };
    if (!kind || std::any_of(scenario.fault().begin(), scenario.fault().end(), is_same)) continue;
    proto::Fault& fault = *scenario.add_fault();
    fault.set_kind(*kind);
    if (kind == proto::Fault::CLOCK_JUMP) set_range(*fault.add_jump_ms(), -10'000, 10'000);
  }
  const double length_ms = largest_of(scenario.span().faults_ms(), 15'000);
  const double interval_ms =
      flags.nemesis_interval ? *flags.nemesis_interval * 1e3 : std::min(2'000.0, length_ms / 4);
  for (int i = first_to_time; i < scenario.fault_size(); ++i)
    set_fault_times(*scenario.mutable_fault(i), interval_ms);
  // The user has asked for faults so rare that a run may have none.
  if (interval_ms * 1.5 >= length_ms) scenario.set_faults_min(0);
}

/// The scenario's own fields stay. If it sets the length of its runs, the outages must fit into that.
void set_mix(proto::Mix mix, proto::PlainScenario& scenario) {
  // A single command has no service, and only a workload can make use of a run without faults.
  if (scenario.server().empty() && scenario.compose().empty()) return;
  if (std::none_of(scenario.driver().begin(), scenario.driver().end(),
                   std::mem_fn(&proto::Driver::has_workload)))
    mix.clear_calm_percent();
  // Without a peer, a server has no protocol for the rules to test, and its disk deserves the time. Several
  // services at least call each other.
  const auto has_peers = [](const proto::Server& server) { return server.hosts_size() > 1; };
  const bool is_alone = scenario.server_size() == 1 && scenario.compose().empty();
  if (std::none_of(scenario.server().begin(), scenario.server().end(), has_peers))
    mix.set_rule_percent(mix.rule_percent() / (is_alone ? 5 : 2));
  if (!scenario.span().faults_ms().empty()) mix.set_pace_wait_ms(0);
  if (!scenario.span().faults_ms().empty() && scenario.mix().outage_ms().empty()) {
    const std::int64_t room_ms = largest_of(scenario.span().faults_ms(), 0) -
                                 (kTimeBeforeOutage + kTimeAfterOutage).ns / milliseconds(1).ns;
    for (const Range& range : kUsualOutages) {
      if (range.min > room_ms) continue;
      proto::Range& fitting = *mix.add_outage_ms();
      fitting.set_min(range.min);
      fitting.set_max(std::min(range.max, room_ms));
    }
    if (mix.outage_ms().empty()) mix.clear_outage_percent();
  }
  mix.set_calm_percent(std::min(mix.calm_percent(), 100 - scenario.mix().outage_percent()));
  mix.set_outage_percent(std::min(mix.outage_percent(), 100 - scenario.mix().calm_percent()));
  mix.MergeFrom(scenario.mix());
  *scenario.mutable_mix() = std::move(mix);
}

/// Whether the scenario has programs of the user's own that send requests. A database with a shipped client
/// has none, and keeps all its time for the other faults.
bool has_application(const proto::PlainScenario& scenario) {
  bool has_sender = scenario.server_size() > 1 || !scenario.compose().empty();
  for (const proto::Action& action : scenario.action()) has_sender |= action.host().empty();
  for (const proto::Driver& driver : scenario.driver()) {
    if (const auto client = shipped_client_of(driver.client()); client && client->name != "http")
      return false;
    has_sender |= driver.has_command();
  }
  return has_sender && (!scenario.server().empty() || !scenario.compose().empty());
}

/// Faults that name their hosts or follow a log stay as they are.
void set_server_faults(const Flags& flags, proto::PlainScenario& scenario) {
  // A fault that waits for the service may not get its turn.
  if (scenario.mix().paced_percent() > 0 && !scenario.has_faults_min()) scenario.set_faults_min(0);
  if (flags.nemesis.empty() && !flags.nemesis_interval) return;
  std::vector<proto::Fault> named;
  for (const proto::Fault& fault : std::exchange(*scenario.mutable_fault(), {}))
    fault.hosts().empty() && fault.at_log().empty() ? void(*scenario.add_fault() = fault)
                                                    : named.push_back(fault);
  if (wants_all_faults(flags)) {
    const proto::PlainScenario all =
        all_faults(has_application(scenario) ? ProgramKind::Application : ProgramKind::Servers);
    set_all_faults(all, scenario);
    set_mix(all.mix(), scenario);
    proto::Span& span = *scenario.mutable_span();
    // An action must lie within the shortest run.
    const auto is_drawn = [](const proto::Action& action) {
      return action.at_random() || action.has_every_ms();
    };
    if (span.faults_ms().empty() && std::all_of(scenario.action().begin(), scenario.action().end(), is_drawn))
      *span.mutable_faults_ms() = all.span().faults_ms();
    if (span.burst_ms().empty()) *span.mutable_burst_ms() = all.span().burst_ms();
    if (span.quiet_ms().empty()) *span.mutable_quiet_ms() = all.span().quiet_ms();
  } else if (!flags.nemesis.empty() && scenario.has_mix()) {
    scenario.mutable_mix()->clear_outage_percent();
    scenario.mutable_mix()->clear_rule_percent();
  }
  set_faults(flags, scenario);
  if (flags.nemesis != "none")
    for (const proto::Fault& fault : named) *scenario.add_fault() = fault;
}

void apply_hold_flags(const Flags& flags, proto::PlainScenario& scenario) {
  const std::vector<std::string> faults = split_list(flags.nemesis);
  if (!flags.hold_in.empty()) scenario.mutable_holds()->clear_only_in();
  for (const std::string& pattern : split_list(flags.hold_in)) scenario.mutable_holds()->add_only_in(pattern);
  if (std::ranges::count(faults, "hold") > 0) scenario.mutable_holds()->set_runs_percent(100);
  if (flags.nemesis == "none" && flags.hold_in.empty()) scenario.mutable_holds()->set_runs_percent(0);
  if (flags.holds_percent)
    scenario.mutable_holds()->set_runs_percent(static_cast<std::uint32_t>(*flags.holds_percent));
}

/// For real servers, these flags change the driver block that has a workload.
void set_workload_block(const Flags& flags, proto::PlainScenario& scenario) {
  if (flags.workload.empty() && flags.consistency_models.empty() && flags.concurrency.empty() && !flags.rate)
    return;
  const auto driver =
      std::ranges::find_if(*scenario.mutable_driver(), std::mem_fn(&proto::Driver::has_client));
  if (driver == scenario.mutable_driver()->end() || scenario.server().empty())
    throw CannotSimulate(
        "--workload, --level, --concurrency and --rate need a server block, and a driver with a client");
  require_input(flags.rate != 0.0, "--rate must be above 0 for real servers");
  if (!flags.workload.empty()) driver->set_workload(flags.workload);
  if (!flags.consistency_models.empty())
    driver->set_level(strongest_level(split_list(flags.consistency_models))->name);
  const int servers = driver->servers().empty() ? scenario.server(0).hosts_size() : driver->servers_size();
  if (const auto count = client_count(flags.concurrency, static_cast<std::uint32_t>(servers)))
    driver->set_count(*count);
  const double clients = driver->has_count()
                             ? driver->count()
                             : static_cast<double>(kUsualClientCount) + driver->replicas_size();
  if (flags.rate)
    driver->set_interval_ms(static_cast<std::uint32_t>(std::clamp(1e3 * clients / *flags.rate, 1.0, 60e3)));
}

/// The schema's `timeout_ms` does not suit real programs.
void apply_shared_flags(const Flags& flags, std::uint32_t timeout_ms, proto::PlainScenario& scenario) {
  apply_hold_flags(flags, scenario);
  if (flags.cpus) scenario.set_cpus(static_cast<std::uint32_t>(*flags.cpus));
  if (!flags.file_system.empty()) scenario.set_file_system(flags.file_system);
  if (!flags.at_site.empty()) scenario.add_at_site(flags.at_site);
  if (flags.time_limit) {
    scenario.mutable_span()->clear_faults_ms();
    scenario.mutable_span()->add_faults_ms(static_cast<std::uint32_t>(*flags.time_limit * 1e3));
  }
  for (const auto& [knob, value] : {std::pair{kKeyCountKnob, flags.key_count},
                                    {kTransactionLengthKnob, flags.max_txn_length},
                                    {kWritesPerKeyKnob, flags.max_writes_per_key},
                                    {kStallKnob, flags.stall_permille}})
    if (value) set_knob(scenario, knob, static_cast<std::int64_t>(*value), static_cast<std::int64_t>(*value));
  if (const auto ppm = availability_ppm(flags.availability))
    set_knob(scenario, kAvailabilityKnob, *ppm, *ppm);
  if (!scenario.has_timeout_ms()) scenario.set_timeout_ms(timeout_ms);
  if (!scenario.span().has_minority_away_percent()) scenario.mutable_span()->set_minority_away_percent(0);
}

}  // namespace

std::vector<Option> options_of(Flags& flags) {
  return {
      {.name = "-w,--workload",
       .about = fmt::format("run the program that follows `--` as each node, under one of these workloads: "
                            "{}; for real servers, replace the driver's workload",
                            workload_names(WorkloadKind::Programs::Nodes)),
       .place = &flags.workload,
       .complaint = workload_complaint},
      {.name = "--bin",
       .about = "the node's program, as an alternative to `-- COMMAND`",
       .place = &flags.bin},
      {.name = "--cpus",
       .about = "number of CPUs that an external program sees; one thread runs at a time (default 4; 2 for "
                "servers)",
       .place = OptionalCount{&flags.cpus, 1, kCpusMax}},
      {.name = "--file-system",
       .about = "what a power cut may do to an external program's files: posix (the default of nodes) or the "
                "kinder ext4",
       .place = &flags.file_system,
       .complaint = file_system_complaint},
      {.name = "--keep",
       .about = "save the logs and directories of each run of real programs below this directory",
       .place = &flags.keep},
      {.name = "--at-site",
       .about =
           "comma-separated faults at sites of real programs, each as FAULT@SITE or FAULT@SITE.VISIT; none: "
           "only watch the sites",
       .place = &flags.at_site,
       .complaint =
           [](const std::string& list) {
             const auto faults = parse_site_faults(list);
             return faults ? "" : faults.error();
           }},
      {.name = "--recorded-images",
       .about = "comma-separated NAME=DIGEST of the images with which a failure was found; a replay warns if "
                "one has "
                "changed, and takes one by its digest if its name is unknown",
       .place = &flags.recorded_images},
      {.name = "--holds",
       .about =
           "percentage of the seeds in which threads of real programs are held between two instructions, to "
           "find races (default 50, or 100 with --hold-in); 0 turns that off, as --nemesis none does",
       .place = OptionalCount{&flags.holds_percent, 0, 100}},
      {.name = "--hold-in",
       .about = "hold threads only in the functions and libraries whose names contain one of these "
                "comma-separated patterns; `*` stands for any text",
       .place = &flags.hold_in},
      {.name = "--coverage",
       .about = "report the functions of real programs that never ran, by package or source directory",
       .place = &flags.wants_coverage},
      {.name = "--node-count",
       .about = "number of external nodes (default 3)",
       .place = OptionalCount{&flags.node_count, 1, 30}},
      {.name = "--time-limit",
       .about = "simulated seconds of requests and faults (default 10 for nodes)",
       .place = OptionalAmount{&flags.time_limit, 0.1, 3'600}},
      {.name = "--rate",
       .about = "approximate requests per simulated second of a workload (default 20 for nodes); for nodes, "
                "0 makes none until the faults have ended",
       .place = OptionalAmount{&flags.rate, 0, 100'000}},
      {.name = "--concurrency",
       .about = "number of clients of a workload; 2n means two per node or server (default 2n for nodes, and "
                "3 for servers)",
       .place = &flags.concurrency,
       .complaint =
           [](const std::string& text) {
             return client_count(text, 1) ? "" : fmt::format("'{}' is not a count such as 4 or 2n", text);
           }},
      {.name = "--latency",
       .about = "mean network delay, in ms (default: varies by seed)",
       .place = OptionalAmount{&flags.latency, 0, 10'000}},
      {.name = "--latency-dist",
       .about = "distribution of --latency: constant, uniform or exponential; the clients of nodes then have "
                "no latency",
       .place = &flags.latency_distribution,
       .complaint =
           [](const std::string& name) {
             const bool is_known = name == "constant" || name == "uniform" || name == "exponential";
             return is_known ? "" : fmt::format("'{}' is not constant, uniform or exponential", name);
           }},
      {.name = "--nemesis",
       .about = "comma-separated faults for real programs, such as partition (the default of nodes), kill "
                "(of the process), crash (a power cut), crash-all, corrupt, pause, stop-process, cut-link, "
                "loss, duplicate or none; "
                "`all` draws another mix for each seed",
       .place = &flags.nemesis,
       .complaint = nemesis_complaint},
      {.name = "--nemesis-interval",
       .about = "mean simulated seconds between the faults of external programs (default 2)",
       .place = OptionalAmount{&flags.nemesis_interval, 0.01, 3'600}},
      {.name = "--topology",
       .about =
           "neighbours in the broadcast workload: grid (the default), line, total, tree2, tree3 or tree4",
       .place = &flags.topology,
       .complaint = topology_complaint},
      {.name = "--consistency-models,--level",
       .about = "isolation level that the transaction workloads require (default strict-serializable for "
                "nodes, and serializable for servers)",
       .place = &flags.consistency_models,
       .complaint =
           [](const std::string& list) {
             const auto level = strongest_level(split_list(list));
             return level ? "" : level.error();
           }},
      {.name = "--availability",
       .about = "share of a workload's calls that must succeed: 0 (the default) to 1, or total",
       .place = &flags.availability,
       .complaint =
           [](const std::string& text) {
             return availability_ppm(text)
                        ? ""
                        : fmt::format("'{}' is neither a number from 0 to 1 nor total", text);
           }},
      {.name = "--allow-silent-nodes",
       .about = "pass a run in which some nodes or servers never answer after the faults",
       .place = &flags.allows_silent_nodes},
      {.name = "--stall-permille",
       .about = "how often a thread stalls for up to 300 ms (default for nodes: 0 to 10, by seed)",
       .place = OptionalCount{&flags.stall_permille, 0, 1'000}},
      {.name = "--key-count",
       .about = "keys in use at once in the register, kafka and transaction workloads",
       .place = OptionalCount{&flags.key_count, 1, 1'000}},
      {.name = "--max-txn-length",
       .about = "most operations in a transaction (default 4)",
       .place = OptionalCount{&flags.max_txn_length, 1, 1'000}},
      {.name = "--max-writes-per-key",
       .about = "writes after which a workload replaces a key (default 16)",
       .place = OptionalCount{&flags.max_writes_per_key, 1, 1'000'000}},
  };
}

std::string shell_words_of(const Flags& flags) {
  Flags copy = flags;
  std::vector<std::string> words;
  for (const Option& option : options_of(copy)) {
    const std::string value =
        std::visit(Overloaded{[](std::string* text) { return *text; },
                              []<class Number>(const Bounded<Number, std::optional<Number>>& number) {
                                return *number.place ? fmt::format("{}", **number.place) : "";
                              },
                              [](const auto&) { return std::string(); }},
                   option.place);
    const std::string name = option.name.substr(option.name.find("--"));
    if (bool* const* is_given = std::get_if<bool*>(&option.place); is_given != nullptr && **is_given)
      words.push_back(name);
    if (!value.empty()) words.push_back(name.substr(0, name.find(',')) + ' ' + shell_word(value));
  }
  if (!flags.command.empty()) words.emplace_back("--");
  for (const std::string& word : flags.command) words.push_back(shell_word(word));
  return fmt::format("{}", fmt::join(words, " "));
}

proto::PlainScenario default_scenario(const Flags& flags) {
  proto::PlainScenario scenario;
  scenario.set_title(fmt::format("the {} workload on external nodes", flags.workload));
  if (!wants_all_faults(flags)) {
    set_range(*scenario.mutable_network()->add_delay_us(), 200, 2'000);
    set_range(*scenario.mutable_network()->add_delay_us(), 500, 30'000);
  }
  scenario.mutable_span()->add_warmup_ms(0);
  scenario.mutable_span()->add_faults_ms(
      static_cast<std::uint32_t>(flags.time_limit.value_or(kDefaultTimeLimit) * 1e3));
  Flags partitions;
  partitions.nemesis = "partition";
  if (flags.node_count != 1U) set_faults(partitions, scenario);
  return scenario;
}

void apply_server_flags(Flags flags, proto::PlainScenario& scenario) {
  if (!flags.command.empty() || !flags.bin.empty() || flags.node_count || !flags.topology.empty())
    throw CannotSimulate("a command, --bin, --node-count and --topology do not apply to real servers");
  set_workload_block(flags, scenario);
  google::protobuf::RepeatedPtrField<proto::Fault> own;
  apply_shared_flags(flags, 6'000, scenario);
  if (scenario.all_faults() && flags.nemesis.empty()) {
    own.Swap(scenario.mutable_fault());
    flags.nemesis = "all";
  }
  set_server_faults(flags, scenario);
  scenario.mutable_fault()->MergeFrom(own);
  scenario.clear_all_faults();
  set_latency(flags, scenario);
  if (!flags.recorded_images.empty()) scenario.set_recorded_images(flags.recorded_images);
  if (flags.allows_silent_nodes) scenario.add_may_stay_passive(std::string(kEveryMember));
}

void apply_node_flags(const Flags& flags, proto::PlainScenario& scenario) {
  apply_shared_flags(flags, 3'000, scenario);
  if (!flags.command.empty() || !flags.bin.empty()) scenario.clear_command();
  if (!flags.bin.empty()) scenario.add_command(flags.bin.contains('/') ? flags.bin : "./" + flags.bin);
  for (const std::string& word : flags.command) scenario.add_command(word);
  if (!flags.workload.empty()) scenario.set_workload(flags.workload);
  if (!flags.topology.empty()) scenario.set_topology(flags.topology);
  if (!flags.consistency_models.empty()) scenario.set_consistency_models(flags.consistency_models);
  if (wants_all_faults(flags)) set_all_faults(all_faults(ProgramKind::Nodes), scenario);
  if (flags.node_count) {
    scenario.clear_nodes();
    scenario.add_nodes(static_cast<std::uint32_t>(*flags.node_count));
  }
  set_latency(flags, scenario);
  // As in Maelstrom, the messages of clients do not suffer a latency that has a distribution.
  if (!flags.latency_distribution.empty())
    set_range(*scenario.mutable_network()->mutable_client_delay_us(), kLeastDelayUs, kLeastDelayUs);
  if (flags.allows_silent_nodes) set_knob(scenario, kSilentNodesKnob, 1, 1);
  set_clients(flags, scenario);
  set_faults(flags, scenario);
  if (std::ranges::none_of(scenario.knob(),
                           [](const proto::Knob& knob) { return knob.name() == kStallKnob.name; }))
    set_knob(scenario, kStallKnob, 0, 10);
}

}  // namespace pawl::sim::external
