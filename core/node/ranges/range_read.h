#pragma once
// A read of keys in a ranged space. With one owner it is one request. A scan over several owners takes a
// snapshot timestamp, and visits them in key order.

#include <optional>

#include "core/node/commit/snapshot_read.h"
#include "core/node/ranges/range_cache.h"

namespace pawl::node {

class RangeRead {
 public:
  RangeRead(machine::StoreOperation operation, std::uint64_t groups, const RangeCache& cache);

  void start(TaskOutput& out);
  void on_outcome(GroupId group, machine::Outcome outcome, TaskOutput& out);

 private:
  enum class Phase : std::uint8_t { Clocks, Lookup, Reading };

  void ask(Phase phase, machine::StoreOperation operation, std::optional<GroupId> group, TaskOutput& out);
  void on_clocks(const machine::Answer& answer, TaskOutput& out);
  void on_directory(const machine::Outcome& outcome, TaskOutput& out);
  void on_piece(const machine::Answer& answer, TaskOutput& out);

  machine::StoreOperation operation_;
  std::uint64_t groups_;
  std::string space_;
  /// The client gave the timestamp.
  bool is_historical_;
  Directory directory_;
  Pieces<machine::StoreOperation> pieces_;
  std::size_t pieces_read_ = 0;
  store::StepResult merged_;
  std::uint32_t lookups_ = 0;
  Phase phase_ = Phase::Reading;
  std::optional<SnapshotRead> current_;
};

}  // namespace pawl::node
