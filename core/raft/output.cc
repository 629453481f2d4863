// What must be done now, and the rule that holds promises back: no message leaves before this node's term and
// vote are durable, and a reply to a leader speaks only of durable entries.

#include <algorithm>
#include <iterator>
#include <utility>

#include "core/base/check.h"
#include "core/base/marks.h"
#include "core/raft/raft.h"

namespace pawl::raft {

Output Raft::take_output(PersistSeq seq) {
  go_on_changing();
  auto* leader = std::get_if<Leader>(&role_);
  if (leader != nullptr) replicate(*leader);
  take_committed();
  compact();
  take_write(seq);
  release_messages();
  output_.wake_at = leader != nullptr ? leader_wake_at(*leader) : election_at_;
  Output output = std::move(output_);
  // Vectors that were moved are empty; the rest of a write is not.
  if (!output.write.empty()) output_.write = {};
  return output;
}

void Raft::reuse(Output& done) {
  const auto take_room = [](auto& mine, auto& used) {
    used.clear();
    if (mine.empty()) mine.swap(used);
  };
  take_room(output_.send, done.send);
  take_room(output_.committed, done.committed);
  take_room(output_.events, done.events);
}

void Raft::advance_commit(LogIndex to) {
  if (to <= commit_) return;
  PAWL_CHECK(to <= log_.last_index());
  commit_ = to;
  output_.events.push_back(CommitAdvanced{.to = to});
}

void Raft::take_committed() {
  if (handed_out_ == commit_) return;
  const std::span<const Entry> fresh = log_.range(handed_out_.next(), commit_);
  output_.committed.assign(fresh.begin(), fresh.end());
  handed_out_ = commit_;
}

void Raft::compact() {
  // What is applied durably is not needed for a restart.
  const LogIndex needless_here = std::min(applied_durably_, log_.durable());
  const LogIndex to = std::max(shared_by_all(needless_here), beyond_limit(not_spared(needless_here)));
  if (to <= log_.base().index) return;
  // A log that began there would be taken for a hollow one.
  if (memberships_.at(to).is_bystander(options_.self)) return;
  PAWL_SOMETIMES("raft.follower-compacts", !std::holds_alternative<Leader>(role_));
  PAWL_SOMETIMES("raft.leader-compacts", std::holds_alternative<Leader>(role_));
  log_.compact_to(to);
  memberships_.compact_to(to);
  output_.write.compact_to = log_.base();
  if (auto* leader = std::get_if<Leader>(&role_))
    for (Progress& follower : leader->followers) follower.skip_to(log_.base().index);
}

/// Nobody will ask for what everybody has.
LogIndex Raft::shared_by_all(LogIndex needless_here) const {
  const LogIndex safe = std::min({everywhere_, needless_here, kept_after_});
  const std::uint64_t kept = options_.compaction_keep;
  // In steps of a quarter, so that not every write carries a compaction.
  if (safe.value <= log_.base().index.value + kept + kept / 4) {
    PAWL_SOMETIMES("raft.compaction-waits-for-another-member",
                   needless_here.value > log_.base().index.value + kept + kept / 4);
    PAWL_SOMETIMES("raft.compaction-waits-for-the-own-disk",
                   std::min(everywhere_, commit_).value > log_.base().index.value + kept + kept / 4);
    return log_.base().index;
  }
  return std::min(LogIndex{safe.value - kept}, held_by_newcomers());
}

/// Who came later lacks what all had before, and the state that it gets may be older than that. Without the
/// entries that follow, it would have to get another.
LogIndex Raft::held_by_newcomers() const {
  LogIndex least = everywhere_;
  for (const Progress& follower : followers())
    if (follower.mode() != Progress::Mode::Probe || follower.spared_until)
      least = std::min(least, follower.match());
  return least;
}

/// A log that has grown too long goes on with three quarters of what it may hold, whoever lacks the rest.
LogIndex Raft::beyond_limit(LogIndex needless_here) const {
  // Else each step would count what is too much, for as long as the rows are on their way to the disk.
  if (needless_here <= log_.base().index) return log_.base().index;
  const std::uint64_t entries_max = options_.log_entries_max;
  const std::uint64_t bytes_max = options_.log_bytes_max;
  const LogIndex excess = log_.excess(entries_max, bytes_max);
  if (excess == log_.base().index) return excess;
  const LogIndex to =
      std::min(needless_here, log_.excess(entries_max - entries_max / 4, bytes_max - bytes_max / 4));
  PAWL_SOMETIMES("raft.log-is-cut-before-everybody-has-it", to > std::max(everywhere_, log_.base().index));
  return to;
}

void Raft::take_write(PersistSeq seq) {
  if (hard_changed_) {
    output_.write.hard = hard_;
    PAWL_SOMETIMES("raft.term-changes-again-before-it-is-durable", hard_seq_ > persisted_);
    hard_changed_ = false;
    hard_seq_ = seq;
    hard_taken_at_ = now_;
  }
  log_.take_write(seq, output_.write);
  const bool begins_elsewhere = output_.write.reset_to || output_.write.compact_to;
  if (!begins_elsewhere) return;
  if (const Configuration& there = memberships_.at(log_.base().index); there != options_.members)
    output_.write.members = there;
}

void Raft::release_messages() {
  if (!hard_is_durable()) {
    PAWL_SOMETIMES("raft.messages-wait-until-term-and-vote-are-durable", !outbox_.empty());
    return;
  }
  if (output_.send.empty()) {
    output_.send.swap(outbox_);
  } else {
    std::move(outbox_.begin(), outbox_.end(), std::back_inserter(output_.send));
    outbox_.clear();
  }
  release_reply();
}

}  // namespace pawl::raft
