// A follower's side of a snapshot (Raft thesis, figure 5.3): parts in their order, each once, and then a log
// that begins anew behind the state that they make.

#include <algorithm>

#include "core/base/check.h"
#include "core/base/marks.h"
#include "core/raft/raft.h"

namespace pawl::raft {

void Raft::on(NodeId from, const SnapshotRequest& request, Choices& choices) {
  PAWL_CHECK(request.term == hard_.term);
  Follower& follower = follow(from, choices);
  follower.read = std::max(follower.read, request.read);
  const LogPosition last = request.last;
  if (is_hollow() && last.index <= commit_) return say_that_it_stands_by(from, request.read);
  // Whoever has the last entry of the state has all before it, and keeps what follows.
  if (last.index <= commit_ || log_.term_at(last.index) == last.term) {
    PAWL_SOMETIMES("raft.state-is-not-needed");
    follower.matched = std::max(follower.matched, last.index);
    advance_commit(last.index);
    follower.owes_reply = true;
    return;
  }
  IncomingSnapshot& arriving = follower.arriving;
  PAWL_SOMETIMES("raft.part-of-an-older-state-comes-late", last.index < arriving.last.index);
  if (last.index < arriving.last.index) return;
  if (last != arriving.last) arriving = {.last = last, .next = 0};
  if (request.part == arriving.next) {
    ++arriving.next;
    arrived_.push_back(request);
    // Answered when the state is durable, as an entry is.
    if (request.is_final) return;
  } else {
    PAWL_SOMETIMES("raft.part-comes-again", request.part < arriving.next);
    PAWL_SOMETIMES("raft.part-comes-without-those-before-it", request.part > arriving.next);
  }
  send(from, SnapshotReply{.term = hard_.term, .last = last, .next = arriving.next, .read = follower.read});
}

void Raft::install(const SnapshotRequest& part) {
  const LogPosition last = part.last;
  auto& follower = std::get<Follower>(role_);
  PAWL_CHECK(follower.arriving.last == last);
  PAWL_CHECK(last.index > commit_);
  PAWL_SOMETIMES("raft.state-takes-the-place-of-other-entries", log_.last_index() > commit_);
  follower.matched = last.index;
  begin_log_behind(last, part.members);
  output_.events.push_back(SnapshotInstalled{.last = last});
}

void Raft::begin_log_behind(LogPosition last, const Configuration& members) {
  std::get<Follower>(role_).arriving = {};
  // Whatever the log holds beyond its commit index, it is not the leader's at `last`.
  log_.reset_to(last);
  memberships_.reset_to(last.index, members);
  commit_ = last.index;
  handed_out_ = last.index;
  postpone_election();
}

void Raft::refuse_state() {
  arrived_.clear();
  if (auto* follower = std::get_if<Follower>(&role_)) follower->arriving = {};
}

bool Raft::is_receiving_state() const {
  const auto* follower = std::get_if<Follower>(&role_);
  return follower != nullptr && follower->arriving.next > 0;
}

}  // namespace pawl::raft
