#include "sim/linux/disk/losses.h"

#include <fmt/format.h>

#include <algorithm>
#include <array>

#include "sim/base/strings.h"

namespace pawl::sim::external {
namespace {

/// A power cut tears writes at multiples of this.
constexpr std::uint64_t kTearSize = 512;
constexpr std::string_view kStillSyncing = ": its sync had not returned yet";

/// Paths in the working directory are relative.
bool is_temporary(const std::string& path) {
  return std::ranges::any_of(std::array{"/tmp/", "/var/tmp/", "/var/log/"},
                             [&](const char* directory) { return (path + '/').starts_with(directory); });
}

Loss lost_data(std::string text, bool was_syncing, const std::string& path) {
  return {std::move(text), was_syncing, path, is_temporary(path)};
}

std::vector<ByteRange> lost_ranges(const FileUpdate& update, const FileContent& survivor) {
  std::vector<ByteRange> lost;
  for (const auto& [offset, bytes] : update.ranges) {
    for (std::uint64_t at = offset, end = 0; at < offset + bytes.size(); at = end) {
      end = std::min(at - at % kTearSize + kTearSize, offset + bytes.size());
      if (survivor.read(at, end - at) == std::string_view(bytes).substr(at - offset, end - at)) continue;
      if (!lost.empty() && lost.back().end == at)
        lost.back().end = end;
      else
        lost.push_back({at, end});
    }
  }
  return lost;
}

/// Null if no recent call has written any of these bytes.
const WriteRecord* last_write_to(const std::vector<WriteRecord>& writes, ByteRange range) {
  const auto found = std::find_if(writes.rbegin(), writes.rend(), [&](const WriteRecord& write) {
    return write.range.begin < range.end && range.begin < write.range.end;
  });
  return found == writes.rend() ? nullptr : &*found;
}

std::string lost_bytes_text(const std::string& path, ByteRange range, const WriteRecord* write) {
  return fmt::format("lost bytes {} to {} of {}, written {}", range.begin, range.end - 1, path,
                     write == nullptr ? "earlier" : origin_text(write->call, write->at));
}

Loss lost_range(const UnsyncedFile& file, ByteRange range, DataLoss kind) {
  const WriteRecord* const write = last_write_to(file.writes, range);
  const bool is_from_mapping = file.is_mapped && write == nullptr;
  const bool was_syncing = file.syncing.length_from(range.begin) >= range.end - range.begin;
  std::string text = is_from_mapping ? fmt::format("lost bytes {} to {} of {}, written through a mapping",
                                                   range.begin, range.end - 1, file.path)
                                     : lost_bytes_text(file.path, range, write);
  if (was_syncing)
    text += kStillSyncing;
  else if (is_from_mapping)
    text += " and never synced: no msync of these bytes followed";
  else
    text += " and never synced: no fsync or fdatasync of the file followed";
  if (kind == DataLoss::Torn) text += " (torn: each sector survives on its own)";
  return lost_data(std::move(text), was_syncing, file.path);
}

}  // namespace

std::string origin_text(std::string_view call, SimTime at) {
  return fmt::format("by {} at {}", call, seconds_text(at.ns));
}

void add_lost_data(const UnsyncedFile& file, const FileContent& survivor, DataLoss kind,
                   std::vector<Loss>& losses) {
  const std::vector<ByteRange> ranges = lost_ranges(file.update, survivor);
  for (const ByteRange& range : ranges) losses.push_back(lost_range(file, range, kind));
  const bool is_resized = file.update.shortest != UINT64_MAX;
  // Lost bytes at the end already explain a file that is too short.
  const bool is_size_explained = !ranges.empty() && ranges.back().end == file.update.size;
  if (!is_resized || survivor.size() == file.update.size || is_size_explained) return;
  const bool was_syncing = file.syncing.shortest != UINT64_MAX;
  losses.push_back(lost_data(
      fmt::format(
          "lost the change of the size of {} to {} bytes, made {}{}", file.path, file.last_resize.range.end,
          origin_text(file.last_resize.call, file.last_resize.at),
          was_syncing ? kStillSyncing : " and never synced: no fsync or fdatasync of the file followed"),
      was_syncing, file.path));
}

Loss undone_name(const NameChange& change, FileSystem rules, bool was_syncing) {
  if (was_syncing) return {fmt::format("lost {}{}", change.description, kStillSyncing), true};
  const bool is_removal = change.edits.size() == 1 && !change.edits.front().after;
  return {.text = fmt::format("lost {} and never synced: no fsync of the directory {} followed{}",
                              change.description, change.directory,
                              rules == FileSystem::Posix ? " (posix rules)" : ""),
          .is_minor = is_removal || is_temporary(change.directory)};
}

Loss dropped_by_failed_sync(const std::string& path, const std::vector<WriteRecord>& writes, ByteRange range,
                            bool stays_in_cache) {
  return lost_data(fmt::format("{}: their fsync failed and {}, and a later fsync does not write them again",
                               lost_bytes_text(path, range, last_write_to(writes, range)),
                               stays_in_cache ? "left them only in the cache" : "dropped them"),
                   false, path);
}

}  // namespace pawl::sim::external
