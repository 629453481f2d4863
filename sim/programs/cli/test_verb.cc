#include "sim/programs/cli/test_verb.h"

#include <fmt/format.h>

#include <algorithm>
#include <memory>
#include <utility>

#include "core/base/check.h"
#include "sim/cli/complain.h"
#include "sim/programs/cli/scenario.h"
#include "sim/programs/workloads/workload.h"

namespace pawl::sim::external {
namespace {

struct TestRequest {
  std::vector<std::string> arguments;
  std::string node_list;
  std::vector<std::string> nodes;
  bool logs_standard_error = false;
  bool logs_sends = false;
  bool logs_receipts = false;
};

Option& option_named(Verb& verb, std::string_view name) {
  const auto found = std::ranges::find(verb.options, name, &Option::name);
  PAWL_CHECK(found != verb.options.end());
  return *found;
}

/// The flags carry these values into the replay command, whose defaults differ.
void set_maelstrom_defaults(Flags& flags) {
  if (flags.workload.empty()) flags.workload = "lin-kv";
  if (flags.nemesis.empty()) flags.nemesis = "none";
  if (flags.concurrency.empty()) flags.concurrency = "1n";
  flags.node_count = flags.node_count.value_or(5);
  flags.time_limit = flags.time_limit.value_or(60);
  flags.rate = flags.rate.value_or(5);
  if (std::ranges::count(split_list(flags.nemesis), "all") > 0) return;
  if (flags.nemesis != "none") flags.nemesis_interval = flags.nemesis_interval.value_or(10);
  if (flags.latency_distribution.empty()) flags.latency_distribution = "constant";
  flags.stall_permille = flags.stall_permille.value_or(0);
}

/// Maelstrom ignores them; `run` refuses them.
void drop_flags_of_other_workloads(Flags& flags) {
  const auto kind = find_workload_kind(flags.workload, WorkloadKind::Programs::Nodes);
  if (!kind) return;
  const WorkloadKind& workload = **kind;
  const auto drop_unless = [&]<class Value>(bool applies, std::string_view name, Value& value) {
    if (applies || std::exchange(value, {}) == Value{}) return;
    warn(fmt::format("{} does not apply to the {} workload", name, flags.workload));
  };
  drop_unless(workload.has_topology(), "--topology", flags.topology);
  drop_unless(workload.has_transactions(), "--consistency-models", flags.consistency_models);
  drop_unless(workload.has_transactions(), "--max-txn-length", flags.max_txn_length);
  drop_unless(workload.key_count != 0, "--key-count", flags.key_count);
  drop_unless(workload.key_count != 0, "--max-writes-per-key", flags.max_writes_per_key);
}

/// A line of the trace is a time, a host and a text.
bool is_logged(const TestRequest& request, std::string_view line) {
  const std::size_t host = line.find(' ', line.find('.')) + 1;
  const std::string_view text = line.substr(line.find(' ', host) + 1);
  if (text.starts_with("stderr: ")) return request.logs_standard_error;
  if (text.starts_with("<- ")) return request.logs_receipts;
  const bool is_request = line.substr(host).starts_with("-- c");
  return request.logs_sends && (is_request || text.starts_with("-> "));
}

std::vector<Option> maelstrom_options(TestRequest& request) {
  return {
      {.name = "arguments", .about = "arguments for the program of --bin", .place = &request.arguments},
      {.name = "--nodes",
       .about = "comma-separated nodes; only their number counts, and they are named from n0",
       .place = &request.node_list},
      {.name = "-n,--node", .about = "one node, as for --nodes; may be repeated", .place = &request.nodes},
      {.name = "--log-stderr",
       .about = "print the nodes' standard error",
       .place = &request.logs_standard_error},
      {.name = "--log-net-send", .about = "print each message that is sent", .place = &request.logs_sends},
      {.name = "--log-net-recv",
       .about = "print each arrival of a message between nodes",
       .place = &request.logs_receipts},
  };
}

void describe_maelstrom_defaults(Verb& verb) {
  option_named(verb, "--node-count").about = "number of nodes (default 5)";
  option_named(verb, "--time-limit").about = "simulated seconds of requests and faults (default 60)";
  option_named(verb, "--rate").about =
      "approximate requests per simulated second (default 5); 0: none until the faults have ended";
  option_named(verb, "--concurrency").about = "number of clients; 1n means one per node (the default)";
  option_named(verb, "--latency").about = "mean network delay between nodes, in ms (default 0)";
  option_named(verb, "--latency-dist").about =
      "distribution of --latency: constant (the default), uniform or exponential";
  option_named(verb, "--nemesis").about =
      "comma-separated faults, such as partition, crash or all (default none)";
  option_named(verb, "--nemesis-interval").about = "mean simulated seconds between faults (default 10)";
  option_named(verb, "--stall-permille").about = "how often a thread stalls for up to 300 ms (default 0)";
  option_named(verb, "--out").about = "directory for the timelines, plots and logs (default ./store)";
  option_named(verb, "--no-evidence").about = "write no timelines, plots or logs";
}

}  // namespace

Verb test_verb(Verb run, Flags& flags, TraceFilter& filter) {
  const auto request = std::make_shared<TestRequest>();
  *std::get<bool*>(option_named(run, "--report").place) = true;
  *std::get<std::string*>(option_named(run, "--out").place) = "store";
  // As in Maelstrom, a test is one run, which is what `run` makes of a given seed.
  *std::get<OptionalCount>(option_named(run, "--seed").place).place = 1;
  option_named(run, "--runs").about =
      "number of consecutive seeds (default 1); a maximum if --seconds is given";
  option_named(run, "--runs").name = "--test-count,--runs";
  describe_maelstrom_defaults(run);
  std::erase_if(run.options, [](const Option& option) {
    return option.name == "scenarios" || option.name == "--report" || option.name.contains("-site");
  });
  for (Option& option : maelstrom_options(*request)) run.options.push_back(std::move(option));
  const auto act = [request, &flags, &filter, act_as_run = run.act] {
    if (flags.bin.empty() && flags.command.empty())
      return fail_with(kUsage, "no program to run as the nodes; add --bin FILE");
    flags.command.insert(flags.command.begin(), request->arguments.begin(), request->arguments.end());
    const std::size_t named_nodes = split_list(request->node_list).size() + request->nodes.size();
    if (!flags.node_count && named_nodes != 0) flags.node_count = named_nodes;
    set_maelstrom_defaults(flags);
    drop_flags_of_other_workloads(flags);
    if (request->logs_standard_error || request->logs_sends || request->logs_receipts)
      filter = [request](std::string_view line) { return is_logged(*request, line); };
    return act_as_run();
  };
  return {"test", "run external nodes with the command line and the defaults of `maelstrom test`",
          std::move(run.options), act};
}

}  // namespace pawl::sim::external
