#include "sim/programs/workloads/workload.h"

#include <fmt/format.h>
#include <fmt/ranges.h>

#include <array>

#include "sim/programs/workloads/client_workload.h"

namespace pawl::sim::external {

namespace {

/// Returns the workloads that these programs have.
std::vector<const WorkloadKind*> workload_kinds(WorkloadKind::Programs programs) {
  using enum WorkloadKind::Programs;
  static constexpr auto kKinds = std::to_array<WorkloadKind>({
      {"register", "", Both, "register", make_register, 2, 1'000},
      {"cas-register", "lin-kv", Both, "cas-register --cas-fail differs", make_lin_kv, 2, 1'000},
      {"delete-register", "", Servers, "register", make_delete_register, 2},
      {"set", "g-set", Both, "set-full", make_g_set},
      {"counter", "", Servers, "counter-bounds", make_g_counter},
      {"unique-ids", "", Both, "unique-ids", make_unique_ids},
      {"queue", "", Servers, "unordered-queue", make_queue},
      {"lock", "", Servers, "", make_lock},
      {"bank", "", Servers, "bank", make_bank},
      {"list-append", "txn-list-append", Both, "list-append", make_list_append, 4},
      {"kafka", "", Servers, "kafka", make_log, 3},
      {"watch", "", Servers, "kafka", make_log, 2},
      {"broadcast", "", Nodes, "set-full", make_broadcast},
      {"echo", "", Nodes, "", make_echo},
      {"g-counter", "", Nodes, "g-counter", make_g_counter},
      {"pn-counter", "", Nodes, "pn-counter", make_pn_counter},
      // Maelstrom's workload of this name also commits offsets.
      {"kafka", "", Nodes, "kafka", make_kafka, 4},
      {"txn-rw-register", "", Nodes, "rw-register", make_rw_register, 5},
  });
  std::vector<const WorkloadKind*> kinds;
  for (const WorkloadKind& kind : kKinds)
    if (kind.programs == programs || kind.programs == Both) kinds.push_back(&kind);
  return kinds;
}

}  // namespace

std::expected<const WorkloadKind*, std::string> find_workload_kind(std::string_view name,
                                                                   WorkloadKind::Programs programs) {
  for (const WorkloadKind* kind : workload_kinds(programs))
    if (!name.empty() && (kind->name == name || kind->other_name == name)) return kind;
  return std::unexpected(
      fmt::format("{}; the workloads are: {}",
                  name.empty() ? "name a workload" : fmt::format("there is no workload '{}'", name),
                  workload_names(programs)));
}

std::string workload_names(WorkloadKind::Programs programs) {
  std::vector<std::string_view> names;
  for (const WorkloadKind* kind : workload_kinds(programs))
    names.push_back(programs == WorkloadKind::Programs::Nodes && !kind->other_name.empty() ? kind->other_name
                                                                                           : kind->name);
  return fmt::format("{}", fmt::join(names, ", "));
}

}  // namespace pawl::sim::external
