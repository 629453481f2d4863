#pragma once
// The whole cluster as one database that runs one request at a time, and reads of it. It has no holds, queues
// or votes, and uses only the message types of core/machine/store.

#include <deque>

#include "sim/pawl/store/failure.h"
#include "sim/pawl/store/key_history.h"
#include "sim/pawl/store/lock_state.h"
#include "sim/pawl/store/sequence_model.h"
#include "sim/pawl/store/stream_model.h"

namespace pawl::sim::model {

/// In an expected response, stands for a group's clock, which the model does not predict.
inline constexpr std::uint64_t kAnyRevision = 0;

/// An import that is under way.
struct Import {
  std::uint64_t step = 0;
  std::string progress{};
  /// Of the space.
  std::uint64_t revision = 0;
  /// Of any key that was imported; 0 before the first.
  std::uint64_t highest = 0;
};

/// Everything except keys.
struct Objects {
  Sequences sequences{};
  std::map<std::string, Expiry> sequence_expiries{};
  LockState locks{};
  Counters counters{};
  /// The requested compaction of each named space.
  std::map<std::string, store::CompactRequest> compactions{};
  /// The highest commit timestamp so far.
  std::uint64_t timestamp = 0;
  Streams streams{};
  /// The last number of each prefix of sequential keys.
  std::map<KeyName, std::uint64_t> key_counters{};
  std::map<GroupId, std::uint64_t> number_floors{};
  /// The named spaces that were written or compacted, and have not been erased since. True: it is deleted.
  std::map<std::string, bool> spaces{};
  /// By space.
  std::map<std::string, Import> imports{};
  /// By space: where its latest import has left it.
  std::map<std::string, std::uint64_t> imported_revisions{};

  std::optional<machine::Sequence> sequence(const KeyName& name) const;
  const machine::Lock* holder(const machine::Guard& guard) const { return locks.holder(guard); }
  store::CompactRequest compaction(const std::string& space) const;
};

/// How much history a group has discarded.
struct Horizon {
  std::uint64_t first_read = 0;
  std::uint64_t first_event = 0;
  std::uint64_t dropped_timestamp = 0;
};

struct ClusterState {
  KeyHistory keys;
  /// After each request of the serial order.
  std::deque<Objects> objects{Objects{}};
  std::map<std::pair<std::string, GroupId>, Horizon> horizons{};
  /// By group: that of a space which starts above deleted ones.
  std::map<GroupId, Horizon> floors{};
  std::uint64_t visits_max = kVisitsMax;

  std::uint64_t serial() const { return objects.size() - 1; }
  /// The highest among the groups that can hold the keys.
  Horizon horizon(const KeySet& selected) const;
};

/// The state after one request of the serial order.
struct StateView {
  const ClusterState& state;
  std::uint64_t serial;
  /// Times to live count from here.
  ClusterTime now;

  machine::Outcome read(const machine::Query& query) const;
  /// `doubts_history` decides an UNCHANGED_SINCE whose history is compacted or in another group.
  bool holds(const machine::Condition& condition, bool doubts_history) const;
  /// The branch that the conditions choose, or why they choose none.
  std::expected<machine::Branch, ErrorCode> choose(const machine::Transaction& transaction,
                                                   bool doubts_history) const;
  /// The key or sequence of that name.
  std::optional<store::KeyValue> entry(const KeyName& name) const;
  Expiry expiry(const KeyName& name) const;
  std::uint64_t revision(const std::string& space) const;
  bool is_importing(std::string_view space) const {
    return state.objects[serial].imports.contains(std::string(space));
  }
};

/// Makes the page end before `next`, unless it ends earlier.
void end_page_at(std::string next, store::ScanKeysReply& page);

/// Whether a response is the expected one.
bool matches(const machine::Outcome& expected, const machine::Outcome& actual);

}  // namespace pawl::sim::model
