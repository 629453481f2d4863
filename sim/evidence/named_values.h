#pragma once
// The values that a failing program names, such as the ID of an order. The evidence follows them through the
// requests of the run.

#include <string>
#include <string_view>
#include <vector>

#include "sim/oracle/findings.h"

namespace pawl::sim {

/// Finds Violation::values in what a program has printed.
std::vector<std::string> values_named_in(std::string_view text);

/// Whether the value stands in the text, other than as a part of a longer word or number. A small number must
/// be a whole field that can identify something, such as a segment of a path.
bool has_value(std::string_view text, std::string_view value);

/// Whether this message belongs to the story of the value. Lists of all values do not, and neither do the
/// queries of properties.
bool carries_value(std::string_view from, std::string_view to, std::string_view text, std::string_view value);

/// Where a value travels in a trace.
struct ValueTrail {
  /// Empty if no message between two hosts carries a value that the violation names.
  std::string value;
  /// Of the first such message. Lines count from 1.
  std::size_t first_line = 0;
  std::size_t first_offset = 0;
  /// The first messages and log lines that have the value, and the faults between them.
  std::string lines{};
};
ValueTrail trail_in(std::string_view trace, const Violation& violation);

}  // namespace pawl::sim
