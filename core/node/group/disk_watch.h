#pragma once
// What a node knows of its own disk. A disk that hangs or fills up fails nothing, so somebody has to notice.
// The node sees itself how long its writes are under way; how much room there is, its host tells it.

#include <algorithm>
#include <cstdint>
#include <list>
#include <optional>

#include "core/base/ids.h"
#include "core/base/time.h"

namespace pawl::node {

struct DiskLimits {
  /// A disk that makes no progress with a write for so long is named.
  Duration hangs = seconds(1);
  /// A leader hands over when its disk has hung for so long, or when half of `unwritten_bytes_max` waits.
  Duration patience = seconds(5);
  /// Entries that wait for this node's disk, in bytes; a leader with more refuses requests as Overloaded.
  std::uint64_t unwritten_bytes_max = 64U << 20U;
  /// With less room than this the node warns.
  std::uint64_t room_warned_bytes = 1U << 30U;
  /// With less than this it takes no changes any more, until there is a quarter more again.
  std::uint64_t room_least_bytes = 96U << 20U;
};

/// What the node's disk quota (core/node/disk_quota.h) leaves for the writes of one group.
struct DiskAllowance {
  /// By how much the data may still grow.
  std::uint64_t room_bytes = UINT64_MAX / 4;
  /// Of the requests in the other groups that are not applied yet.
  std::uint64_t pending_bytes = 0;
  /// Idempotency records with free-form keys cannot be evicted, and have used up their part of the volume.
  bool refuses_free_form_keys = false;
};

/// News of the node's own disk, for people.
struct DiskNews {
  enum class What : std::uint8_t { Hangs, GoesOn, HasLittleRoom, IsFull, HasRoomAgain };
  What what = What::Hangs;
  /// Hangs and GoesOn: for how long it has made, or made, no progress.
  Duration after{};
  /// The others: what is left.
  std::uint64_t room_bytes = 0;
};

/// A write for which the disk made no progress for at least DiskLimits::hangs.
struct SlowWrite {
  Instant ended{};
  Duration took{};
};

class DiskWatch {
 public:
  explicit DiskWatch(const DiskLimits& limits) : limits_(limits) {}

  /// A write that somebody waits for goes to the disk, with so many bytes of entries.
  void writes(Instant now, PersistSeq seq, std::uint64_t bytes);
  /// Every write up to `seq` is durable.
  std::optional<DiskNews> persisted(Instant now, PersistSeq seq);
  /// So many bytes can still be written.
  std::optional<DiskNews> has_room(std::uint64_t bytes);
  /// Time has passed; call it in every step.
  std::optional<DiskNews> look(Instant now);

  /// No changes may be taken: there is too little room, or too much waits for the disk.
  bool is_full() const { return room_ == Room::None; }
  /// A read that needs an entry is short, and may use what a full disk has in reserve.
  bool has_room_for_reads() const { return room_bytes_ >= limits_.room_least_bytes / 8; }
  bool is_behind() const { return unwritten_bytes_ >= limits_.unwritten_bytes_max; }
  bool hangs() const { return hangs_; }
  SlowWrite last_slow_write() const { return slow_write_; }
  /// Whether another node had better lead.
  bool is_unfit(Instant now) const;
  /// When look() or is_unfit() has something new to say; never a moment that is over.
  Instant wake_at(Instant now) const;

 private:
  enum class Room : std::uint8_t { Enough, Little, None };
  struct Write {
    PersistSeq seq;
    Instant given_at;
    std::uint64_t bytes = 0;
  };

  /// Since when the disk has made no progress with what is under way.
  Instant stands_since() const { return std::max(under_way_.front().given_at, progressed_at_); }

  DiskLimits limits_;
  std::list<Write> under_way_;
  Instant progressed_at_;
  std::uint64_t unwritten_bytes_ = 0;
  bool hangs_ = false;
  SlowWrite slow_write_;
  Room room_ = Room::Enough;
  std::uint64_t room_bytes_ = UINT64_MAX;
};

}  // namespace pawl::node
