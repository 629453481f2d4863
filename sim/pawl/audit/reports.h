#pragma once
// Checks what a node tells its operator and its peers against what it was given: the events and status of its
// disk, the entries that it has applied, its totals, and the terms that it confirms for reads.

#include <cstdint>
#include <deque>
#include <span>
#include <string>
#include <utility>
#include <vector>

#include "sim/pawl/oracle/step_seen.h"

namespace pawl::sim {

/// Of one group on one process. Each function returns what is wrong, or nothing.
class GroupReports {
 public:
  GroupReports(const node::DiskLimits& limits, const node::Status& at_boot)
      : limits_(limits), before_(at_boot) {}

  /// `persist` is the group's part of the step's write, or null.
  std::string stepped(Instant now, const GroupStep& step, const node::Group& group,
                      const node::Persist* persist);
  /// Call it before stepped() for the same step.
  std::string check_confirmation(const node::TermCheck& sent) const;
  /// Whether the step has applied the entry at its applied index, as opposed to installing a snapshot. Call
  /// it before stepped().
  bool has_applied_entries(const GroupStep& step, const node::Persist* persist) const;
  bool has_stepped() const { return has_stepped_; }

 private:
  std::string check_hang(Instant now, const GroupStep& step, const node::Persist* persist);
  std::string check_free_space(const GroupStep& step);
  std::string check_applied(const GroupStep& step, const node::Group& group) const;

  node::DiskLimits limits_;
  node::Status before_;
  bool has_stepped_ = false;
  /// The writes that must be synced, and when each began.
  std::deque<std::pair<PersistSeq, Instant>> writes_;
  Instant progressed_at_;
  std::uint64_t free_bytes_ = UINT64_MAX;
  // As the events so far say.
  bool is_said_to_hang_ = false;
  bool is_said_to_be_full_ = false;
};

/// Once every group has taken a step.
std::string check_totals(const node::Node& node, std::span<const GroupStep> groups);

}  // namespace pawl::sim
