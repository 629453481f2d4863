#include "core/journal/journal.h"

#include <algorithm>
#include <cstddef>
#include <iterator>
#include <utility>

#include "core/base/check.h"

namespace pawl::journal {
namespace {

Record hard_state(GroupId group, const Marks& marks) {
  const auto [term, voted_for] = marks.hard;
  return {
      .kind = RecordKind::HardState, .group = group, .term = term, .number = voted_for.value, .content = {}};
}

/// `kind` is Base or Reset.
Record base(RecordKind kind, GroupId group, const Marks& marks) {
  const auto [term, index] = marks.base;
  return {.kind = kind, .group = group, .term = term, .number = index.value, .content = marks.members};
}

/// Without the name of the segment that comes next, the loss of the newest one would look like a shorter log.
Record segment_record(BatchNumber oldest, SegmentId successor) {
  return {.kind = RecordKind::Segment, .term = {successor.value}, .number = oldest.value, .content = {}};
}

std::size_t bytes_of(const Marks& marks) { return 2 * kRecordHeaderBytes + marks.members.size(); }

}  // namespace

Journal::Journal(std::uint64_t segment_bytes, std::vector<SegmentId> blank)
    : segment_bytes_(segment_bytes), free_(std::move(blank)), end_(segment_bytes) {
  PAWL_CHECK(segment_bytes % kBlockBytes == 0);
  PAWL_CHECK(segment_bytes >= 2 * kBlockBytes);
  note_highest_id();
}

Journal::Journal(const Recovered& recovered, std::uint64_t segment_bytes)
    : segment_bytes_(segment_bytes),
      live_(recovered.live),
      free_(recovered.free),
      last_(recovered.last),
      end_(recovered.end),
      needs_(recovered.needs) {
  PAWL_CHECK(!live_.empty());
  log_bytes_ = (live_.size() - 1) * segment_bytes_ + end_;
  note_highest_id();
}

void Journal::note_highest_id() {
  for (const LiveSegment& it : live_) highest_id_ = std::max(highest_id_, it.id);
  for (const SegmentId it : free_) highest_id_ = std::max(highest_id_, it);
}

std::vector<SegmentId> Journal::take_surplus(std::size_t keep) {
  // The first one is named as the successor. The newest name stays too, so that none is ever given twice.
  keep = std::max<std::size_t>(keep, 2);
  if (free_.size() <= keep) return {};
  const auto newest = std::ranges::find(free_.begin() + 1, free_.end(), highest_id_);
  if (newest != free_.end()) std::iter_swap(newest, free_.begin() + 1);
  const auto kept = free_.begin() + static_cast<std::ptrdiff_t>(keep);
  std::vector<SegmentId> surplus(kept, free_.end());
  free_.erase(kept, free_.end());
  return surplus;
}

bool Journal::has_room(std::size_t content_bytes) const {
  // The head of its segment takes one block.
  return batch_bytes(batch_.records_bytes() + kRecordHeaderBytes + content_bytes) <=
         segment_bytes_ - kBlockBytes;
}

void Journal::seal() {
  PAWL_CHECK(batch_.is_empty());
  // A segment that an earlier version began names no successor.
  add(segment_record(live_.front().first, free_.empty() ? highest_id_.next() : free_.front()));
}

void Journal::add(const Record& record) {
  PAWL_CHECK(!is_batch_placed_);
  PAWL_CHECK(has_room(record.content.size()));
  batch_.add(record);
  added_.push_back({record, std::string(record.kind == RecordKind::Entry ? "" : record.content)});
}

std::vector<GroupId> Journal::pinning(std::size_t segments_max) const {
  if (live_.size() <= segments_max) return {};
  return needs_.needing(live_.front().first);
}

bool Journal::carry(GroupId group, std::span<const StoredEntry> entries) {
  PAWL_CHECK(std::ranges::none_of(added_, [&](const Added& it) { return it.record.group == group; }));
  const Marks& marks = needs_.marks(group);
  // What is left out here is gone for good.
  PAWL_CHECK(marks.base.index.plus(entries.size()) == needs_.last_index(group));
  std::size_t bytes = bytes_of(marks);
  for (const StoredEntry& entry : entries) bytes += kRecordHeaderBytes + entry.bytes.size();
  if (!has_room(bytes - kRecordHeaderBytes)) return false;
  add(hard_state(group, marks));
  add(base(RecordKind::Reset, group, marks));
  for (const auto& [at, content] : entries)
    add({.kind = RecordKind::Entry,
         .group = group,
         .term = at.term,
         .number = at.index.value,
         .content = content});
  return true;
}

std::optional<Journal::Write> Journal::next_write() {
  if (is_batch_placed_) {
    is_batch_placed_ = false;
    batch_.clear();
    for (auto& [record, members] : added_) {
      record.content = members;
      needs_.take(record, live_.back().first);
    }
    added_.clear();
  }
  if (batch_.is_empty()) return std::nullopt;
  const bool needs_segment = end_ + batch_bytes(batch_.records_bytes()) > segment_bytes_;
  // A successor exists before any record names it.
  if (free_.size() < (needs_segment ? 2U : 1U)) {
    free_.push_back(highest_id_ = highest_id_.next());
    return Write{.segment = highest_id_, .offset = 0, .bytes = {}, .makes_segment = true};
  }
  if (needs_segment) return begin_segment();
  is_batch_placed_ = true;
  return place(batch_, false);
}

/// Of as many groups as one block holds. The others go on needing the segments where theirs stand.
std::vector<GroupId> Journal::groups_for_head() const {
  std::vector<GroupId> groups;
  std::size_t bytes = kRecordHeaderBytes;
  for (const GroupId group : needs_.by_age_of_marks()) {
    const std::size_t more = bytes_of(needs_.marks(group));
    if (batch_bytes(bytes + more) > kBlockBytes) continue;
    bytes += more;
    groups.push_back(group);
  }
  return groups;
}

/// Its head names the oldest segment that still counts. What it no longer names may be written over when the
/// head is durable, so not by this segment: until then the one before it is the newest, and names more.
Journal::Write Journal::begin_segment() {
  PAWL_CHECK(free_.size() >= 2);
  // In turn, so that the log passes over every one of them, and over what a disk damaged there.
  const SegmentId id = free_.front();
  free_.erase(free_.begin());
  const std::vector<GroupId> repeated = groups_for_head();
  for (const GroupId group : repeated) needs_.repeat_marks(group, last_.next());
  const auto counts = std::ranges::find_if(
      live_, [&](const LiveSegment& segment) { return !needs_.needing(segment.first).empty(); });
  for (auto it = live_.begin(); it != counts; ++it) free_.push_back(it->id);
  live_.erase(live_.begin(), counts);
  live_.push_back({.id = id, .first = last_.next()});

  head_.clear();
  head_.add(segment_record(live_.front().first, free_.front()));
  for (const GroupId group : repeated) {
    head_.add(hard_state(group, needs_.marks(group)));
    head_.add(base(RecordKind::Base, group, needs_.marks(group)));
  }
  PAWL_CHECK(batch_bytes(head_.records_bytes()) == kBlockBytes);
  end_ = 0;
  return place(head_, false);
}

Journal::Write Journal::place(Batch& batch, bool makes_segment) {
  last_ = last_.next();
  const SegmentId segment = live_.back().id;
  const std::string_view bytes = batch.seal({segment, end_ / kSectorBytes}, last_);
  const Write write{.segment = segment, .offset = end_, .bytes = bytes, .makes_segment = makes_segment};
  end_ += bytes.size();
  log_bytes_ += bytes.size();
  return write;
}

}  // namespace pawl::journal
