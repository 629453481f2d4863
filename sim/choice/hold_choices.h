#pragma once
// How the holds of real programs' threads stand in a list of choices. Each names its instruction, so a sparse
// list needs nothing else to make them again:
//
//   node.1 hold.server+0x1a2b 2 22000            the 2nd visit is held for 22,000 us
//   node.1 hold_after.server+0x1a2b 1523 22000   so is the first visit from 1,523 ms on
//   knobs hold_only.server+0x1a2b 0 4000         in a partial list: holds are drawn only at such places,
//                                                with this mean length

#include <string_view>

namespace pawl::sim {

/// In a story, and among the counts of faults.
inline constexpr const char* kHoldFaultName = "hold";

inline constexpr std::string_view kCountedHoldLabel = "hold.";
inline constexpr std::string_view kTimedHoldLabel = "hold_after.";
inline constexpr std::string_view kHoldPlaceLabel = "hold_only.";
inline constexpr const char* kHoldPlaceStream = "knobs";

/// Such as "server+0x1a2b". Empty if the label is not that of a hold.
inline std::string_view place_of_hold(std::string_view label) {
  return label.starts_with(kCountedHoldLabel) || label.starts_with(kTimedHoldLabel)
             ? label.substr(label.find('.') + 1)
             : std::string_view();
}

}  // namespace pawl::sim
