#pragma once
// Checks that an outage ends no lease, and that nothing else extends one. The models take an entry's word for
// the outage before it, so this oracle finds the outages itself, from the terms and times of the committed
// log.

#include <cstdint>
#include <map>
#include <optional>
#include <string>
#include <utility>

#include "sim/oracle/findings.h"
#include "sim/pawl/oracle/committed_entry.h"
#include "sim/pawl/oracle/log_book.h"
#include "sim/pawl/oracle/log_wait.h"
#include "sim/pawl/oracle/step_seen.h"

namespace pawl::sim {

class LeaseGrace {
 public:
  /// The log begins behind `begin`.
  LeaseGrace(const node::Options& options, LogIndex begin, Findings& findings);

  /// Slow work is an outage too, which the log does not show.
  void stepped(const NodeStep& step);
  /// Reads the committed log up to `last`. What the earlier entries did to locks has been reported.
  void read_log(const LogBook& logs, LogIndex last);
  void committed(const LogBook& logs, const CommittedEntry& entry);

 private:
  struct Process {
    std::uint64_t life = 0;
    LogIndex last{};
    Duration slow_time{};
    /// The applied index while an entry is half applied, and since when.
    std::optional<std::pair<LogIndex, Instant>> applying{};
    /// Its latest uninterrupted slow work.
    Instant slow_from{};
    Instant slow_until{INT64_MIN / 2};
    LogWait log_wait{};
  };
  using Claim = std::pair<std::string, std::uint64_t>;
  struct Holder {
    /// The shortest one that it has asked for.
    Duration lease{};
    /// The log lets it hold the lock at least until then.
    ClusterTime ends{};
    ClusterTime grace_ends{};
    /// The log has the leader's release of it, which may wait for a hold.
    bool is_ending = false;
    /// The entries that have made up for slow work since its last logged renewal.
    std::uint32_t slow_work_graces = 0;
  };

  void begin_entry(Term term, const Command& command);
  void note_renewals(const CommittedEntry& entry);

  Findings* findings_;
  /// A leader that logs nothing for longer while a lease runs is not serving; zero: no limit.
  Duration silence_max_;
  Duration heartbeat_;
  std::map<NodeId, Process> processes_;
  /// For the entries that a leader appended during or just after slow work: how long that work took.
  std::map<std::pair<Term, LogIndex>, Duration> slow_work_before_;
  LogIndex index_;
  /// Of the latest entry with a command.
  Term term_;
  ClusterTime now_;
  std::map<Claim, Holder> holders_;
};

}  // namespace pawl::sim
