#pragma once
// What a journal's files say, after whatever happened to them. Either every acknowledged batch is there, or
// it is damage.
//
// Each batch is one write, begun when the one before it was durable; so a power cut leaves at most one batch
// torn, and that one was never acknowledged. Its sectors are old or new, all of them valid. What a disk
// damaged is not valid. Where the next batch would begin stands either an older sector (there is none), a
// newer one (there is, whole or torn), or an invalid one: then nobody knows, and that is damage, too.

#include <cstdint>
#include <expected>
#include <functional>
#include <map>
#include <string>
#include <string_view>
#include <vector>

#include "core/journal/needs.h"
#include "core/journal/replay.h"
#include "core/journal/sector.h"

namespace pawl::journal {

struct SegmentFiles {
  std::vector<SegmentId> ids;
  /// Of each: a multiple of kBlockBytes.
  std::uint64_t segment_bytes = 0;
  /// So many bytes of a segment from `offset` on, valid until the next call. Error: why they cannot be read.
  std::function<std::expected<std::string_view, std::string>(SegmentId, std::uint64_t offset,
                                                             std::uint64_t bytes)>
      read;
};

/// A segment that still counts.
struct LiveSegment {
  SegmentId id;
  BatchNumber first;
  bool operator==(const LiveSegment&) const = default;
};

/// Where a batch was torn. Before the next batch is written, all of it must be blank again.
struct TornArea {
  SegmentId segment;
  std::uint64_t offset = 0;
  std::uint64_t bytes = 0;
};

struct Recovered {
  /// Group 0 is always there.
  std::map<GroupId, StoredLog> logs;
  Needs needs;
  /// In the order of their batches.
  std::vector<LiveSegment> live;
  std::vector<SegmentId> free;
  /// The last batch, and where it ends in the last live segment.
  BatchNumber last;
  std::uint64_t end = 0;
  std::vector<TornArea> torn;
};

struct Damage {
  /// Names the segment and the place in it.
  std::string what;
  /// Each log is sound up to there; of later entries nobody knows. Group 0 is always there.
  std::map<GroupId, LogIndex> sound_to;
  /// Every checksum is right, and this version does not know what is said there: no disk is to blame.
  bool is_of_later_version = false;
};

std::expected<Recovered, Damage> recover(const SegmentFiles& files);

}  // namespace pawl::journal
