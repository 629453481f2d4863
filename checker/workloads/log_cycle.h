#pragma once
// Finds circular information flow (G1c) among the transactions of a partitioned log.

#include "checker/workloads/partitions.h"

namespace pawl::checker {

/// Reports one cycle, if there is any, in which each operation polled a value that the previous one sent, or
/// was invoked after the previous one completed.
Tally find_log_cycle(const WorkloadQuestion& question, const LogPartitions& partitions);

}  // namespace pawl::checker
