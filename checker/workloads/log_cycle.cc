#include "checker/workloads/log_cycle.h"

#include <fmt/format.h>

#include <algorithm>
#include <unordered_map>
#include <vector>

namespace pawl::checker {
namespace {

struct FlowNode {
  std::vector<std::uint32_t> senders;  ///< of the values it polled; consumed by the search
  bool is_on_path = false;
  bool is_done = false;
};
using FlowGraph = std::unordered_map<std::uint32_t, FlowNode>;  ///< by operation

FlowGraph flow_graph(const WorkloadQuestion& question, const LogPartitions& partitions) {
  FlowGraph graph;
  for (const LogPartition& partition : partitions.all()) {
    for (const Record& record : partition.records) {
      const Operation& poller = question[record.operation];
      const SentValue& value = partition.sent[record.value];
      if (!record.is_polled || poller.outcome != Outcome::Ok || !value.was_sent()) continue;
      // Real time already orders a send that completed earlier. Own and later sends are other findings.
      const Operation& sender = question[value.first_send];
      if (&sender == &poller || precedes(sender, poller) || precedes(poller, sender)) continue;
      graph[record.operation].senders.push_back(value.first_send);
    }
  }
  return graph;
}

// Depth-first search through the senders that `root` depends on. Roots come in order of completion, so the
// only real-time edges that can still close a cycle start at the root.
std::vector<std::uint32_t> cycle_from(const WorkloadQuestion& question, FlowGraph& graph,
                                      std::uint32_t root) {
  std::vector<std::uint32_t> path = {root};
  while (!path.empty() && !precedes(question[root], question[path.back()])) {
    FlowNode& node = graph[path.back()];
    node.is_on_path = !node.senders.empty();
    if (!node.is_on_path) {
      node.is_done = true;
      path.pop_back();
      continue;
    }
    const std::uint32_t sender = node.senders.back();
    node.senders.pop_back();
    if (graph[sender].is_on_path) return {std::ranges::find(path, sender), path.end()};
    if (!graph[sender].is_done) path.push_back(sender);
  }
  return path;
}

}  // namespace

Tally find_log_cycle(const WorkloadQuestion& question, const LogPartitions& partitions) {
  FlowGraph graph = flow_graph(question, partitions);
  std::vector<std::uint32_t> roots;
  roots.reserve(graph.size());
  for (const auto& [operation, node] : graph) roots.push_back(operation);
  std::ranges::sort(roots, {}, [&](std::uint32_t operation) { return question[operation].ret; });
  Tally cycle{.word = "G1c", .weight = Weight::Wrong};
  for (const std::uint32_t root : roots) {
    cycle.operations = cycle_from(question, graph, root);
    if (cycle.operations.empty()) continue;
    cycle.count = 1;
    cycle.reason = fmt::format(
        "{} transactions form a cycle: each polled a value sent by another, or started after it completed",
        cycle.operations.size());
    break;
  }
  return cycle;
}

}  // namespace pawl::checker
