#pragma once
// An extra replica of one group that applies committed entries one request at a time. It shows in which order
// the real code runs requests, and what it stores. The oracle checks all of that against the model.

#include <functional>
#include <map>
#include <vector>

#include "core/machine/state_machine.h"
#include "core/node/command.h"

namespace pawl::sim {

class GroupReplay {
 public:
  struct Executed {
    machine::Request request;
    machine::Outcome outcome;
  };
  /// The effects of one request, or of the start of an entry.
  struct Step {
    /// None if it was queued.
    std::optional<Executed> request{};
    std::vector<Executed> dequeued{};
    /// New versions of keys, in their order within each space.
    std::vector<machine::StoreRow> versions{};
  };

  /// Applies the next entry; `command` is null for Raft's own.
  void apply(const Command* command, const std::function<void(const Step&)>& observe);

  const machine::StateMachine& machine() const { return machine_; }
  /// Of the latest entry.
  const machine::ApplyContext& context() const { return context_; }

 private:
  Step collect(std::optional<Executed> request);

  machine::StateMachine machine_;
  machine::ApplyContext context_{};
  /// By ticket.
  std::map<std::uint64_t, machine::Request> queued_;
};

}  // namespace pawl::sim
