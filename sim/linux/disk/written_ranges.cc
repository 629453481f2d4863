#include "sim/linux/disk/written_ranges.h"

#include <algorithm>
#include <iterator>

namespace pawl::sim::external {

void WrittenRanges::add(std::uint64_t begin, std::uint64_t end) {
  if (begin >= end) return;
  auto at = ends.upper_bound(begin);
  if (at != ends.begin() && std::prev(at)->second >= begin) --at;
  for (; at != ends.end() && at->first <= end; at = ends.erase(at)) {
    begin = std::min(begin, at->first);
    end = std::max(end, at->second);
  }
  ends[begin] = end;
}

void WrittenRanges::add(const WrittenRanges& other) {
  for (const auto& [begin, end] : other.ends) add(begin, end);
  shortest = std::min(shortest, other.shortest);
}

WrittenRanges WrittenRanges::take(std::uint64_t begin, std::uint64_t end) {
  WrittenRanges taken;
  if (begin >= end) return taken;
  auto at = ends.upper_bound(begin);
  if (at != ends.begin() && std::prev(at)->second > begin) --at;
  while (at != ends.end() && at->first < end) {
    const auto [first, last] = *at;
    at = ends.erase(at);
    taken.add(std::max(first, begin), std::min(last, end));
    if (first < begin) ends[first] = begin;
    if (last > end) ends[end] = last;
  }
  return taken;
}

std::uint64_t WrittenRanges::length_from(std::uint64_t offset) const {
  const auto next = ends.upper_bound(offset);
  return next == ends.begin() ? 0 : std::max(std::prev(next)->second, offset) - offset;
}

}  // namespace pawl::sim::external
