#pragma once
// Durations and times as operators type them.

#include <optional>
#include <string>

#include "core/base/time.h"

namespace pawl::real {

/// Reads a duration with a unit, as in 500ms, 1h30m or 7d. None if it is negative or above 200 years.
std::optional<Duration> parse_duration(const std::string& text);

/// Reads a time in RFC 3339, and returns it in units since 1970. None for any other text.
std::optional<std::int64_t> parse_rfc3339(const std::string& text, Duration unit);

}  // namespace pawl::real
