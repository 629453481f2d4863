#include "sim/programs/roles/write_burst.h"

#include <fmt/format.h>

#include <algorithm>

#include "sim/programs/clients/client_protocol.h"

namespace pawl::sim::external {
namespace {

constexpr std::uint32_t kBurstWrites = 100;
constexpr std::uint64_t kBurstWriteSize = 20;

}  // namespace

void WriteBurst::direct() {
  const std::optional<FaultLoad::Burst>& burst = run_.faults.load().burst();
  if (!burst) return;
  const DriverWorkload& workload = run_.cluster.workload.value();
  const SimTime end = burst->at + workload.timeout;
  if (run_.now() >= end || run_.phase() != Phase::Driving) {
    for (const Host::Slot slot : std::exchange(copies_, {})) host_.machine().remove(slot);
    return;
  }
  host_.wake_at(end);
  // A workload that may have no bulk data may have no registers either.
  if (std::exchange(has_started_, true) || std::ranges::max(workload.bulk_mib) == 0) return;
  const auto writers = std::span(workload.servers).first(workload.servers.size() - workload.replica_count);
  const std::string& struck = run_.cluster.hosts[burst->host].name;
  if (std::ranges::count(writers, struck) > 0) start(struck);
}

void WriteBurst::start(const std::string& server) {
  const std::uint32_t hosts = run_.cluster.workload.value().driver_count;
  const std::uint32_t count = (kBurstWrites + hosts - 1) / hosts;
  host_.note(fmt::format("sends {} a burst of {} writes", server, count));
  for (std::uint32_t i = 0; i < count; ++i) {
    const Host::Slot slot = copies_.emplace_back(host_.start_exec(run_.hosts[index_].command).slot);
    host_.machine().command(slot)->disturb().write_input(
        bulk_write_line(std::uint64_t{index_} * count + i, server, kBurstWriteSize) + '\n');
  }
}

void WriteBurst::remove(Host::Slot slot) {
  std::erase(copies_, slot);
  host_.machine().remove(slot);
}

}  // namespace pawl::sim::external
