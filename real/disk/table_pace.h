#pragma once
// How fast the database writes, merges and deletes its files of rows. At full speed each of these takes a
// core and the disk, on which every answer waits for a sync of the log; and a file system that trims holds up
// all syncs while a large file goes. So they trickle, in small pieces, and hurry only as far as work piles
// up.

#include <rocksdb/options.h>

#include <algorithm>
#include <cstdint>

namespace pawl::real {

/// With so many flushed files the database makes writes wait. Most may be tiny: each installed state leaves
/// two.
inline constexpr std::int64_t kFlushedFilesMax = 80;

struct TableBacklog {
  /// Rows in memory that are not flushed.
  std::int64_t unflushed_bytes = 0;
  /// Flushed files that are not merged, and their size.
  std::int64_t files = 0;
  std::int64_t bytes = 0;
};

/// What flushes and merges may read and write together. It doubles with each file that is too much, by number
/// or by size. And a flush ends within a second, since a state that is to be installed, or a node that stops,
/// waits for it.
constexpr std::int64_t table_bytes_per_second(const TableBacklog& backlog) {
  constexpr std::int64_t kTrickle = 64 << 20;
  constexpr std::int64_t kLargeFile = 64 << 20;
  const std::int64_t too_many =
      std::max(backlog.files - (kFlushedFilesMax - 16), backlog.bytes / kLargeFile - 12);
  return std::max(kTrickle << std::clamp<std::int64_t>(too_many, 0, 6), backlog.unflushed_bytes * 3 / 2);
}

/// For a database that is written.
void pace_tables(rocksdb::Options& options);

}  // namespace pawl::real
