#pragma once
// What an archive shows to have been issued after the moment that is restored. The new cluster must repeat
// none of it.

#include <cstdint>
#include <map>
#include <span>
#include <string>
#include <utility>
#include <vector>

#include "core/machine/state_machine.h"
#include "core/recovery/group_state.h"

namespace pawl::recovery {

struct LaterValues {
  struct LaterSequence {
    machine::Sequence sequence;
    /// It has a time to live, so it was meant to start over one day.
    bool expires = false;
  };

  /// Notes the value that a sequence has reached. `mark` is as in suspension.h.
  void add_sequence(const machine::Sequence& sequence, std::uint64_t mark, bool expires = false);
  /// Notes a group at the end of a replay. `state` has the rows of `machine`. Group 0 comes first.
  void add_group(GroupState state, const machine::StateMachine& machine, std::uint64_t mark);

  /// Advances each sequence to its furthest value, and adds those that were created later.
  void raise_sequences(std::span<GroupState> restored) const;

  /// The furthest value of each name, apart for sequences that count down and up.
  std::map<std::pair<std::string, bool>, LaterSequence> sequences;
  /// The groups' counters and locks, without the keys of clients.
  std::vector<GroupState> states;
  std::uint64_t highest_revision = 0;
  /// The time up to which the archive was complete, in microseconds since 1970; 0 if there is no archive.
  std::uint64_t complete_us = 0;
};

}  // namespace pawl::recovery
