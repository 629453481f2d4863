#pragma once
// One segment of an archive (docs/internals/backup.md). While it is being written, its name ends in `.open`.

#include <expected>
#include <functional>
#include <string>

#include "core/recovery/archive.h"
#include "real/backup/frames.h"
#include "real/base/failure.h"

namespace pawl::real::backup {

inline constexpr std::string_view kOpenSuffix = ".open";

using VisitBlock = std::function<recovery::Result<>(const recovery::ArchiveBlock&)>;

/// A segment that `is_open` may end with a part of a block, which was never synced.
recovery::Result<> read_segment(const File& file, bool is_open, const VisitBlock& visit);

class SegmentWriter {
 public:
  /// Until the segment has ended, its file has the name `path` + `suffix`.
  explicit SegmentWriter(std::string path, std::string_view suffix = kOpenSuffix)
      : path_(std::move(path)), open_path_(path_ + std::string(suffix)) {}

  /// The block is durable when this returns. A block that ends the segment gives the file its final name.
  std::expected<void, Failure> append(const recovery::ArchiveBlock& block);

 private:
  std::string path_;
  std::string open_path_;
  File file_;
  std::uint32_t checksum_ = 0;
};

/// Ends the segment `path` that an earlier process has left open, or deletes it if it has no whole block.
std::expected<void, Failure> end_open_segment(const std::string& path);

}  // namespace pawl::real::backup
