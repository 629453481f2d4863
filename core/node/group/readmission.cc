// A member whose data folder was lost comes back as a new member, of which the others know nothing
// (core/base/member_id.h). Its leader takes it in by itself: one joint change lets go of the lost folder and
// makes the new one a learner; when it has the log it votes. So most of those who had a vote before must
// agree, and the empty folder is none of them.

#include "core/node/group/readmission.h"

#include <algorithm>
#include <iterator>
#include <utility>

#include "core/base/marks.h"
#include "core/base/member_id.h"

namespace pawl::node {

namespace {

/// Two machines with the same node ID must not keep evicting each other.
bool is_former_heard(NodeId guest, const StepContext& ctx) {
  const Instant now = ctx.now.monotonic;
  for (const raft::Progress& member : ctx.raft.followers()) {
    if (node_of(member.node()) != node_of(guest)) continue;
    if (now < member.heard_at + ctx.options.raft.election_timeout * 2) return true;
  }
  return node_of(ctx.options.raft.self) == node_of(guest);
}

}  // namespace

void readmit_guests(StepContext& ctx) {
  if (!ctx.raft.is_leader()) return;
  const Instant now = ctx.now.monotonic;
  for (const NodeId guest : ctx.guests) {
    if (ctx.raft.members().is_member(guest)) continue;
    if (is_former_heard(guest, ctx)) {
      PAWL_SOMETIMES("node.guest-waits-for-its-former-folder");
      continue;
    }
    const auto is_other = [&](NodeId member) { return node_of(member) != node_of(guest); };
    // Whether a node belongs here at all is for people to say (member_order.h): one that they removed stays
    // away.
    if (std::ranges::all_of(ctx.raft.members().members(), is_other)) continue;
    raft::Configuration target{
        .voters = {}, .outgoing = {}, .learners = {}, .level = ctx.raft.members().level};
    std::ranges::copy_if(ctx.raft.members().voters, std::back_inserter(target.voters), is_other);
    std::ranges::copy_if(ctx.raft.members().learners, std::back_inserter(target.learners), is_other);
    target.learners.push_back(guest);
    std::ranges::sort(target.learners);
    // Refused while another change is under way, or too few are there: then the next step tries again.
    if (ctx.raft.change_members(now, std::move(target)).empty()) return;
  }
}

}  // namespace pawl::node
