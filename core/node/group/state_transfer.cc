// How a member that is behind the log comes to the state: its leader hands on what the disk reads, part by
// part; here a second state machine grows beside the present one, which serves until the other is whole.

#include <memory>
#include <utility>

#include "core/base/marks.h"
#include "core/node/group/group.h"

namespace pawl::node {

void Group::take(RowsRead& input, Work& work) {
  Digest sum = input.part == 0 ? Digest{} : sums_read_[input.reader];
  for (const machine::Row& row : input.rows) sum = sum.plus(machine::digest_of(row));
  auto content = std::make_shared<const StatePart>(
      StatePart{.time = input.applied_time, .rows = std::move(input.rows), .sum = sum});
  raft::StateRead read{.reader = input.reader,
                       .part = input.part,
                       .last = input.applied,
                       .is_final = input.is_final,
                       .content = std::move(content)};
  // What was read for a try that is over may come at any time.
  if (raft_.state_read(work.now.monotonic, std::move(read))) sums_read_[input.reader] = sum;
  // Who stood by can take only rows from when it no longer does, and a quiet group would write none.
  else if (input.part == 0 && !options_.raft.promotes_learners && input.applied < raft_.members_since())
    work.wants_rows = true;
}

void Group::take_state(NodeId from, Work& work) {
  for (const raft::SnapshotRequest& part : raft_.take_arrived()) {
    if (part.part == 0) {
      if (arriving_) discard_arriving(work);
      arriving_.emplace(machine::StateMachine({}, options_.locks_under_one_max), Digest{});
      work.state = StateWrite{.is_new = true, .parts = {}};
    }
    if (const std::string_view wrong = add_to_state(part); !wrong.empty()) {
      work.effects.events.emplace_back(raft::Disbelieved{.node = from, .what = wrong});
      raft_.refuse_state();
      return discard_arriving(work);
    }
    if (!work.state) work.state.emplace();
    work.state->parts.push_back(part.content);
    if (!part.is_final) continue;
    install(part, work);
    discard_arriving(work);
  }
}

void Group::discard_arriving(Work& work) {
  work.effects.discard.push_back(
      std::make_shared<const machine::StateMachine>(std::move(arriving_->machine)));
  arriving_.reset();
}

std::string_view Group::add_to_state(const raft::SnapshotRequest& part) {
  const StatePart& content = *part.content;
  if (content.time < applied_time_) return "snapshot is older than the current state";
  if (content.time > kLastClusterTime) return "snapshot timestamp is out of range";
  for (const machine::Row& row : content.rows) {
    if (!arriving_->machine.restore(row)) return "snapshot contains an invalid record";
    arriving_->sum = arriving_->sum.plus(machine::digest_of(row));
  }
  if (arriving_->sum != content.sum) return "snapshot checksum mismatch (missing chunk)";
  if (part.is_final && !arriving_->machine.is_whole()) return "snapshot is incomplete";
  return {};
}

/// Who waited here for an entry that the state holds was told when this node lost the lead.
void Group::install(const raft::SnapshotRequest& part, Work& work) {
  PAWL_SOMETIMES("node.installs-a-state");
  PAWL_SOMETIMES("node.installs-a-state-with-remembered-keys", arriving_->machine.remembered_count() > 0);
  raft_.install(part);
  work.has_installed = true;
  std::swap(machine_, arriving_->machine);
  applied_ = part.last.index;
  applied_time_ = part.content->time;
  applied_stamp_ = part.last;
  applied_term_ = part.last.term;
  forwarded_out_.note_skipped_entries();
  // Its rows go to the disk as they arrived.
  unwritten_bytes_ = 0;
  // No news tell what has become of their locks.
  PAWL_SOMETIMES("node.state-settles-who-waits-for-a-lock", awaiting_.count() > 0);
  answer_kept(awaiting_.take_all(), work);
}

/// After Raft has heard the word. To memory and disk no state is one without rows.
void Group::stand_by(const raft::StandBy& word, Work& work) {
  if (!raft_.is_hollow()) return;
  if (word.term == raft_.term()) sequences_elsewhere_ = word.size;
  if (applied_ == raft_.last_index()) return;
  PAWL_SOMETIMES("node.drops-a-state-that-has-moved", machine_.sequence_count() > 0);
  work.effects.discard.push_back(std::make_shared<const machine::StateMachine>(
      std::exchange(machine_, machine::StateMachine({}, options_.locks_under_one_max))));
  applied_ = raft_.last_index();
  unwritten_bytes_ = 0;
  const StatePart nothing{.time = applied_time_, .rows = {}, .sum = {}};
  work.state = StateWrite{.is_new = true, .parts = {std::make_shared<const StatePart>(nothing)}};
  work.has_installed = true;
  // They ask again, and wait at the leader.
  answer_kept(awaiting_.take_all(), work);
}

}  // namespace pawl::node
