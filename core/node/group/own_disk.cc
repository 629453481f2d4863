// What a node does about its own disk: a leader whose disk hangs or is full hands over.

#include <algorithm>
#include <utility>

#include "core/base/marks.h"
#include "core/node/group/group.h"

namespace pawl::node {

void Group::tell(const std::optional<DiskNews>& news, Work& work) {
  if (!news) return;
  PAWL_SOMETIMES("node.names-its-hung-disk", news->what == DiskNews::What::Hangs);
  PAWL_SOMETIMES("node.warns-of-a-disk-that-fills", news->what == DiskNews::What::HasLittleRoom);
  PAWL_SOMETIMES("node.names-its-full-disk", news->what == DiskNews::What::IsFull);
  PAWL_SOMETIMES("node.has-room-again", news->what == DiskNews::What::HasRoomAgain);
  work.effects.events.emplace_back(*news);
}

void Group::mind_the_disk(Work& work) {
  const Instant now = work.now.monotonic;
  tell(disk_.look(now), work);
  const bool must_leave = raft_.is_leader() && disk_.is_unfit(now) && !is_retiring_;
  // A hand-over that worked says nothing of the next one.
  if (!must_leave) hand_over_at_ = {};
  if (!must_leave || now < hand_over_at_) return;
  PAWL_SOMETIMES("node.hands-over-for-its-full-disk", disk_.is_full());
  PAWL_SOMETIMES("node.hands-over-for-its-hung-disk", disk_.hangs());
  raft_.transfer_leadership(now);
  // Whose disk is no better does not take it, and the others are asked in turn.
  hand_over_at_ = now + options_.disk.patience;
  held_until_ = now + options_.raft.election_timeout * 2;
}

Instant Group::wake_for_the_disk(Instant now) const {
  Instant at = disk_.wake_at(now);
  // What this step wrote may have been too much.
  if (raft_.is_leader() && !is_retiring_ && disk_.is_unfit(now))
    at = std::min(at, std::max(hand_over_at_, now + milliseconds(1)));
  return at;
}

}  // namespace pawl::node
