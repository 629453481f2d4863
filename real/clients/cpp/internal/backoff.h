#pragma once
// The pauses between retries: short for a second, in which most elections end, and then growing.

#include <algorithm>
#include <cstdint>

#include "core/base/time.h"
#include "real/base/random_choices.h"

namespace pawl::client {

class Backoff {
 public:
  Duration next(Instant now) {
    if (pauses_++ == 0) since_ = now;
    const Duration elapsed = now - since_;
    const Duration limit = elapsed < seconds(1) ? std::min(milliseconds(3 * pauses_), milliseconds(25))
                                                : std::min(nanoseconds(elapsed.ns / 4), seconds(2));
    const auto jitter = real::RandomChoices::fresh() % static_cast<std::uint64_t>(limit.ns / 2);
    return limit - nanoseconds(static_cast<std::int64_t>(jitter));
  }

 private:
  std::int64_t pauses_ = 0;
  Instant since_;
};

}  // namespace pawl::client
