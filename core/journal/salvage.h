#pragma once
// Reads what is intact in a damaged journal. Unlike recover(), it does not know whether anything is missing.

#include <cstdint>
#include <expected>
#include <map>
#include <string>
#include <vector>

#include "core/journal/recovery.h"

namespace pawl::journal {

/// A batch of which every sector is valid.
struct IntactBatch {
  BatchNumber number;
  /// In its segment.
  std::uint64_t offset = 0;
  std::string records;
};

/// Those of one segment, in the order of their offsets. Bytes that cannot be read count as corrupt.
std::vector<IntactBatch> intact_batches(const SegmentFiles& files, SegmentId segment);

/// By group: what each run of consecutive intact batches holds of its log, oldest run first. The entries of
/// one fragment are consecutive, but need not begin after its base. Fragments must not be joined, because the
/// batches between them may have truncated the log. Error: a record was written by a newer version.
std::expected<std::map<GroupId, std::vector<StoredLog>>, std::string> salvage(const SegmentFiles& files);

}  // namespace pawl::journal
