#include <gtest/gtest.h>

#include "core/machine/store/operations.h"
#include "tests/node/seven_groups.h"

namespace pawl::node {
namespace {

constexpr GroupId kGroup{4};

Nodes cluster_of(std::uint64_t count) {
  Options options;
  options.replicas = count;
  return settled(count, options);
}

Ask put(GroupId group, std::string_view value) {
  return machine::Request{
      {}, store::operation({store::SetKeyRequest{.key = name_in(group), .value = Bytes(value)}})};
}

Ask get(GroupId group) {
  return machine::Query{store::operation({store::GetKeyRequest{.key = name_in(group)}})};
}

std::string value_in(const ClientReply& reply) {
  if (!reply.outcome) return std::string(name(reply.outcome.error().code));
  const auto& entry = store::reply_as<store::GetKeyReply>(*reply.outcome)->entry;
  return entry ? std::string(entry->value.view()) : "none";
}

TEST(LocalReads, AFollowerSeesTheLastWriteWithoutForwarding) {
  for (const std::uint64_t count : {3U, 5U}) {
    Nodes nodes = cluster_of(count);
    const std::uint64_t leader = nodes.leader(kGroup);
    for (const std::string value : {"a", "b", "c"}) {
      ASSERT_TRUE(nodes.call(leader, put(kGroup, value)).outcome.has_value());
      EXPECT_EQ(value_in(nodes.call(leader % count + 1, get(kGroup))), value);
    }
    EXPECT_EQ(nodes.node(leader).group(kGroup).status().forwarded_ids, 0U);
  }
}

TEST(LocalReads, TheKeysOfTheLargestMgetCanBeReadTogetherButNotLogged) {
  Nodes nodes = cluster_of(3);
  for (const std::string tag : {"{tag}", "plain"}) {
    machine::Transaction reads;
    for (int i = 0; i < 16384; ++i)
      reads.steps.emplace_back(store::operation({store::GetKeyRequest{
          .key = tag + std::string(110, 'k') + std::to_string(i), .include_sequence = true}}));
    for (std::uint64_t id = 1; id <= 3; ++id) {
      const ClientRef client{(tag == "plain" ? 1000 : 2000) + id};
      nodes.give(
          id, FromClient{client, machine::Request{{}, reads}, WhenNotLeader::Forward, kNever, kNoPipeline});
      nodes.pass(milliseconds(100));
      ASSERT_NE(nodes.answer_to(client), nullptr);
      EXPECT_TRUE(nodes.answer_to(client)->outcome.has_value());
    }
    if (tag != "{tag}") continue;
    EXPECT_EQ(nodes.call(1, machine::Request{{}, reads}).outcome.error().code, ErrorCode::InvalidArgument);
  }
}

TEST(LocalReads, WithThreeVotersTheyWakeNoGroup) {
  Nodes nodes = cluster_of(3);
  nodes.take_spoken_of();
  for (GroupId id{1}; id.value < kGroups; id = id.next())
    EXPECT_EQ(value_in(nodes.call(nodes.leader(id) % 3 + 1, get(id))), "none");
  EXPECT_TRUE(nodes.take_spoken_of().empty());
}

TEST(LocalReads, ALeadersReadsNeedNoMessageOfTheirGroup) {
  Nodes nodes = cluster_of(5);
  nodes.take_spoken_of();
  EXPECT_EQ(value_in(nodes.call(nodes.leader(kGroup), get(kGroup))), "none");
  EXPECT_FALSE(nodes.take_spoken_of().contains(kGroup));
}

TEST(LocalReads, TwoOfFiveVotersAreNoQuorum) {
  Nodes nodes = cluster_of(5);
  const std::uint64_t leader = nodes.leader(kGroup);
  const std::uint64_t follower = leader % 5 + 1;
  for (std::uint64_t id = 1; id <= 5; ++id)
    if (id != leader && id != follower) nodes.cut(id);
  EXPECT_FALSE(nodes.call(follower, get(kGroup)).outcome.has_value());
}

TEST(LocalReads, AVoterConfirmsOnlyItsCurrentTerm) {
  const Nodes nodes = cluster_of(3);
  const NodeId leader{nodes.leader(kGroup)};
  const raft::Raft& voter = nodes.raft(leader.value % 3 + 1, kGroup);
  for (const Term term : {Term{voter.term().value - 1}, voter.term(), voter.term().next()}) {
    ReadMail mail;
    answer_term_check(voter, leader, {kGroup, {term, {1}}}, mail);
    EXPECT_EQ(mail.contains(leader), term == voter.term());
  }
}

TEST(LocalReads, AReplicaThatLacksEntriesLeavesTheReadToTheLeader) {
  Nodes nodes = cluster_of(3);
  const std::uint64_t leader = nodes.leader(kGroup);
  const std::uint64_t follower = leader % 3 + 1;
  nodes.cut_link(leader, follower);
  ASSERT_TRUE(nodes.call(leader, put(kGroup, "new")).outcome.has_value());
  nodes.heal();
  const ClientRef client = nodes.ask(follower, get(kGroup));
  nodes.pass(milliseconds(10));
  ASSERT_NE(nodes.answer_to(client), nullptr);
  EXPECT_EQ(value_in(*nodes.answer_to(client)), "new");
  EXPECT_EQ(nodes.node(leader).group(kGroup).status().forwarded_ids, 1U);
}

TEST(LocalReads, ACutOffReplicaAnswersOnlyReadsThatMayBeStale) {
  Nodes nodes = cluster_of(3);
  const std::uint64_t leader = nodes.leader(kGroup);
  const std::uint64_t follower = leader % 3 + 1;
  ASSERT_TRUE(nodes.call(leader, put(kGroup, "old")).outcome.has_value());
  nodes.pass(milliseconds(100));
  nodes.cut(follower);
  ASSERT_TRUE(nodes.call(leader, put(kGroup, "new")).outcome.has_value());
  EXPECT_FALSE(nodes.call(follower, get(kGroup)).outcome.has_value());
  EXPECT_EQ(value_in(nodes.call(follower, get(kGroup), WhenNotLeader::ReadStale)), "old");
  for (const Ask& ask : {put(kGroup, "x"), Ask(machine::Query{machine::LockGet{name_in(kGroup)}})})
    EXPECT_EQ(nodes.call(leader, ask, WhenNotLeader::ReadStale).outcome.error().code, ErrorCode::NotLeader);
}

}  // namespace
}  // namespace pawl::node
