#include "sim/programs/workloads/workload.h"

#include <algorithm>
#include <array>

#include "sim/programs/workloads/client_workload.h"

namespace pawl::sim::external {

std::span<const WorkloadKind> workload_kinds() {
  static constexpr std::array<WorkloadKind, 10> kKinds{{
      {"broadcast", "set-full", make_broadcast},
      {"echo", "", make_echo},
      {"g-counter", "g-counter", make_g_counter},
      {"g-set", "set-full", make_g_set},
      {"kafka", "kafka", make_kafka, 4},
      {"lin-kv", "cas-register --cas-fail differs", make_lin_kv, 2, 1'000},
      {"pn-counter", "pn-counter", make_pn_counter},
      {"txn-list-append", "list-append", make_list_append, 5},
      {"txn-rw-register", "rw-register", make_rw_register, 5},
      {"unique-ids", "unique-ids", make_unique_ids},
  }};
  return kKinds;
}

std::span<const WorkloadKind> server_workload_kinds() {
  static constexpr std::array<WorkloadKind, 12> kKinds{{
      {"register", "register", make_register, 2},
      {"cas-register", "cas-register --cas-fail differs", make_lin_kv, 2},
      {"delete-register", "register", make_delete_register, 2},
      {"set", "set-full", make_g_set},
      {"counter", "counter-bounds", make_g_counter},
      {"unique-ids", "unique-ids", make_unique_ids},
      {"queue", "unordered-queue", make_queue},
      {"lock", "", make_lock},
      {"bank", "bank", make_bank},
      {"list-append", "list-append", make_list_append, 4},
      {"kafka", "kafka", make_log, 3},
      {"watch", "kafka", make_log, 2},
  }};
  return kKinds;
}

const WorkloadKind* find_workload_kind(std::string_view name) {
  const auto kinds = workload_kinds();
  const auto found = std::ranges::find(kinds, name, &WorkloadKind::name);
  return found == kinds.end() ? nullptr : &*found;
}

}  // namespace pawl::sim::external
