#include <gtest/gtest.h>

#include "tests/node/cluster.h"

namespace pawl::node {
namespace {

/// The leader removes itself while a client waits for an in-memory lock.
class LeaderThatRemovesItself {
 public:
  LeaderThatRemovesItself() : cluster_(3), leader_(cluster_.elect()) {
    machine::LockAcquire acquire{.name = "a", .owner = "", .lease = kLease, .in_memory = true};
    std::ignore = call(acquire);
    acquire.wait = seconds(5);
    const std::uint64_t token = std::get<machine::InLine>(call(acquire).value()).token;
    waiter_ = cluster_.ask(leader_, machine::Query{machine::LockAwait{"a", token, true}});
    cluster_.settle();
    raft::Configuration members = cluster_.node(leader_).raft().members();
    std::erase(members.voters, NodeId{leader_});
    cluster_.step(leader_, ChangeMembers{std::move(members)});
  }

  bool leads() { return cluster_.node(leader_).raft().is_leader(); }
  std::optional<ClientReply> reply_to_waiter() const { return cluster_.answer(waiter_); }
  void sync_disks() {
    for (const std::uint64_t id : {1U, 2U, 3U}) cluster_.sync(id);
  }
  void deliver_one_envelope() {
    if (cluster_.mail().empty()) return;
    auto [from, envelope] = std::move(cluster_.mail().front());
    cluster_.mail().pop_front();
    cluster_.step(envelope.to.value, FromPeer{from, std::move(envelope.messages)});
  }
  /// The leader takes no step meanwhile.
  void outlast_the_lease() { cluster_.stall((leader_ % 3) + 1, kLease + milliseconds(20)); }
  void pass(Duration duration) { cluster_.pass(duration); }

 private:
  static constexpr Duration kLease = milliseconds(100);

  machine::Outcome call(const machine::LockAcquire& acquire) {
    const ClientRef client = cluster_.ask(leader_, machine::Request{{}, acquire});
    cluster_.settle();
    cluster_.pass(milliseconds(25));
    return cluster_.answer(client).value().outcome;
  }

  Cluster cluster_;
  std::uint64_t leader_;
  ClientRef waiter_;
};

TEST(EphemeralLocks, ALeaderGrantsNothingInTheStepInWhichItStepsDown) {
  int rounds = 0;
  for (LeaderThatRemovesItself rehearsal; rehearsal.leads(); ++rounds) {
    ASSERT_LT(rounds, 100);
    rehearsal.sync_disks();
    rehearsal.deliver_one_envelope();
  }

  LeaderThatRemovesItself story;
  for (int round = 1; round < rounds; ++round) {
    story.sync_disks();
    story.deliver_one_envelope();
  }
  story.sync_disks();
  story.outlast_the_lease();
  ASSERT_TRUE(story.leads());
  ASSERT_FALSE(story.reply_to_waiter());
  story.deliver_one_envelope();
  ASSERT_FALSE(story.leads());

  story.pass(milliseconds(25));
  const machine::Outcome outcome = story.reply_to_waiter().value().outcome;
  ASSERT_FALSE(outcome.has_value());
  EXPECT_EQ(outcome.error().code, ErrorCode::NotLeader);
}

}  // namespace
}  // namespace pawl::node
