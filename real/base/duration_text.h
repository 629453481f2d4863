#pragma once
// Durations as operators type them.

#include <optional>
#include <string>

#include "core/base/time.h"

namespace pawl::real {

/// Reads a duration with a unit, as in 500ms, 1h30m or 7d. None if it is negative or above 200 years.
std::optional<Duration> parse_duration(const std::string& text);

}  // namespace pawl::real
