#pragma once
// A rule of the user's application, as the scenario states it.

#include <cstdint>
#include <optional>
#include <string>
#include <vector>

#include "core/base/time.h"

namespace pawl::sim::external {

/// Runs their commands and queries.
inline constexpr const char* kPropertyHost = "properties";

struct StatedProperty {
  enum class Kind : std::uint8_t { Always, Eventually, Sometimes };
  std::string name;
  Kind kind = Kind::Always;
  /// Either this, or a query and the URL of its database.
  std::string command{};
  std::string query{};
  std::string database{};
  /// Each is NAME=VALUE.
  std::vector<std::string> environment{};
  /// Between two evaluations.
  Duration interval{};
  /// For an answer after the faults, if the scenario sets one.
  std::optional<Duration> time_limit{};
};

}  // namespace pawl::sim::external
