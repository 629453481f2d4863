// Which keys carry a time, and which. A key that only looks like a UUIDv7 is a free-form key: that is the
// careful reading, because it is then never forgotten early.
#include "core/machine/requests/request_key.h"

#include <gtest/gtest.h>

#include <optional>
#include <string>
#include <variant>

namespace pawl::machine {
namespace {

constexpr std::int64_t kNsPerMs = 1'000'000;

std::optional<WallTime> key_time(const std::string& text) { return time_of(request_key("s", text)); }

TEST(RequestKey, ReadsTheExampleOfTheStandard) {
  // RFC 9562, appendix A.6: Tuesday, February 22, 2022 2:22:22.00 PM GMT-05:00.
  const auto time = key_time("017F22E2-79B0-7CC3-98C4-DC0C0C07398F");
  ASSERT_TRUE(time.has_value());
  EXPECT_EQ(time->ns, 1'645'557'742'000 * kNsPerMs);
  EXPECT_EQ(key_time("017f22e2-79b0-7cc3-98c4-dc0c0c07398f"), time);
}

TEST(RequestKey, ReadsBothEnds) {
  EXPECT_EQ(key_time("00000000-0000-7000-8000-000000000000"), WallTime{0});
  EXPECT_EQ(key_time("00000000-0001-7fff-bfff-ffffffffffff"), WallTime{kNsPerMs});
  // 48 bits of milliseconds reach further than 64 bits of nanoseconds.
  EXPECT_EQ(key_time("ffffffff-ffff-7000-8000-000000000000"), WallTime{INT64_MAX});
}

TEST(RequestKey, KeepsEveryDigitInItsPlace) {
  EXPECT_EQ(
      std::get<TimedKey>(request_key("s", "01234567-89ab-7def-bcba-98765432abcd")),
      (TimedKey{0x0123456789ab7def, 0xbcba98765432abcd, Hasher{}.add(std::string_view("s")).finish().low}));
}

TEST(RequestKey, IsAnotherOneInCapitals) {
  const std::string text = "01234567-89ab-7def-bcba-98765432abcd";
  for (std::size_t place = 0; place < text.size(); ++place) {
    if (text[place] < 'a') continue;
    std::string other = text;
    other[place] = static_cast<char>(other[place] - 'a' + 'A');
    EXPECT_NE(request_key("s", other), request_key("s", text)) << other;
    EXPECT_EQ(time_of(request_key("s", other)), time_of(request_key("s", text))) << other;
  }
}

TEST(RequestKey, BelongsToItsName) {
  const std::string text = "017f22e2-79b0-7cc3-98c4-dc0c0c07398f";
  EXPECT_NE(request_key("a", text), request_key("b", text));
  EXPECT_NE(request_key("a", "order 1"), request_key("b", "order 1"));
}

TEST(RequestKey, OnlyWhatATextCanGiveIsPossible) {
  const auto timed = std::get<TimedKey>(request_key("s", "017f22e2-79b0-7cc3-98c4-dc0c0c07398f"));
  EXPECT_TRUE(is_possible(timed));
  EXPECT_FALSE(is_possible(TimedKey{timed.high ^ 0x1000, timed.low, 0})) << "another version";
  EXPECT_FALSE(is_possible(TimedKey{timed.high, timed.low ^ 1ULL << 62U, 0})) << "another variant";
  EXPECT_TRUE(is_possible(request_key("s", "order 1")));
}

/// Whether the byte may stand there in a UUIDv7.
bool may_stand_at(std::size_t place, unsigned char byte) {
  constexpr std::string_view kDigits = "0123456789abcdefABCDEF";
  constexpr std::string_view kForm = "xxxxxxxx-xxxx-7xxx-vxxx-xxxxxxxxxxxx";
  const char c = static_cast<char>(byte);
  if (kForm[place] == 'v') return std::string_view("89abAB").contains(c);
  return kForm[place] == 'x' ? kDigits.contains(c) : c == kForm[place];
}

TEST(RequestKey, LooksAtEveryByte) {
  for (std::size_t place = 0; place < 36; ++place) {
    for (int byte = 0; byte < 256; ++byte) {
      std::string key = "017f22e2-79b0-7cc3-98c4-dc0c0c07398f";
      key[place] = static_cast<char>(byte);
      EXPECT_EQ(key_time(key).has_value(), may_stand_at(place, static_cast<unsigned char>(byte)))
          << place << " " << byte;
    }
  }
}

TEST(RequestKey, TakesEverythingElseForFreeForm) {
  for (const std::string key : {
           "",
           "worker-a-batch-1",
           "017f22e2-79b0-4cc3-98c4-dc0c0c07398f",   // version 4
           "017f22e2-79b0-7cc3-78c4-dc0c0c07398f",   // another variant
           "017f22e2-79b0-7cc3-c8c4-dc0c0c07398f",   // another variant
           "017f22e2-79b0-7cc3-98c4-dc0c0c07398",    // one digit short
           "017f22e2-79b0-7cc3-98c4-dc0c0c07398f0",  // one too many
           "017f22e2-79b0-7cc3-98c4-dc0c0c07398g",   // no hex digit
           "017f22e2079b0-7cc3-98c4-dc0c0c07398f",   // a dash missing
           "{17f22e2-79b0-7cc3-98c4-dc0c0c07398}",
           "017f22e279b07cc398c4dc0c0c07398f",
       }) {
    EXPECT_EQ(key_time(key), std::nullopt) << key;
  }
}

}  // namespace
}  // namespace pawl::machine
