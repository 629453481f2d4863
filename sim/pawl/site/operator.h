#pragma once
// Who starts the processes of a site. He mistypes and forgets, though never twice running, and now and then
// he gives a spare machine a number that is taken. Machine n is node n; the last one is the spare.

#include <cstdint>
#include <optional>
#include <string_view>

#include "core/base/choices.h"
#include "core/identity/command_line.h"
#include "sim/pawl/site/folder.h"
#include "sim/scenario/plain_plan.h"

namespace pawl::sim {

Address address_of(HostId host);
/// kNoHost: there is no such machine.
HostId host_at(const Address& address, const PlainPlan& plan);
inline bool is_spare(const PlainPlan& plan, HostId host) { return host.value == plan.hosts; }

struct Start {
  /// None: the machine stands idle.
  std::optional<identity::CommandLine> line{};
  /// What is wrong with it; empty: nothing.
  std::string_view mistake{};
  /// After so long he looks, and ends a process that is no member and should not be as it is; none: he never
  /// does.
  std::optional<Duration> patience{};
};

/// For the `life`th start of the machine, which has this folder.
Start draw_start(const PlainPlan& plan, HostId host, std::uint64_t life, const SiteFolder& folder,
                 Choices& choices);

/// How long after a start the operator runs `pawl init` there; none: not at all. Machine 1 always gets it.
std::optional<Duration> draw_init_delay(HostId host, Choices& choices);

}  // namespace pawl::sim
