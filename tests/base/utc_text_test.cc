// Compares utc_second_after() with the C library's calendar over the whole range of WallTime.

#include "core/base/utc_text.h"

#include <gtest/gtest.h>

#include <array>
#include <cstdint>
#include <ctime>

namespace pawl {
namespace {

TEST(UtcText, AgreesWithTheCLibraryOnEveryDay) {
  for (std::time_t second = 1; second <= INT64_MAX / seconds(1).ns; second += 86'399) {
    std::tm parts{};
    ASSERT_NE(gmtime_r(&second, &parts), nullptr);
    std::array<char, 32> text{};
    ASSERT_NE(std::strftime(text.data(), text.size(), "%FT%TZ", &parts), 0U);
    ASSERT_EQ(utc_second_after(WallTime{} + seconds(second - 1)), text.data());
  }
}

TEST(UtcText, RoundsUpAndTakesAnyTime) {
  EXPECT_EQ(utc_second_after(WallTime{} + milliseconds(59'999)), "1970-01-01T00:01:00Z");
  EXPECT_EQ(utc_second_after({INT64_MIN}), "1970-01-01T00:00:01Z");
  EXPECT_EQ(utc_second_after({INT64_MAX}), "2262-04-11T23:47:17Z");
}

}  // namespace
}  // namespace pawl
