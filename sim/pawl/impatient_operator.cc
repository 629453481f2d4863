#include "sim/pawl/impatient_operator.h"

#include <algorithm>
#include <utility>

#include "core/base/marks.h"

namespace pawl::sim {
namespace {

/// Promotes and demotes any members, whether or not they are reachable or have the log.
void order_other_voters(const raft::Configuration& now, std::uint64_t voters_min,
                        std::vector<node::Input>& inputs, Choices& choices) {
  raft::Configuration target;
  target.level = now.level;
  bool demotes = false;
  for (const NodeId member : now.members()) {
    const bool votes = !choices.chance("orders.learner", 300'000);
    (votes ? target.voters : target.learners).push_back(member);
    demotes = demotes || (!votes && now.is_voter(member));
  }
  if (!demotes || target.voters.size() >= voters_min)
    inputs.emplace_back(node::ChangeMembers{std::move(target)});
}

}  // namespace

void give_ill_timed_orders(const raft::Raft& raft, Instant now, std::uint64_t ppm, std::uint64_t voters_min,
                           std::vector<node::Input>& inputs, Choices& choices) {
  const raft::Status status = raft.status();
  const raft::Entry* uncommitted = raft.entry_at(status.commit.next());
  const bool is_new_leader =
      raft.is_leader() && uncommitted != nullptr &&
      (uncommitted->term != status.term || (!uncommitted->command && !uncommitted->members));
  const bool is_changing =
      raft.is_leader() && (raft.members().is_joint() || raft.members_since() > status.commit);
  const bool misses_a_voter = std::ranges::any_of(raft.followers(), [&](const raft::Progress& it) {
    return raft.members().is_voter(it.node()) && it.heard_at + raft.options().election_timeout <= now;
  });
  const bool is_awkward = misses_a_voter || is_new_leader || is_changing || status.is_handing_over ||
                          status.role == raft::Role::Candidate;
  if (!choices.chance("orders.given", is_awkward ? ppm : ppm / 20)) return;
  PAWL_SOMETIMES("operator.order-reaches-a-new-leader", is_new_leader);
  PAWL_SOMETIMES("operator.order-overlaps-a-change", is_changing);
  PAWL_SOMETIMES("operator.order-overlaps-a-transfer", status.is_handing_over);
  PAWL_SOMETIMES("operator.order-comes-while-a-voter-is-down", misses_a_voter);
  PAWL_SOMETIMES("operator.order-reaches-a-follower", status.role == raft::Role::Follower);
  const std::vector<NodeId> members = raft.members().members();
  for (std::uint64_t count = 1 + choices.choose("orders.count", 3); count > 0; --count) {
    if (choices.chance("orders.transfer", 150'000))
      inputs.emplace_back(node::HandOver{members[choices.choose("orders.successor", members.size())]});
    else
      order_other_voters(raft.members(), voters_min, inputs, choices);
  }
}

}  // namespace pawl::sim
