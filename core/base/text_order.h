#pragma once
// Sorting many things by texts that lie far apart in memory. Names of one maker mostly begin alike; where
// they differ a number decides, and few are compared whole.

#include <algorithm>
#include <cstddef>
#include <cstdint>
#include <span>
#include <string_view>
#include <utility>

namespace pawl {

/// The eight bytes from there on as a number that is in their order; what is not there counts as zeros.
inline std::uint64_t number_at(std::string_view text, std::size_t from) {
  std::uint64_t number = 0;
  for (std::size_t at = from; at < from + 8; ++at)
    number = number << 8U | (at < text.size() ? static_cast<unsigned char>(text[at]) : 0U);
  return number;
}

/// Each of `things` has a 64-bit `sign`, which is set here. Of two with the same text `is_before` says which
/// comes first.
template <class Thing, class TextOf, class IsBefore>
void sort_by_texts(std::span<Thing> things, const TextOf& text_of, const IsBefore& is_before) {
  constexpr std::size_t kFew = 8;
  if (things.empty()) return;
  std::string_view alike = text_of(things.front());
  for (const Thing& thing : things) {
    const std::string_view text = text_of(thing);
    if (text.starts_with(alike)) continue;
    alike = {alike.begin(), std::ranges::mismatch(alike, text).in1};
  }
  for (Thing& thing : things) thing.sign = number_at(text_of(thing), alike.size());
  std::ranges::sort(things, {}, &Thing::sign);
  for (auto first = things.begin(); first != things.end();) {
    const auto last =
        std::find_if(first, things.end(), [&](const Thing& it) { return it.sign != first->sign; });
    const std::span<Thing> tied(std::exchange(first, last), last);
    // Of several makers each has a beginning of its own.
    if (tied.size() > kFew && tied.size() < things.size()) {
      sort_by_texts(tied, text_of, is_before);
    } else if (tied.size() > 1) {
      std::ranges::sort(tied, [&](const Thing& a, const Thing& b) {
        const int order = text_of(a).compare(text_of(b));
        return order != 0 ? order < 0 : is_before(a, b);
      });
    }
  }
}

}  // namespace pawl
