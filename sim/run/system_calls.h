#pragma once
// How a system that runs real programs helps to explain why two of its runs differ. They are repeated up to
// the first differing event, with a trace in which it lists its system calls.

#include <string_view>

#include "sim/run/run.h"

namespace pawl::sim {

/// Such a system reports this figure.
inline constexpr std::string_view kSystemCallsFigure = "system calls";
/// The text of each listed call starts with this.
inline constexpr std::string_view kSystemCallLine = "call: ";

inline bool asks_for_system_calls(const RunSettings& settings) {
  return settings.trace && settings.stop_before_event;
}

}  // namespace pawl::sim
