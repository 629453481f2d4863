#pragma once
// Closed-loop workloads that run unchanged against each system.

#include <cstdint>
#include <string>

#include "bench/load/latency.h"
#include "bench/store_load/client.h"

namespace pawl::bench {

struct Workload {
  std::string name;
  /// A slash would end the partition key, and so put all keys in one group.
  std::string prefix = "key-";
  std::size_t keys = 10000;
  /// For `watch`, the number of watchers.
  std::size_t clients = 64;
  std::size_t value_bytes = 256;
  /// Records in each `append`, whose stream is `prefix`.
  std::size_t batch = 100;
  /// Above 1, the accounts of each transfer lie in two of this many groups.
  std::uint64_t across_groups = 1;
  double seconds = 2;
};

struct Measurement {
  Latency latency;
  Duration elapsed;
  std::uint64_t conflicts = 0;
  /// Operations that the least successful client completed while all clients were running.
  std::uint64_t fewest = 0;
};

Measurement run_workload(StoreClient& client, const Workload& workload);

}  // namespace pawl::bench
