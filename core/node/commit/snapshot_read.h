#pragma once
// A read of the store that involves other groups' clocks. A scan over all groups first asks for their clocks,
// and then reads each group as of the highest. A historical read of one group needs the clocks only if that
// group takes the timestamp for a future one.

#include <cstdint>
#include <map>
#include <optional>

#include "core/machine/store/operations.h"
#include "core/node/commit/task.h"

namespace pawl::node {

class SnapshotRead {
 public:
  SnapshotRead(machine::StoreOperation operation, std::uint64_t groups, std::optional<GroupId> target);

  void start(TaskOutput& out);
  void on_outcome(GroupId group, machine::Outcome outcome, TaskOutput& out);

 private:
  enum class Phase : std::uint8_t { FirstTry, Clocks, Reading };

  void ask_for_clocks(TaskOutput& out);
  void ask_all_groups(Phase phase, machine::StoreOperation query, TaskOutput& out);
  void read(TaskOutput& out);

  machine::StoreOperation operation_;
  std::uint64_t groups_;
  /// None: all groups.
  std::optional<GroupId> target_;
  Phase phase_ = Phase::FirstTry;
  std::map<GroupId, std::uint64_t> clocks_;
  // Of the current phase.
  machine::StoreOperation asked_;
  std::size_t outstanding_ = 0;
  std::optional<store::StepResult> merged_;
  std::optional<Error> failure_;
};

}  // namespace pawl::node
