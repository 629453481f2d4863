// A member whose data folder was lost comes back as a new member, of which the others know nothing
// (core/base/member_id.h). Its leader takes it in by itself: one joint change lets go of the lost folder and
// makes the new one a learner; when it has the log it votes. So most of those who had a vote before must
// agree, and the empty folder is none of them.

#include <algorithm>
#include <iterator>

#include "core/base/marks.h"
#include "core/base/member_id.h"
#include "core/node/group/group.h"

namespace pawl::node {

/// Nobody remembers who was there: a folder that was lost in its turn must not come to take its successor's
/// place.
void Group::readmit(const Work& work) {
  if (!raft_.is_leader()) return;
  const Instant now = work.now.monotonic;
  for (const NodeId guest : work.guests) {
    if (raft_.members().is_member(guest)) continue;
    if (is_former_heard(guest, now)) {
      PAWL_SOMETIMES("node.guest-waits-for-its-former-folder");
      continue;
    }
    const auto is_other = [&](NodeId member) { return node_of(member) != node_of(guest); };
    // Whether a node belongs here at all is for people to say (member_order.h): one that they removed stays
    // away.
    if (std::ranges::all_of(raft_.members().members(), is_other)) continue;
    raft::Configuration target{.voters = {}, .outgoing = {}, .learners = {}};
    std::ranges::copy_if(raft_.members().voters, std::back_inserter(target.voters), is_other);
    std::ranges::copy_if(raft_.members().learners, std::back_inserter(target.learners), is_other);
    target.learners.push_back(guest);
    std::ranges::sort(target.learners);
    // Refused while another change is under way, or too few are there: then the next step tries again.
    if (raft_.change_members(now, std::move(target)).empty()) return;
  }
}

/// Two machines that go by one number must not put each other out for ever.
bool Group::is_former_heard(NodeId guest, Instant now) const {
  for (const raft::Progress& member : raft_.followers()) {
    if (node_of(member.node()) != node_of(guest)) continue;
    if (now < member.heard_at + options_.raft.election_timeout * 2) return true;
  }
  return node_of(options_.raft.self) == node_of(guest);
}

}  // namespace pawl::node
