#pragma once
// What a leader knows of one follower's log, and what it has sent there.
//
//   Probe      looks for the place up to which both logs agree: one request without entries at a time.
//   Replicate  sends entries ahead of the answers, up to a bound of bytes under way.
//   Snapshot   the place lies before the leader's log: sends the state (snapshot.h).
//
// Invariant: match < next. A refusal leads from Replicate to Probe and from there to Snapshot, a match at the
// probed place back.

#include <cstdint>
#include <optional>
#include <span>
#include <vector>

#include "core/base/ids.h"
#include "core/base/time.h"
#include "core/raft/snapshot.h"

namespace pawl::raft {

class Progress {
 public:
  enum class Mode : std::uint8_t { Probe, Replicate, Snapshot };
  /// A request under way: its last entry, and the bytes of all its entries.
  struct Inflight {
    LogIndex last;
    std::uint64_t bytes;
  };

  /// The requests of this term that asked about places of which it was not known that the follower holds
  /// them. Only those can be refused by a follower that lost nothing.
  struct Unproven {
    /// The number of the read barrier that the newest of them carried.
    ReadSeq newest;
    /// What every member held at the first of them; no hint of an honest refusal lies before it.
    LogIndex base;
  };

  /// A follower of which nothing is known: the search begins at the end of the leader's log (thesis 3.5).
  Progress(NodeId node, LogIndex last, Instant now) : heard_at(now), node_(node), next_(last.next()) {}

  NodeId node() const { return node_; }
  Mode mode() const { return mode_; }
  /// The follower has durably all that the leader has up to here.
  LogIndex match() const { return match_; }
  /// The next entry to send; in Probe the one after the place in question.
  LogIndex next() const { return next_; }
  std::uint64_t inflight_bytes() const { return inflight_bytes_; }
  std::span<const Inflight> inflight() const { return inflight_; }

  /// Entries up to `last` left for the follower (Replicate only).
  void sent(LogIndex last, std::uint64_t bytes);
  /// The follower says that it has everything up to `match` durably. True if that is news.
  bool acknowledged(LogIndex match);
  /// Whether a refusal of the place `refused` can be about the present state; a late one cannot.
  bool concerns(LogIndex refused) const;
  /// The follower lacks the place `refused`, which concerns it; the logs may agree up to `agreed`, and below
  /// `base` the leader has nothing to send.
  void refused(LogIndex refused, LogIndex agreed, LogIndex base);
  /// A request with this number of a read barrier leaves, which asks about `previous`; every member has held
  /// all up to `base`.
  void asked(LogIndex previous, ReadSeq read, LogIndex base);
  /// Whether a refusal that echoes `read` and names `hint` may have been given before the follower held what
  /// it is known to hold. If not, it has lost that.
  bool may_be_late(ReadSeq read, LogIndex hint) const;
  const std::optional<Unproven>& unproven() const { return unproven_; }
  /// The leader has no entries up to `base` any more. If the follower wants one of them, its answer to the
  /// next request says so.
  void skip_to(LogIndex base);
  /// The follower lost what it had durably: nothing is known of it.
  void lost_entries();
  /// The follower has come back with less than it had, and says so: the search begins at `last`. Up to the
  /// read barrier `read` its refusals are no news.
  void begin_anew(LogIndex last, ReadSeq read);
  /// The most that it ever had, lost or not.
  LogIndex once_held() const { return match_ > lost_ ? match_ : lost_; }

  /// The follower lacks entries up to `base`, which the leader has dropped: it gets the state, from its first
  /// part on.
  void begin_snapshot(LogIndex base);
  /// There is no state yet that the follower could take: its answer to the next heartbeat begins it anew.
  void put_off_snapshot() { mode_ = Mode::Probe; }
  /// The state on its way; null in the other modes.
  OutgoingSnapshot* snapshot() { return mode_ == Mode::Snapshot ? &snapshot_ : nullptr; }
  /// The entries behind this one it will ask for: behind its state while that is on its way.
  LogIndex needs_after() const { return mode_ == Mode::Snapshot ? snapshot_.last.index : match_; }

  /// The last answer in this term (check-quorum), when the last request left, and whether one is due at once.
  Instant heard_at;
  Instant sent_at;
  bool request_due = true;
  /// The newest read barrier that was sent, and that was answered.
  ReadSeq read_sent;
  ReadSeq read_acked;
  /// The newest one that it has confirmed outside Raft's messages (Raft::confirm_read).
  ReadSeq read_confirmed;
  /// It takes a state, or what was written meanwhile: until then that is kept for it beyond the log's limit.
  std::optional<Instant> spared_until;

 private:
  void forget_inflight();

  NodeId node_;
  Mode mode_ = Mode::Probe;
  LogIndex match_;
  LogIndex next_;
  std::vector<Inflight> inflight_;
  std::uint64_t inflight_bytes_ = 0;
  std::optional<Unproven> unproven_;
  LogIndex lost_;
  OutgoingSnapshot snapshot_;
};

}  // namespace pawl::raft
