// Goal: whatever changes in which order, each key is written once, in the order of keys, with its newest
// value. Method: random changes of names that begin alike, beside a map.

#include "real/disk/pending_rows.h"

#include <gtest/gtest.h>

#include <algorithm>
#include <map>
#include <optional>
#include <random>
#include <string>
#include <utility>
#include <vector>

namespace pawl::real {
namespace {

TEST(PendingRows, EachKeyIsWrittenOnceAsItBecameLast) {
  std::mt19937_64 random(5);
  std::map<std::string, std::optional<std::string>> newest;
  PendingRows pending;
  for (int i = 0; i < 20'000; ++i) {
    const char* kind = random() % 10 == 0 ? "rh" : "rs";
    const std::string tail(random() % 3 * 7, 'x');
    const std::string key = kind + std::string("invoices/2026/") + std::to_string(random() % 2'000) + tail;
    if (random() % 5 == 0) {
      pending.remove(key);
      newest[key] = std::nullopt;
    } else {
      const std::string value = std::to_string(i);
      pending.put(key, value);
      newest[key] = value;
    }
  }
  pending.put("m", "mark");
  newest["m"] = "mark";
  std::vector<std::pair<std::string, std::optional<std::string>>> said;
  pending.for_each(
      [&](std::string_view key, std::optional<std::string_view> value) { said.emplace_back(key, value); });
  EXPECT_TRUE(std::ranges::equal(said, newest, [](const auto& one, const auto& other) {
    return one.first == other.first && one.second == other.second;
  }));
}

TEST(PendingRows, KnowWhetherGatheringPays) {
  PendingRows rows;
  const auto pays_after = [&](std::string_view keys) {
    for (const char key : keys) rows.put({&key, 1}, "value");
    rows.for_each([](auto, auto) {});
    return rows.were_many_overtaken();
  };
  EXPECT_FALSE(pays_after(""));
  EXPECT_FALSE(pays_after("abcda"));
  EXPECT_TRUE(pays_after("a"));
}

}  // namespace
}  // namespace pawl::real
