#include "real/disk/journal_end.h"

#include <algorithm>
#include <vector>

#include "core/journal/batch.h"
#include "core/journal/salvage.h"
#include "real/disk/log_store.h"
#include "real/disk/segment_files.h"

namespace pawl::real {
namespace {

std::optional<journal::BatchNumber> batch_number_at(SegmentFiles& files, journal::SegmentId segment,
                                                    std::uint64_t offset) {
  const auto block = files.read(segment, offset, journal::kBlockBytes);
  if (!block) return std::nullopt;
  return journal::batch_of(block->substr(0, journal::kSectorBytes),
                           {segment, offset / journal::kSectorBytes});
}

/// The segment that was begun last, with its first batch.
JournalEnd newest_segment_start(SegmentFiles& files) {
  JournalEnd newest;
  for (const journal::SegmentId segment : files.ids())
    if (const auto batch = batch_number_at(files, segment, 0); batch > newest.batch)
      newest = {segment, 0, *batch};
  return newest;
}

}  // namespace

std::optional<JournalEnd> find_journal_end(const std::string& path) {
  auto files = SegmentFiles::open(path, kSegmentBytes, Access::Look);
  if (!files) return std::nullopt;
  const JournalEnd start = newest_segment_start(*files);
  if (start.batch == journal::BatchNumber{}) return std::nullopt;
  const std::vector<journal::IntactBatch> batches =
      journal::intact_batches(files->for_reading(), start.segment);
  const auto last = std::ranges::max_element(batches, {}, &journal::IntactBatch::number);
  // The batch may be in flight, and a power cut could still tear it.
  if (last == batches.end() || !files->sync(start.segment)) return std::nullopt;
  return JournalEnd{start.segment, last->offset, last->number};
}

bool is_journal_rolled_back(const std::string& path, const JournalEnd& earlier) {
  auto files = SegmentFiles::open(path, kSegmentBytes, Access::Look);
  if (!files || std::ranges::count(files->ids(), earlier.segment) == 0 ||
      earlier.offset % journal::kBlockBytes != 0 || earlier.offset >= kSegmentBytes)
    return false;
  // Once a later segment has begun, this one may have been reused.
  if (newest_segment_start(*files).batch > earlier.batch) return false;
  const auto batch = batch_number_at(*files, earlier.segment, earlier.offset);
  return batch && *batch < earlier.batch;
}

}  // namespace pawl::real
