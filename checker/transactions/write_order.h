#pragma once
// An order of all transactions in which every read is explained, where the reads leave the order of some
// writes open. What follows is inferred first: if one order of two writes makes a cycle, the other is right.
// What is still open then is tried in the order of time, and taken back where that goes wrong.

#include <cstdint>
#include <functional>
#include <optional>
#include <span>
#include <vector>

#include "checker/transactions/graph.h"

namespace pawl::checker {

/// A transaction takes its snapshot, or takes effect. Where both are one, only the second is told.
struct Moment {
  TxnId txn = 0;
  bool is_begin = false;
};

struct WriteOrder {
  enum class Answer : std::uint8_t { Found, Impossible, Unknown };
  Answer answer = Answer::Unknown;
  std::vector<Moment> order = {};  ///< if found
  TxnId near = 0;                  ///< if impossible: one of those that contradict each other, or beside them
};

struct WriteOrderLimits {
  /// Words of memory, and steps of work.
  std::uint64_t words_max = std::uint64_t{1} << 24;
  std::uint64_t work_max = std::uint64_t{1} << 32;
  /// Where the level has no time: only orders are looked for that stray from it by so many events at most.
  /// That is less work; what is impossible then may be possible all the same.
  std::optional<EventNumber> stray_max = {};
  /// The search gives up once this returns true. May be empty.
  std::function<bool()> is_over = {};
};

/// `members` took effect and are sorted; the level is one of snapshots or serial.
WriteOrder order_writes(const TransactionLog& log, const Versions& versions, std::span<const TxnId> members,
                        Level level, const WriteOrderLimits& limits);

}  // namespace pawl::checker
