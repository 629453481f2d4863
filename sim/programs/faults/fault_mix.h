#pragma once
// What `--nemesis all` stands for: a scenario from which each seed draws its own faults, rates and latencies.

#include <array>
#include <cstdint>

#include "sim/choice/stream.h"

namespace pawl::sim::proto {
class Fault;
class PlainScenario;
}  // namespace pawl::sim::proto

namespace pawl::sim::external {

enum class ProgramKind : std::uint8_t {
  Nodes,
  Servers,
  /// These are servers beside which programs of the user's own send requests.
  Application,
};

/// All kinds of program get the same faults by timers and at sites of the disk, and none of those damages
/// data that was synced. Each kind has its own pace, and faults for its own messages or requests.
proto::PlainScenario all_faults(ProgramKind programs);

/// In ms. Failure detectors mostly wait for 10 to 30 s, and a failover takes some more.
inline constexpr std::array<Range, 6> kUsualOutages{{{5'000, 20'000},
                                                     {35'000, 50'000},
                                                     {35'000, 50'000},
                                                     {35'000, 50'000},
                                                     {35'000, 50'000},
                                                     {50'000, 120'000}}};

/// Whether the fault ends with a restart.
bool is_crash(const proto::Fault& fault);

}  // namespace pawl::sim::external
