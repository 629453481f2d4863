#pragma once
// Checks that each client of a partitioned log moves forward through it without skipping records.

#include "checker/workloads/partitions.h"

namespace pawl::checker {

/// Named as in Jepsen; "int" means within one operation.
struct LogClientFindings {
  // Provisional, because a later subscribe makes these two legal.
  Tally poll_skip{.word = "poll-skip", .weight = Weight::Wrong, .is_provisional = true};
  Tally nonmonotonic_poll{.word = "nonmonotonic-poll", .weight = Weight::Wrong, .is_provisional = true};
  Tally int_poll_skip{.word = "int-poll-skip", .weight = Weight::Wrong};
  Tally int_nonmonotonic_poll{.word = "int-nonmonotonic-poll", .weight = Weight::Wrong};
  Tally nonmonotonic_send{.word = "nonmonotonic-send", .weight = Weight::Wrong};
};

LogClientFindings follow_log_clients(const WorkloadQuestion& question, LogPartitions& partitions);

}  // namespace pawl::checker
