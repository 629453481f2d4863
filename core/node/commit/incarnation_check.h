#pragma once
// Marks the stored response to a transaction across groups (core/machine/sequences/replay.h). The group that
// keeps the record knows neither the sequences' names nor their state, so the coordinator reads them.

#include <cstdint>
#include <set>
#include <string>

#include "core/node/commit/task.h"

namespace pawl::node {

class IncarnationCheck {
 public:
  /// `unused` is what the retry would have returned as a new request. An incarnation that appears there still
  /// exists, so most retries need no read.
  IncarnationCheck(machine::Operation operation, machine::Outcome stored, const machine::Outcome& unused,
                   std::uint64_t groups);

  void start(TaskOutput& out);
  /// A read that fails must not withhold the stored response, which then lacks the remaining marks.
  void on_outcome(GroupId group, const machine::Outcome& outcome, TaskOutput& out);

 private:
  machine::Operation operation_;
  machine::Outcome response_;
  std::uint64_t groups_;
  /// The first is being read.
  std::set<std::string> unread_;
};

}  // namespace pawl::node
