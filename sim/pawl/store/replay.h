#pragma once
// An extra replica of one group that reports each request of the committed entries. It shows in which order
// the real code runs requests, and what it stores. The oracle checks all of that against the model.

#include <functional>
#include <map>
#include <vector>

#include "core/machine/state_machine.h"
#include "core/node/command.h"
#include "sim/pawl/beginning.h"

namespace pawl::sim {

class GroupReplay {
 public:
  struct Executed {
    machine::Request request;
    machine::Outcome outcome;
    /// Not 0 if it was or is queued.
    std::uint64_t ticket = 0;
  };
  /// The effects of one request, or of the start or the end of an entry.
  struct Step {
    /// None if it was queued.
    std::optional<Executed> request{};
    std::optional<Executed> queued{};
    std::vector<Executed> dequeued{};
    bool begins_entry = false;
    std::uint64_t entry_requests = 0;
    /// With `queued`: the barrier of a backup holds the group, or waits for it.
    bool holds_whole_group = false;
    /// Keys that it visited.
    std::uint64_t visits = 0;
    /// The most of them without a pause.
    std::uint64_t unpaused_visits = 0;
    /// New versions of keys, in their order within each space.
    std::vector<machine::StoreRow> versions{};
  };

  GroupReplay(const Beginning& beginning, std::uint64_t locks_under_one_max);

  /// Applies the next entry; `command` is null for Raft's own.
  void apply(const Command* command, const std::function<void(const Step&)>& observe);

  const machine::StateMachine& machine() const { return machine_; }
  /// Of the latest entry.
  const machine::ApplyContext& context() const { return context_; }
  /// As model::Moment::clock.
  WallTime clock() const { return clock_; }

 private:
  void note_pause();
  Step collect(std::optional<Executed> request);

  machine::StateMachine machine_;
  machine::ApplyContext context_{};
  WallTime clock_;
  /// The latest time that several clocks have agreed on.
  WallTime calendar_;
  std::uint64_t visits_ = 0;
  /// The count at the last pause, and the most between two pauses of this step.
  std::uint64_t paused_at_ = 0;
  std::uint64_t unpaused_visits_ = 0;
  /// By ticket.
  std::map<std::uint64_t, machine::Request> queued_;
};

}  // namespace pawl::sim
