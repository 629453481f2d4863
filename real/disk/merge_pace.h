#pragma once
// How the database merges its files, and deletes those that it has merged. Nobody waits for either. But at
// full speed a merge takes a core and the disk for seconds, and a file system that trims holds up every sync
// while a large file goes. So both trickle, and hurry only as far as flushed files pile up.

#include <rocksdb/options.h>

#include <algorithm>
#include <cstdint>

namespace pawl::real {

/// With so many flushed files the database makes writes wait.
inline constexpr std::int64_t kFlushedFilesMax = 40;

/// What a merge may read while so many flushed files, of so many bytes together, are there. It doubles with
/// each file that is too much, by number or by size.
constexpr std::int64_t merge_bytes_per_second(std::int64_t files, std::int64_t bytes) {
  constexpr std::int64_t kTrickle = 16 << 20;
  constexpr std::int64_t kLargeFile = 64 << 20;
  const std::int64_t too_many = std::max(files - 24, bytes / kLargeFile - 12);
  return kTrickle << std::clamp<std::int64_t>(too_many, 0, 7);
}

/// For a database that is written.
void pace_merges(rocksdb::Options& options);

}  // namespace pawl::real
