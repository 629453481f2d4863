#pragma once
// Logs deletions of ranges, sequences and streams, so that an operator can tell when they happened and undo
// them. Belongs to the loop's thread.

#include <cstdint>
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
};

class DeletionLog {
 public:
  DeletionLog(const node::Node& node, const Log& log) : node_(node), log_(log) {}

  /// Whether the deletion of a name concerns a sequence is judged by this node's replica.
  void find_in(const machine::Request& request, std::vector<Deletion>& deletions) const;
  /// Logs those that have happened, or may have.
  void write(const std::vector<Deletion>& deletions, const Caller& caller, const machine::Outcome& outcome,
             Instant now);
  /// Only a replica knows the last value.
  void write(const node::SequenceDeleted& deleted, Instant now);

 private:
  static constexpr int kLinesPerSecond = 100;

  void find_in_step(const auto& step, Deletion deletion, std::vector<Deletion>& deletions) const;

  const node::Node& node_;
  Log log_;
  // Apart, so that frequent deletions of counters do not hide that of a range.
  LineBudget range_lines_{kLinesPerSecond};
  LineBudget sequence_lines_{kLinesPerSecond};
  LineBudget stream_lines_{kLinesPerSecond};
  LineBudget value_lines_{kLinesPerSecond};
};

}  // namespace pawl::real
