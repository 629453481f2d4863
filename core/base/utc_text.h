#pragma once
// Wall time as text, for messages. The core may not use the standard library's calendar.

#include <string>

#include "core/base/time.h"

namespace pawl {

/// The first whole second after `time` in RFC 3339, such as "2030-01-31T14:04:00Z". A time before 1970
/// counts as the start of that year.
std::string utc_second_after(WallTime time);

/// The same for a time in microseconds since 1970, exactly, such as "2030-01-31T14:04:00.250000Z".
std::string utc_microsecond(std::uint64_t time_us);

}  // namespace pawl
