#pragma once
// What `--nemesis all` stands for: a scenario from which each seed draws its own faults, rates and latencies.

#include <array>

#include "sim/choice/stream.h"

namespace pawl::sim::proto {
class Fault;
class PlainScenario;
}  // namespace pawl::sim::proto

namespace pawl::sim::external {

/// Has only faults that a node with a disk and a correct protocol survives: none damages or removes data.
proto::PlainScenario all_faults();
/// The same for real servers. It also has a span and a mix.
proto::PlainScenario all_server_faults();
/// What an application gets beside those. It has only faults.
proto::PlainScenario all_request_faults();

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
