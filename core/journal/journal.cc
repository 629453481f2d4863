#include "core/journal/journal.h"

#include <algorithm>
#include <cstddef>
#include <iterator>
#include <utility>

#include "core/base/check.h"

namespace pawl::journal {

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
      durable_{.hard = recovered.log.hard, .base = recovered.log.base, .members = recovered.log.members},
      next_(durable_) {
  PAWL_CHECK(!live_.empty());
  log_bytes_ = (live_.size() - 1) * segment_bytes_ + end_;
  note_highest_id();
}

void Journal::note_highest_id() {
  for (const LiveSegment& it : live_) highest_id_ = std::max(highest_id_, it.id);
  for (const SegmentId it : free_) highest_id_ = std::max(highest_id_, it);
}

std::vector<SegmentId> Journal::take_surplus(std::size_t keep) {
  if (free_.size() <= keep) return {};
  // The newest name stays, so that none is ever given twice.
  const auto newest = std::ranges::find(free_, highest_id_);
  if (keep > 0 && newest != free_.end()) std::iter_swap(newest, free_.begin());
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
  add({.kind = RecordKind::HardState,
       .term = next_.hard.term,
       .number = next_.hard.voted_for.value,
       .content = {}});
}

void Journal::add(const Record& record) {
  PAWL_CHECK(!is_batch_placed_);
  PAWL_CHECK(has_room(record.content.size()));
  batch_.add(record);
  if (record.kind == RecordKind::HardState) next_.hard = {record.term, {record.number}};
  if (record.kind == RecordKind::Base || record.kind == RecordKind::Reset) {
    next_.base = {record.term, {record.number}};
    next_.members = record.content;
  }
  if (record.kind == RecordKind::Entry) last_entry_ = std::max(last_entry_, LogIndex{record.number});
}

std::optional<Journal::Write> Journal::next_write() {
  if (is_batch_placed_) {
    is_batch_placed_ = false;
    batch_.clear();
    durable_ = next_;
    last_entry_ = {};
  }
  if (batch_.is_empty()) return std::nullopt;
  if (end_ + batch_bytes(batch_.records_bytes()) > segment_bytes_) return begin_segment();
  is_batch_placed_ = true;
  live_.back().last_entry = std::max(live_.back().last_entry, last_entry_);
  return place(batch_, false);
}

/// Its head names the oldest segment that still counts. What it no longer names may be written over when the
/// head is durable, so not by this segment: until then the one before it is the newest, and names more.
Journal::Write Journal::begin_segment() {
  const bool makes_segment = free_.empty();
  SegmentId id;
  if (makes_segment) {
    id = highest_id_ = highest_id_.next();
  } else {
    // In turn, so that the log passes over every one of them, and over what a disk damaged there.
    id = free_.front();
    free_.erase(free_.begin());
  }
  const auto counts = std::ranges::find_if(
      live_, [&](const LiveSegment& segment) { return segment.last_entry > durable_.base.index; });
  for (auto it = live_.begin(); it != counts; ++it) free_.push_back(it->id);
  live_.erase(live_.begin(), counts);
  live_.push_back({.id = id, .first = last_.next(), .last_entry = {}});

  head_.clear();
  head_.add({.kind = RecordKind::Segment, .term = {}, .number = live_.front().first.value, .content = {}});
  head_.add({.kind = RecordKind::HardState,
             .term = durable_.hard.term,
             .number = durable_.hard.voted_for.value,
             .content = {}});
  head_.add({.kind = RecordKind::Base,
             .term = durable_.base.term,
             .number = durable_.base.index.value,
             .content = durable_.members});
  PAWL_CHECK(batch_bytes(head_.records_bytes()) == kBlockBytes);
  end_ = 0;
  return place(head_, makes_segment);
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
