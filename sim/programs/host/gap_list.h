#pragma once
// What the simulator has refused the programs of one host. Every failure of the host ends with this list,
// because the fault may be the simulator's.

#include <string>
#include <vector>

#include "sim/linux/process.h"

namespace pawl::sim::external {

class GapList {
 public:
  /// Returns whether the gap is new.
  bool add(const Gap& gap);
  /// Such as "; the simulator refused java: inotify_init, /proc/self/stat", latest first. Empty without gaps.
  std::string text() const;

 private:
  /// Oldest first.
  std::vector<Gap> gaps_;
};

/// A line for the trace.
std::string gap_note(const Gap& gap);

}  // namespace pawl::sim::external
