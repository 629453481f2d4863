#pragma once
// The state of a group as reported to hosts, metrics and oracles.

#include <cstdint>

#include "core/base/digest.h"
#include "core/base/ids.h"
#include "core/base/time.h"
#include "core/machine/store/boxes.h"
#include "core/node/group/disk_watch.h"
#include "core/raft/raft.h"

namespace pawl::node {

struct Status {
  raft::Status raft;
  LogIndex applied;
  ClusterTime applied_time;
  Digest digest;
  std::uint64_t waiting_requests = 0;
  std::uint64_t waiting_bytes = 0;
  /// Of the waiting ones: those that were forwarded to the leader, or wait for its read index.
  std::uint64_t forwarded_waiting = 0;
  /// Their bytes, which are not among `waiting_bytes`.
  std::uint64_t forwarded_bytes = 0;
  /// The most ids of forwarded requests that were remembered of one sender, in this term.
  std::uint64_t forwarded_ids = 0;
  /// Where the log is hollow: as the leader last said.
  std::uint64_t sequences = 0;
  /// Requests that are remembered under keys that carry their time, how many may be if this node leads, and
  /// for how long the next one to be forgotten has been.
  std::uint64_t timed_keys = 0;
  std::uint64_t timed_keys_max = 0;
  Duration oldest_key{};
  /// The same under free-form keys.
  std::uint64_t free_form_keys = 0;
  Duration oldest_free_form_key{};
  /// In a leader's book of leases.
  std::uint64_t booked_leases = 0;
  bool is_retiring = false;
  /// The state is on other nodes: nothing is here, whatever `applied` says (raft::Raft::is_hollow).
  bool is_hollow = false;
  /// It sends no heartbeats, or waits for none (rest.h).
  bool rests = false;
  /// The own disk makes no progress.
  bool disk_hangs = false;
  SlowWrite slow_write{};
  /// It has too little room, and a leader takes no changes; nor if too much waits for it.
  bool disk_is_full = false;
  bool disk_is_behind = false;
  machine::StoreUsage store{};
  std::uint64_t ephemeral_keys = 0;
  /// As of the last applied entry; zero without holds.
  Duration oldest_hold{};
  /// The entry after `applied` is partly applied. The digest is from before it; the counts are not.
  bool is_applying = false;
};

/// Transactions across groups that this process has coordinated.
struct CommitCounts {
  std::uint64_t committed = 0;
  /// Refused, aborted, or of unknown outcome.
  std::uint64_t failed = 0;
  /// Attempts to settle holds and decisions that their coordinator had left.
  std::uint64_t recoveries = 0;
  /// Pages of ranges that were moved, and attempts that failed.
  std::uint64_t transfers = 0;
  std::uint64_t failed_transfers = 0;
};

}  // namespace pawl::node
