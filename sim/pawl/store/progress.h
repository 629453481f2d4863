#pragma once
// Checks what one group's entries cost, and which requests they make wait. Faults change neither.

#include <cstdint>
#include <map>
#include <set>
#include <string>

#include "sim/oracle/findings.h"
#include "sim/pawl/store/replay.h"

namespace pawl::sim {

/// Only its bystander uses names and a space with these prefixes. Others may name the lock as their guard.
inline constexpr std::string_view kBystanderKeys = "~keys";
inline constexpr std::string_view kBystanderLock = "~lock";
inline constexpr std::string_view kBystanderSpace = "bystander";

class ProgressChecks {
 public:
  explicit ProgressChecks(Findings& findings) : findings_(&findings) {}

  void observe(const GroupReplay::Step& step, const machine::Rules& rules);

 private:
  void check_bystander(const machine::Request& queued) const;
  void check_order(const GroupReplay::Executed& done) const;
  void check_bytes(const GroupReplay::Executed& done, std::uint64_t visits_max);
  void check_work(const GroupReplay::Step& step, std::uint64_t visits_max);
  void check_total_work(const GroupReplay::Step& step, std::uint64_t visits_max);

  Findings* findings_;
  /// By ticket.
  std::map<std::uint64_t, machine::Request> queued_;
  /// Of the current entry: what its requests visited.
  std::uint64_t visits_ = 0;
  /// And the bytes of large values that they returned or produced by appending.
  std::uint64_t bytes_ = 0;
  /// All that it has visited, expiry included, and the most that it may have.
  std::uint64_t total_visits_ = 0;
  std::uint64_t total_visits_max_ = 0;
};

}  // namespace pawl::sim
