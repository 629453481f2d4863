#pragma once
// What a power cut or a failed sync has destroyed, in words for the trace and the verdict: the bytes or the
// name, the call that made them, and why they were not durable.

#include <cstdint>
#include <string>
#include <vector>

#include "sim/base/event_queue.h"
#include "sim/linux/disk/file_content.h"
#include "sim/linux/disk/names.h"
#include "sim/linux/disk/process_disk.h"
#include "sim/linux/disk/written_ranges.h"

namespace pawl::sim::external {

struct Loss {
  /// It follows the name of the host, as in "n1 lost bytes 0 to 9 of wal, written by ...".
  std::string text;
  /// Its sync was under way, so the program did not rely on it yet.
  bool was_syncing = false;
  /// The file that has lost data; empty for a change of a name.
  std::string path{};
  /// Only something that the program has no use for is affected: a file in /tmp, or one that it has removed.
  bool is_minor = false;
};

/// A call that has changed a file.
struct WriteRecord {
  ByteRange range{};
  std::string call{};
  SimTime at{};
};

/// The changes of a file that were not known to be durable, and their origin.
struct UnsyncedFile {
  FileUpdate update{};
  std::string path{};
  /// The latest, oldest first.
  std::vector<WriteRecord> writes{};
  WriteRecord last_resize{};
  /// What a sync under way covers, and no later write has changed.
  WrittenRanges syncing{};
  bool is_mapped = false;
};

/// Such as "by write at 3.200 s".
std::string origin_text(std::string_view call, SimTime at);

enum class DataLoss : std::uint8_t { Whole, Torn };
/// Adds each range in which the file that has survived lacks the unsynced changes.
void add_lost_data(const UnsyncedFile& file, const FileContent& survivor, DataLoss kind,
                   std::vector<Loss>& losses);
Loss undone_name(const NameChange& change, FileSystem rules, bool was_syncing);
Loss dropped_by_failed_sync(const std::string& path, const std::vector<WriteRecord>& writes, ByteRange range,
                            bool stays_in_cache);

}  // namespace pawl::sim::external
