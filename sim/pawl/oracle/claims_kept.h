#pragma once
// Judges that what nodes keep of claims on locks ends with them: a line that nobody stands in any more is
// gone, and a leader's book of leases (core/node/group/lease_book.h) holds none that was over long ago.

#include <cstdint>
#include <deque>
#include <set>
#include <utility>
#include <vector>

#include "sim/oracle/findings.h"
#include "sim/pawl/oracle/step_seen.h"

namespace pawl::sim {

class ClaimsKept {
 public:
  ClaimsKept(std::uint32_t nodes, Findings& findings) : findings_(&findings), leaders_(nodes + 1) {}

  void stepped(const NodeStep& step);

 private:
  struct Expiries {
    LogIndex index;
    /// By then every request of the entry, and of those before it, has run or was refused.
    ClusterTime deadline;
    std::uint64_t count = 0;
  };
  /// What a leader has shown since it leads: every one begins a book of its own.
  struct Leader {
    std::uint64_t life = 0;
    Term term;
    LogIndex applied{};
    std::set<machine::LockRowKey> claims{};
    /// How many of them ended, and when.
    std::deque<std::pair<Instant, std::uint64_t>> ended{};
    /// The entries in which it has ended leases, for as long as it may still track those.
    std::deque<Expiries> expiries{};
    /// The longest that a lease may go on in the log.
    Duration longest{};
  };

  static void note_entries(const NodeStep& step, Leader& leader);
  void count(const NodeStep& step, Leader& leader, bool is_first);
  void check_book(const NodeStep& step, Leader& leader) const;

  Findings* findings_;
  /// By node.
  std::vector<Leader> leaders_;
};

}  // namespace pawl::sim
