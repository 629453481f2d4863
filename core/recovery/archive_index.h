#pragma once
// Finds out which moments an archive covers. It reads only the segments that a question needs, and applies no
// entry.

#include <map>
#include <optional>
#include <string>
#include <vector>

#include "core/recovery/archive.h"

namespace pawl::recovery {

/// A base, and the intact segments that follow it without a gap.
struct ArchiveSpan {
  ArchiveFile base;
  /// For each segment from the base's number on, how many of its blocks are intact.
  std::vector<std::uint64_t> block_counts{};
  /// Those that can be built from this base. Without any, only the base's own instant can be restored.
  std::vector<ArchiveMoment> moments{};
  /// The times that it covers, in microseconds since 1970.
  std::uint64_t from_us = 0;
  std::uint64_t until_us = 0;
  /// Why it ends before its chain does; empty if it does not.
  std::string damage{};
};

class ArchiveIndex {
 public:
  explicit ArchiveIndex(ArchiveReader& reader);

  /// In ascending order.
  const std::vector<ArchiveFile>& bases() const { return bases_; }
  /// From now on the base counts as missing.
  void drop_base(ArchiveFile base) { std::erase(bases_, base); }

  /// Fails if the base cannot be read.
  Result<ArchiveSpan> span_of(ArchiveFile base);
  /// The span with the newest base that covers the time, or else the end of the archive. The error names the
  /// last good moment.
  Result<ArchiveSpan> find(std::optional<std::uint64_t> time_us);
  /// What is wrong with the newest chain if it has no base: empty if its first base has only not been
  /// completed.
  std::string check_chain_without_base();

 private:
  struct Segment {
    /// The sums of all groups' indexes before and after the segment.
    std::uint64_t begins = 0;
    std::uint64_t ends = 0;
    std::uint64_t block_count = 0;
    std::vector<ArchiveMoment> moments{};
    std::string damage{};
  };

  const Segment& segment(ArchiveFile file);
  std::uint64_t last_number(std::uint64_t chain) const;
  Result<ArchiveSpan> find_end();
  Result<ArchiveSpan> find_time(std::uint64_t time_us);

  ArchiveReader& reader_;
  std::vector<ArchiveFile> bases_;
  std::map<ArchiveFile, Segment> segments_;
};

/// The sentence with which an error ends. `time_us` is 0 if there is no such moment.
std::string last_good_moment(std::uint64_t time_us);

}  // namespace pawl::recovery
