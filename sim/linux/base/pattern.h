#pragma once
// The patterns with which users name log lines and functions.

#include <string_view>

namespace pawl::sim::external {

/// Whether some part of the line fits the pattern, in which `*` stands for any text.
inline bool contains_pattern(std::string_view line, std::string_view pattern) {
  const std::string_view first = pattern.substr(0, pattern.find('*'));
  const std::size_t at = line.find(first);
  if (at == std::string_view::npos) return false;
  return first.size() == pattern.size() ||
         contains_pattern(line.substr(at + first.size()), pattern.substr(first.size() + 1));
}

}  // namespace pawl::sim::external
