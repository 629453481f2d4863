#pragma once
// What a fault does, in words for the trace and the timeline. `names` is as in Vocabulary::hosts.

#include <span>
#include <string>
#include <string_view>

#include "sim/trace/story.h"
#include "sim/world/links.h"
#include "sim/world/traps.h"

namespace pawl::sim {

/// Such as "n0 | n1 n2" or "n1 cannot reach n0, just after n1 sends vote". Empty if the fault neither cuts
/// links nor was aimed at a message.
std::string fault_text(std::span<const Story::Link> cuts, const Traps::Catch& caught,
                       std::span<const std::string_view> names);
/// Such as "vote from n1 to n2".
std::string hold_text(const Links::Hold& hold, std::span<const std::string_view> names);

}  // namespace pawl::sim
