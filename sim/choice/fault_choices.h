#pragma once
// How the faults that strike real programs by time stand in a list of choices. A seed has each of them, and a
// sparse list only those that it names:
//
//   fault.crash.1 fault.strikes 2 1   the third turn of the scenario's first CRASH is taken

#include <string_view>

namespace pawl::sim {

inline constexpr std::string_view kFaultStreamPrefix = "fault.";
inline constexpr const char* kFaultStrikesLabel = "fault.strikes";

}  // namespace pawl::sim
