#pragma once
// Which slow requests are worth keeping when there are too many. Also used by `pawl top`.

#include <algorithm>
#include <cstddef>
#include <iterator>
#include <map>

namespace pawl::real {

/// Reduces `requests`, which has the newest first, to `limit`. One request can delay thousands of others, so
/// the oldest of the most frequent kind goes first.
void keep_varied(auto& requests, std::size_t limit, const auto& kind_of) {
  if (requests.size() <= limit) return;
  std::map<decltype(kind_of(requests.front())), std::size_t> counts;
  for (const auto& request : requests) ++counts[kind_of(request)];
  while (requests.size() > limit) {
    const std::size_t most =
        std::ranges::max_element(counts, {}, [](const auto& it) { return it.second; })->second;
    auto oldest = std::prev(requests.end());
    while (counts.at(kind_of(*oldest)) != most) --oldest;
    --counts.at(kind_of(*oldest));
    requests.erase(oldest);
  }
}

}  // namespace pawl::real
