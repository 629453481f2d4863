#pragma once
// Logs deletions of ranges, sequences and streams, and alterations that set a sequence back, so that an
// operator can tell when they happened and undo them. Belongs to the loop's thread.
//
// Only the node that a client has asked knows the user, and only a replica knows a sequence's last value. So
// the line for a sequence waits until this node's replica has applied the change.

#include <cstdint>
#include <deque>
#include <optional>
#include <string>
#include <vector>

#include "core/node/node.h"
#include "real/base/line_budget.h"
#include "real/base/log.h"
#include "real/host/caller.h"

namespace pawl::real {

/// What a request will delete if its branch runs.
struct Deletion {
  machine::Branch branch = machine::Branch::Then;
  /// Of its step in the branch.
  std::size_t position = 0;
  /// Both are empty for a range.
  std::string sequence{};
  std::string stream{};
  std::string space{};
  std::string prefix{};
  std::string start{};
  std::string end{};
  /// The sequence is altered, and may go back.
  bool is_rewind = false;
};

class DeletionLog {
 public:
  DeletionLog(const node::Node& node, const Log& log) : node_(node), log_(log) {}

  /// Whether the deletion of a name concerns a sequence is judged by this node's replica.
  void find_in(const machine::Request& request, std::vector<Deletion>& deletions) const;
  /// Logs those that have happened, or may have.
  void write(const std::vector<Deletion>& deletions, const Caller& caller, const machine::Outcome& outcome,
             Instant arrived_at, Instant now);
  /// This node's replica has applied it, whichever node was asked.
  void write(const node::SequenceDeleted& deleted, Instant now);
  /// Writes the lines that have waited too long for a last value.
  void write_overdue(Instant now) {
    while (!waiting_.empty() && waiting_.front().due <= now) give_up_on_first();
  }
  Instant wake_at() const { return waiting_.empty() ? kNever : waiting_.front().due; }

 private:
  static constexpr int kLinesPerSecond = 100;

  struct SequenceLine {
    std::string name;
    bool is_rewind = false;
    std::string user;
    std::string address;
    std::string_view result;
    std::uint64_t suppressed = 0;
    Instant due;
  };
  struct AppliedChange {
    node::SequenceDeleted change;
    Instant at;
  };

  void write_when_applied(SequenceLine line, Instant arrived_at);
  void write_line(const SequenceLine& line, const node::SequenceDeleted* change) const;
  void give_up_on_first();
  void find_in_step(const auto& step, Deletion deletion, std::vector<Deletion>& deletions) const;

  const node::Node& node_;
  Log log_;
  // Apart, so that frequent deletions of counters do not hide that of a range.
  LineBudget range_lines_{kLinesPerSecond};
  LineBudget sequence_lines_{kLinesPerSecond};
  LineBudget rewind_lines_{kLinesPerSecond};
  LineBudget stream_lines_{kLinesPerSecond};
  LineBudget value_lines_{kLinesPerSecond};
  LineBudget rewound_value_lines_{kLinesPerSecond};
  /// The budgets bound its length.
  std::deque<SequenceLine> waiting_;
  /// The latest changes that no line has waited for, because a response can come after its change.
  std::deque<AppliedChange> applied_;
};

}  // namespace pawl::real
