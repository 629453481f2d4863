// Goal: things come out in the order of their texts, whatever these have in common.

#include "core/base/text_order.h"

#include <gtest/gtest.h>

#include <random>
#include <string>
#include <tuple>
#include <vector>

namespace pawl {
namespace {

TEST(TextOrder, NamesOfSeveralMakersSomeOfThemEqualOrEndingInZeros) {
  struct Named {
    std::uint64_t sign;
    std::string name;
    int number;
  };
  const std::vector<std::string> pieces{"a",         "b", std::string(1, '\0'), "\xff", "invoices/2026/",
                                        "{tag}:0000"};
  std::mt19937 random(1);
  std::vector<Named> things;
  for (int number = 0; number < 20'000; ++number) {
    std::string name;
    for (auto count = random() % 7; count > 0; --count) name += pieces[random() % pieces.size()];
    things.push_back({0, name, number});
  }
  sort_by_texts(
      std::span(things), [](const Named& it) { return std::string_view(it.name); },
      [](const Named& a, const Named& b) { return a.number < b.number; });
  const auto is_not_before = [](const Named& a, const Named& b) {
    return std::tie(a.name, a.number) >= std::tie(b.name, b.number);
  };
  EXPECT_TRUE(std::ranges::adjacent_find(things, is_not_before) == things.end());
}

}  // namespace
}  // namespace pawl
