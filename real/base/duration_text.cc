#include "real/base/duration_text.h"

#include <absl/time/time.h>

#include <charconv>
#include <cstdint>

namespace pawl::real {

std::optional<Duration> parse_duration(const std::string& text) {
  absl::Duration duration;
  if (text.ends_with('d')) {
    std::int64_t days = 0;
    const char* unit = &text.back();
    const auto [end, error] = std::from_chars(text.data(), unit, days);
    if (error != std::errc{} || end != unit) return std::nullopt;
    duration = absl::Hours(24) * days;
  } else if (!absl::ParseDuration(text, &duration)) {
    return std::nullopt;
  }
  if (duration < absl::ZeroDuration() || duration > absl::Hours(24) * 73050) return std::nullopt;
  return nanoseconds(absl::ToInt64Nanoseconds(duration));
}

std::optional<std::int64_t> parse_rfc3339(const std::string& text, Duration unit) {
  absl::Time time;
  if (!absl::ParseTime(absl::RFC3339_full, text, &time, nullptr) || time == absl::InfiniteFuture())
    return std::nullopt;
  return (time - absl::UnixEpoch()) / absl::Nanoseconds(unit.ns);
}

}  // namespace pawl::real
