#pragma once
// What an optimistic transaction keeps from one attempt to the next, so that it cannot starve: after a
// conflict it asks the leaders for a turn on the keys that it read (core/node/group/turns.h).

#include <cstdint>
#include <set>
#include <span>
#include <variant>
#include <vector>

#include "core/machine/commit/operations.h"

namespace pawl::transactions {

using Ask = std::variant<machine::Request, machine::Query>;

struct Ticket {
  /// When the first attempt began, in microseconds of the wall clock. It only orders turns.
  std::uint64_t age = 0;
  std::uint32_t conflicts = 0;
  /// Of the current turn, for Receipt::pin_owner; 0 without one.
  std::uint64_t owner = 0;
  /// Where it may have a turn. They may come from a client.
  std::set<GroupId> groups{};

  /// Counts a conflict, and returns the requests for the next turn. Send them one after another, which rules
  /// out deadlock, and call requested() for each. The first turn covers only the contended conditions.
  std::vector<machine::Request> next_turn(std::span<const machine::Condition> reads,
                                          std::uint64_t group_count, std::uint64_t fresh_id,
                                          std::uint32_t duration_ms = commit::kPinMsMax);
  void requested(const machine::Request& pin);
  /// A commit ends the turns in the groups where it writes.
  void committed(const machine::Transaction& transaction, std::uint64_t group_count);
  /// The requests that end the turn. Nobody needs to wait for them, because turns also expire.
  std::vector<machine::Request> end_turn(std::uint64_t group_count);
};

std::uint64_t age_at(WallTime now);

}  // namespace pawl::transactions
