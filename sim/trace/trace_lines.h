#pragma once
// Tells the kinds of a trace's lines apart. Each is a time, a host and a text.

#include <string_view>

namespace pawl::sim {

inline bool is_fault_line(std::string_view line) {
  const std::string_view start = line.substr(0, line.find(": "));
  return start.contains(" FAULT ") || (start.contains(" gets ") && start.contains('@'));
}

/// What a real program has printed.
inline bool is_log_line(std::string_view line) {
  const std::string_view start = line.substr(0, line.find(": "));
  return start.ends_with(" log") || start.ends_with(" stderr");
}

}  // namespace pawl::sim
