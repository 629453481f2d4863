#pragma once
// Which log entries a node keeps for archivers, by their reports.

#include <span>
#include <vector>

#include "core/base/ids.h"
#include "core/base/time.h"

namespace pawl::recovery {

/// An archiver that has not reported for this long is taken to be gone.
inline constexpr Duration kArchiverAbsenceMax = seconds(24L * 3600);

class KeptLog {
 public:
  /// Notes the index of the last entry that an archiver has of each group.
  void add_report(std::span<const std::uint64_t> indexes, Instant now);

  /// Several archivers may follow one cluster, so this is the lowest index of the recent reports. It is 0
  /// before the first report, because a node that has just started does not know how far the archivers are.
  LogIndex needed_after(GroupId group) const;

 private:
  /// The lowest indexes of the present period, and those of the period before it.
  std::vector<std::uint64_t> present_;
  std::vector<std::uint64_t> previous_;
  Instant period_ends_{INT64_MIN};
};

}  // namespace pawl::recovery
