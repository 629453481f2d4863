#include "core/journal/recovery.h"

#include <algorithm>
#include <optional>
#include <utility>

#include "core/journal/batch.h"
#include "core/wire/fixed_width.h"

namespace pawl::journal {
namespace {

/// The numbers of a run of sectors: who wrote them, and whether any is damaged.
struct Written {
  BatchNumber least{UINT64_MAX};
  BatchNumber most;
  std::optional<std::uint64_t> damaged_sector;
};

Written look_at(std::string_view sectors, SectorPlace first) {
  Written written;
  for (std::size_t at = 0; at < sectors.size(); at += kSectorBytes) {
    const SectorPlace place{first.segment, first.sector + at / kSectorBytes};
    const auto batch = batch_of(sectors.substr(at, kSectorBytes), place);
    if (!batch) {
      if (!written.damaged_sector) written.damaged_sector = place.sector;
      continue;
    }
    written.least = std::min(written.least, *batch);
    written.most = std::max(written.most, *batch);
  }
  return written;
}

/// The first `bytes` of what lies in the sectors, without their ends.
std::string contents_of(std::string_view sectors, std::size_t bytes) {
  std::string contents;
  contents.reserve(bytes);
  for (std::size_t at = 0; contents.size() < bytes; at += kSectorBytes) {
    contents.append(sectors.substr(at, std::min(kContentBytes, bytes - contents.size())));
  }
  return contents;
}

/// The batch with which a segment begins: one block that holds a record of kind Segment.
struct Head {
  SegmentId id;
  Written written;
  /// Who wrote the block behind it, where the segment's second batch begins.
  BatchNumber second;
  /// The first batch that counted when this segment was begun; nullopt: the head is blank, torn or damaged.
  std::optional<BatchNumber> oldest;
};

class Recovery {
 public:
  explicit Recovery(const SegmentFiles& files) : files_(files) {}

  std::expected<Recovered, Damage> run() {
    for (const auto step : {&Recovery::read_heads, &Recovery::choose_live, &Recovery::read_live,
                            &Recovery::judge_other_heads, &Recovery::find_successor, &Recovery::finish}) {
      if (auto done = (this->*step)(); !done) return std::unexpected(damage(std::move(done.error())));
    }
    return std::move(found_);
  }

 private:
  using Step = std::expected<void, std::string>;

  Damage damage(std::string what) const {
    Damage damage{.what = std::move(what), .sound_to = {}, .is_of_later_version = is_of_later_version_};
    for (const auto& [group, replay] : replays_) damage.sound_to[group] = replay.last();
    return damage;
  }

  static std::unexpected<std::string> damaged(SegmentId segment, std::uint64_t sector,
                                              std::string_view what) {
    return std::unexpected("segment " + std::to_string(segment.value) + ", byte " +
                           std::to_string(sector * kSectorBytes) + ": " + std::string(what));
  }

  std::unexpected<std::string> unknown(SegmentId segment, std::uint64_t sector, std::string_view what) {
    is_of_later_version_ = true;
    return damaged(segment, sector, what);
  }

  Step read_heads() {
    for (const SegmentId id : files_.ids) {
      const auto blocks = files_.read(id, 0, 2 * kBlockBytes);
      if (!blocks) return std::unexpected(blocks.error());
      Head head{
          .id = id,
          .written = look_at(blocks->substr(0, kBlockBytes), {id, 0}),
          .second = std::max(look_at(blocks->substr(kBlockBytes), {id, kBlockBytes / kSectorBytes}).most,
                             head_gone_too_far(id, *blocks)),
          .oldest = std::nullopt};
      const bool is_whole = !head.written.damaged_sector && head.written.least == head.written.most;
      if (is_whole && head.written.most.value > 0) {
        const std::string contents = contents_of(*blocks, kBatchHeaderBytes + kRecordHeaderBytes);
        const auto record = decode_record(std::string_view(contents).substr(kBatchHeaderBytes));
        if (!record || record->kind != RecordKind::Segment) {
          return unknown(id, 0, "unknown segment header, written by a newer version");
        }
        head.oldest = BatchNumber{record->number};
      }
      heads_.push_back(head);
    }
    return {};
  }

  /// The head may lie where the second batch would tell that it is missing; 0: it does not.
  static BatchNumber head_gone_too_far(SegmentId id, std::string_view blocks) {
    return batch_of(blocks.substr(kBlockBytes, kSectorBytes), {id, 0}).value_or(BatchNumber{});
  }

  /// Of the segments that begin soundly, those from the oldest on that the newest one names.
  Step choose_live() {
    const Head* newest = nullptr;
    for (const Head& head : heads_) {
      if (head.oldest && (newest == nullptr || head.written.most > newest->written.most)) newest = &head;
    }
    if (newest == nullptr) return std::unexpected("no journal segment has a valid header");
    oldest_ = *newest->oldest;
    for (const Head& head : heads_) {
      if (head.oldest && head.written.most >= oldest_) {
        found_.live.push_back({.id = head.id, .first = head.written.most});
      } else {
        found_.free.push_back(head.id);
      }
    }
    std::ranges::sort(found_.live, {}, &LiveSegment::first);
    next_ = oldest_;
    return {};
  }

  Step read_live() {
    for (const LiveSegment& segment : found_.live) {
      if (segment.first != next_) {
        return damaged(segment.id, 0,
                       "begins with batch " + std::to_string(segment.first.value) + ", but batch " +
                           std::to_string(next_.value) + " is missing");
      }
      const auto bytes = files_.read(segment.id, 0, files_.segment_bytes);
      if (!bytes) return std::unexpected(bytes.error());
      found_.end = 0;
      while (found_.end < bytes->size()) {
        const auto more = read_batch(segment, *bytes);
        if (!more) return std::unexpected(more.error());
        if (!*more) break;
      }
      if (&segment == &found_.live.back()) return judge_end(segment.id, *bytes);
    }
    return {};
  }

  /// Whether a whole batch was there; then it is replayed.
  std::expected<bool, std::string> read_batch(const LiveSegment& segment, std::string_view bytes) {
    const std::uint64_t sector = found_.end / kSectorBytes;
    const SectorPlace place{segment.id, sector};
    if (batch_of(bytes.substr(found_.end, kSectorBytes), place) != next_) return false;
    const std::size_t records = wire::read_little(bytes, found_.end, kBatchHeaderBytes);
    const std::size_t size = batch_bytes(records);
    if (size > bytes.size() - found_.end) return damaged(segment.id, sector, "a batch exceeds its segment");
    const std::string_view sectors = bytes.substr(found_.end, size);
    const Written written = look_at(sectors, place);
    if (written.damaged_sector) return damaged(segment.id, *written.damaged_sector, "corrupt sector");
    if (written.least != written.most) return false;
    const std::string contents = contents_of(sectors, kBatchHeaderBytes + records);
    std::string_view rest = std::string_view(contents).substr(kBatchHeaderBytes);
    while (!rest.empty()) {
      const auto record = decode_record(rest);
      if (!record) return unknown(segment.id, sector, record.error());
      const auto taken = replays_[record->group].take(*record);
      if (!taken) return damaged(segment.id, sector, taken.error());
      found_.needs.take(*record, segment.first);
      if (record->kind == RecordKind::Segment && record->term != Term{} && &segment == &found_.live.back())
        successors_.push_back({record->term.value});
      rest.remove_prefix(kRecordHeaderBytes + record->content.size());
    }
    found_.end += size;
    next_ = next_.next();
    return true;
  }

  /// Behind the last whole batch: nothing newer, or one batch that was torn.
  Step judge_end(SegmentId id, std::string_view bytes) {
    std::optional<std::uint64_t> torn_to;
    for (std::uint64_t at = found_.end; at < bytes.size(); at += kSectorBytes) {
      const std::uint64_t sector = at / kSectorBytes;
      const auto batch = batch_of(bytes.substr(at, kSectorBytes), {id, sector});
      if (!batch && at == found_.end) {
        return damaged(id, sector, "corrupt sector where an acknowledged batch may begin");
      }
      // A write that went too far may lie where the ones after it would tell that it is missing.
      if (!batch && was_meant_for_end(id, bytes.substr(at, kSectorBytes)))
        return damaged(id, sector,
                       "batch " + std::to_string(next_.value) + " was written at the wrong offset");
      if (!batch || *batch < next_) continue;
      if (*batch > next_) return damaged(id, sector, missing_before(*batch));
      torn_to = at;
    }
    if (torn_to) {
      const std::uint64_t to = (*torn_to / kBlockBytes + 1) * kBlockBytes;
      found_.torn.push_back({.segment = id, .offset = found_.end, .bytes = to - found_.end});
    }
    return {};
  }

  bool was_meant_for_end(SegmentId id, std::string_view sector) const {
    return batch_of(sector, {id, found_.end / kSectorBytes}) == next_;
  }

  std::string missing_before(BatchNumber batch) const {
    return "batch " + std::to_string(batch.value) + " is present, but batch " + std::to_string(next_.value) +
           " is incomplete";
  }

  /// The other segments: one that was being begun, or what no longer counts; else damage.
  Step judge_other_heads() {
    for (const Head& head : heads_) {
      // A segment's second batch is written when its head is durable: here the head was lost.
      if (head.second >= next_ && head.id != found_.live.back().id) {
        return damaged(head.id, kBlockBytes / kSectorBytes, missing_before(head.second));
      }
      if (head.oldest) continue;
      const bool was_begun = head.written.most == next_;
      if (head.written.damaged_sector) {
        // Without a single sound sector nobody knows whether it counted.
        const bool is_known = head.written.least <= head.written.most;
        if (is_known && head.written.most < oldest_) continue;
        return damaged(head.id, *head.written.damaged_sector, "corrupt sector");
      }
      if (head.written.most > next_) return damaged(head.id, 0, missing_before(head.written.most));
      if (was_begun) found_.torn.push_back({.segment = head.id, .offset = 0, .bytes = kBlockBytes});
      if (!was_begun && head.written.most >= oldest_) {
        return damaged(head.id, 0, "an acknowledged batch was overwritten by an older one");
      }
    }
    return {};
  }

  /// Nobody knows whether a missing successor was still blank. One that is there must be the next to be used.
  Step find_successor() {
    for (const SegmentId id : successors_) {
      if (std::ranges::count(files_.ids, id) == 0)
        return std::unexpected("segment " + std::to_string(id.value) +
                               " is missing, and may have held the newest batches");
      const auto spare = std::ranges::find(found_.free, id);
      if (spare != found_.free.end()) std::rotate(found_.free.begin(), spare, spare + 1);
    }
    return {};
  }

  Step finish() {
    for (auto& [group, replay] : replays_) {
      auto log = replay.finish();
      if (!log) return std::unexpected(log.error());
      found_.logs.emplace(group, *std::move(log));
    }
    found_.last = next_.previous();
    return {};
  }

  const SegmentFiles& files_;
  std::vector<Head> heads_;
  BatchNumber oldest_;
  /// Those that the newest segment names.
  std::vector<SegmentId> successors_;
  /// The batch that comes next.
  BatchNumber next_;
  std::map<GroupId, Replay> replays_{{kFirstGroup, {}}};
  Recovered found_;
  bool is_of_later_version_ = false;
};

}  // namespace

std::expected<Recovered, Damage> recover(const SegmentFiles& files) { return Recovery(files).run(); }

}  // namespace pawl::journal
