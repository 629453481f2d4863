#pragma once
// Checks both limits on what slow work does to a lease (docs/locks.md). The step after a slow one ends no
// lease that was running when that began, so a renewal that has waited is in time. And however busy the
// leader stays, a lease that nobody renews ends within three leases and four slow steps. A long wait
// for the disks is a slow step too. Without faults, it also bounds the time until each dead holder's lock
// passes on, however many leases end together.

#include <cstdint>
#include <map>
#include <optional>
#include <string>
#include <utility>

#include "sim/oracle/findings.h"
#include "sim/pawl/oracle/committed_entry.h"
#include "sim/pawl/oracle/lease_promises.h"
#include "sim/pawl/oracle/log_book.h"
#include "sim/pawl/oracle/log_wait.h"
#include "sim/pawl/oracle/step_seen.h"

namespace pawl::sim {

class LeaseBound {
 public:
  /// The log begins behind `begin`.
  LeaseBound(const node::Options& options, LogIndex begin, bool has_no_faults, Findings& findings);

  void stepped(const NodeStep& step);
  /// Reads the committed log up to `last`. What the earlier entries did to locks has been reported.
  void read_log(const LogBook& logs, LogIndex last);
  void committed(const LogBook& logs, const CommittedEntry& entry, const LeasePromises& promises);

 private:
  using Claim = std::pair<std::string, std::uint64_t>;
  struct Holder {
    /// The longest one that it has asked for.
    Duration lease{};
    /// When its lease ends in the log, without and with the extensions for slow work.
    ClusterTime due{};
    ClusterTime ends{};
    /// The entries since `due` in which the leader has ended other leases. One entry can end only a few.
    std::int64_t turns_waited = 0;
    /// How many claims had ended when its lease was first seen to be over.
    std::optional<std::int64_t> ended_before{};
  };
  struct Leadership {
    LogIndex last{};
    /// The longest time from making an entry to running its requests.
    Duration write_time{};
    /// The longest time between two entries of which the second makes up for slow work.
    Duration slow_step{};
    /// The leader could not log an expiry at some time.
    bool was_hindered = false;
    LogWait log_wait{};
    /// The longest wait for the log, and the latest one that was long enough for an outage.
    Duration longest_wait{};
    node::Stall stalled{};
  };

  void begin_entry(Term term, const Command& command);
  void check_overdue(const Claim& claim, const Holder& holder, const Leadership& leadership) const;
  void check_handover(const Claim& claim, const Holder& holder) const;

  Findings* findings_;
  bool has_no_faults_;
  /// As in LeaseGrace.
  Duration silence_max_;
  Duration heartbeat_;
  /// How long a request can wait for a transaction.
  Duration queue_time_max_;
  std::map<Term, Leadership> leaderships_;
  /// For the entries of a step that follows a slow one: when that began, at the latest.
  std::map<std::pair<Term, LogIndex>, SimTime> slow_step_before_;
  /// For the entries made during or right after a long wait for the log: how long that took.
  std::map<std::pair<Term, LogIndex>, Duration> wait_before_;
  std::int64_t claims_ended_ = 0;
  LogIndex index_;
  /// Of the latest entry with a command.
  Term term_;
  ClusterTime now_;
  std::map<Claim, Holder> holders_;
};

}  // namespace pawl::sim
