// The state for a follower that lacks what the leader has dropped (Raft thesis 5.1). The host reads it part
// by part while writes go on; one part is under way at a time, so it never stands in the way of entries for
// long.

#include <algorithm>
#include <utility>

#include "core/base/marks.h"
#include "core/raft/raft.h"

namespace pawl::raft {
namespace {

/// In election timeouts, for each step of a follower that is spared. To make a state durable takes seconds.
constexpr std::int64_t kSparedFor = 20;
/// A part is sent again after this many election timeouts even on a busy link, because it may have been lost.
constexpr std::int64_t kPartTimeoutsMax = 40;

}  // namespace

void Raft::begin_snapshot(Progress& follower) {
  PAWL_SOMETIMES("raft.snapshot-begins-anew", follower.mode() == Progress::Mode::Snapshot);
  if (follower.mode() != Progress::Mode::Snapshot)
    output_.events.push_back(SnapshotBegun{.follower = follower.node(), .base = log_.base().index});
  follower.begin_snapshot(log_.base().index);
  want_part(follower);
}

void Raft::want_part(Progress& follower) {
  output_.read_state.push_back({.reader = follower.node(), .part = follower.snapshot()->part});
}

/// Whether the follower has the whole state, and the log no longer goes back so far.
bool Raft::has_outlived(Progress& follower) {
  const OutgoingSnapshot* snapshot = follower.snapshot();
  const bool has_all =
      snapshot != nullptr && snapshot->last.index > LogIndex{} && follower.match() >= snapshot->last.index;
  PAWL_SOMETIMES("raft.log-outruns-the-state", has_all);
  return has_all;
}

/// It has taken a part, or entries. Well within the limit it is a follower like the others.
void Raft::spare(Progress& follower) {
  follower.spared_until = now_ + options_.election_timeout * kSparedFor;
  if (follower.mode() == Progress::Mode::Replicate &&
      follower.match() >= log_.excess(options_.log_entries_max / 2, options_.log_bytes_max / 2))
    follower.spared_until.reset();
}

/// The part of `needless_here` that nobody who is spared will ask for.
LogIndex Raft::not_spared(LogIndex needless_here) {
  auto* leader = std::get_if<Leader>(&role_);
  if (leader == nullptr) return needless_here;
  for (Progress& follower : leader->followers) {
    if (!follower.spared_until) continue;
    const std::uint64_t times = options_.spared_logs;
    const bool is_too_long = log_.excess(options_.log_entries_max * times, options_.log_bytes_max * times) >
                             follower.needs_after();
    if (now_ >= *follower.spared_until || is_too_long) {
      PAWL_SOMETIMES("raft.who-stops-taking-a-state-is-spared-no-more", !is_too_long);
      follower.spared_until.reset();
    } else {
      PAWL_SOMETIMES("raft.entries-are-kept-for-who-takes-a-state", follower.needs_after() < needless_here);
      needless_here = std::min(needless_here, follower.needs_after());
    }
  }
  return needless_here;
}

bool Raft::state_read(Instant now, StateRead read) {
  advance_now(now);
  auto* leader = std::get_if<Leader>(&role_);
  Progress* follower = leader == nullptr ? nullptr : leader->find(read.reader);
  OutgoingSnapshot* snapshot = follower == nullptr ? nullptr : follower->snapshot();
  if (snapshot == nullptr || snapshot->content != nullptr || snapshot->part != read.part) {
    PAWL_SOMETIMES("raft.state-is-read-in-vain");
    return false;
  }
  if (read.part == 0) {
    // What follows the state must still be in the log, or it would be worth nothing.
    const std::optional<Term> term = log_.term_at(read.last);
    PAWL_SOMETIMES("raft.state-is-older-than-the-log", !term);
    if (!term) {
      begin_snapshot(*follower);
      return false;
    }
    // The end of its log must not go back, nor may it take itself for hollow with a state.
    const bool is_behind_it = snapshot->after != LogIndex{} && read.last <= snapshot->after;
    if (is_behind_it || memberships_.at(read.last).is_bystander(read.reader)) {
      PAWL_SOMETIMES("raft.state-is-too-old-for-who-stood-by");
      follower->put_off_snapshot();
      return false;
    }
    snapshot->last = {*term, read.last};
    snapshot->members = memberships_.at(read.last);
  }
  PAWL_SOMETIMES("raft.part-is-of-another-state", read.last != snapshot->last.index);
  if (read.last != snapshot->last.index) {
    begin_snapshot(*follower);
    return false;
  }
  snapshot->content = std::move(read.content);
  snapshot->is_final = read.is_final;
  snapshot->due_at = now_;
  snapshot->sent_at = kNever;
  spare(*follower);
  return true;
}

/// A part that is still crossing a slow link must not be sent again, which would only make the link slower.
void Raft::wait_for_part(Progress& follower, Instant busy_at) {
  OutgoingSnapshot* snapshot = follower.snapshot();
  if (snapshot == nullptr || snapshot->content == nullptr || busy_at <= snapshot->sent_at) return;
  PAWL_SOMETIMES("raft.part-is-awaited-on-a-busy-link");
  const Duration timeout = options_.election_timeout;
  snapshot->due_at =
      std::max(snapshot->due_at, std::min(busy_at + timeout, snapshot->sent_at + timeout * kPartTimeoutsMax));
  if (follower.spared_until) follower.spared_until = std::max(*follower.spared_until, snapshot->due_at);
}

void Raft::send_part(const Leader& leader, Progress& follower) {
  OutgoingSnapshot& snapshot = *follower.snapshot();
  if (snapshot.content == nullptr || now_ < snapshot.due_at) return;
  PAWL_SOMETIMES("raft.part-goes-out-again", snapshot.due_at < now_);
  send(follower.node(), SnapshotRequest{.term = hard_.term,
                                        .last = snapshot.last,
                                        .part = snapshot.part,
                                        .is_final = snapshot.is_final,
                                        .content = snapshot.content,
                                        .members = snapshot.members,
                                        .read = leader.reads.newest()});
  snapshot.due_at = now_ + options_.election_timeout;
  snapshot.sent_at = now_;
  follower.sent_at = now_;
  follower.request_due = false;
  follower.read_sent = leader.reads.newest();
}

void Raft::on(NodeId from, const SnapshotReply& reply) {
  auto* leader = std::get_if<Leader>(&role_);
  if (leader == nullptr) return;
  Progress* follower = leader->find(from);
  if (follower == nullptr) return;
  follower->heard_at = now_;
  follower->read_acked = std::max(follower->read_acked, reply.read);
  confirm_reads(*leader);

  OutgoingSnapshot* snapshot = follower->snapshot();
  if (snapshot == nullptr || reply.last != snapshot->last) return;
  if (reply.next > snapshot->part && !snapshot->is_final) {
    // Who has parts of an earlier try is ahead of the reading. None is skipped: each carries the sum of all
    // before it.
    PAWL_SOMETIMES("raft.follower-has-a-part-that-is-still-read", snapshot->content == nullptr);
    if (snapshot->content == nullptr) return;
    ++snapshot->part;
    snapshot->content = nullptr;
    want_part(*follower);
  } else if (reply.next < snapshot->part) {
    // It started again, or could make nothing of what came. Late copies may have given it the first parts
    // anew.
    PAWL_SOMETIMES("raft.follower-has-lost-its-parts");
    begin_snapshot(*follower);
  }
}

}  // namespace pawl::raft
