#pragma once
// The parts of a file that have changed since some moment.

#include <cstdint>
#include <map>

namespace pawl::sim::external {

struct WrittenRanges {
  /// The end of each range by its begin. Ranges neither overlap nor touch, and may lie beyond the file's end.
  std::map<std::uint64_t, std::uint64_t> ends{};
  /// As in FileUpdate.
  std::uint64_t shortest = UINT64_MAX;

  bool is_empty() const { return ends.empty() && shortest == UINT64_MAX; }
  void add(std::uint64_t begin, std::uint64_t end);
  void add(const WrittenRanges& other);
  /// Removes these bytes, and returns those of them that it had.
  WrittenRanges take(std::uint64_t begin, std::uint64_t end);
  /// How many bytes it has from this offset on, without a gap.
  std::uint64_t length_from(std::uint64_t offset) const;
};

}  // namespace pawl::sim::external
