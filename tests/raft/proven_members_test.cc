// A node that restarts from an old checkpoint knows from its log alone which members are committed.

#include <gtest/gtest.h>

#include <cstdint>
#include <memory>
#include <vector>

#include "core/raft/raft.h"

namespace pawl::raft {
namespace {

class FirstChoice : public Choices {
 public:
  std::uint64_t choose(const char* /*name*/, std::uint64_t /*count*/) override { return 0; }
};

TEST(ProvenMembers, AreTheNewestThatAreAppliedOrFollowedByAnotherChange) {
  const std::vector<NodeId> one{NodeId{1}};
  const std::vector<NodeId> three{NodeId{1}, NodeId{2}, NodeId{3}};
  // By log index: how a restored cluster gets its voters back.
  const std::vector<Configuration> history{
      {.voters = one, .outgoing = {}},
      {.voters = one, .outgoing = {}, .learners = {NodeId{2}, NodeId{3}}},
      {.voters = three, .outgoing = one},
      {.voters = three, .outgoing = {}},
  };
  struct Row {
    std::uint64_t last, applied, proven;
  };
  for (const Row row :
       {Row{0, 0, 0}, Row{1, 0, 0}, Row{2, 0, 1}, Row{3, 0, 2}, Row{3, 1, 2}, Row{2, 2, 2}, Row{3, 3, 3}}) {
    SCOPED_TRACE(testing::Message() << "last " << row.last << ", applied " << row.applied);
    Boot boot{};
    boot.hard.term = Term{1};
    boot.applied = LogIndex{row.applied};
    for (std::uint64_t index = 1; index <= row.last; ++index)
      boot.log.push_back({.term = Term{1},
                          .index = LogIndex{index},
                          .command = nullptr,
                          .members = std::make_shared<const Configuration>(history[index])});
    Options options;
    options.self = NodeId{2};
    options.members = history[0];
    FirstChoice choices;
    const Raft raft(options, boot, Instant{}, choices);
    EXPECT_EQ(raft.proven_members(), (MembersSince{LogIndex{row.proven}, history[row.proven]}));
    EXPECT_EQ(raft.settled_members().since, LogIndex{row.applied});
  }
}

}  // namespace
}  // namespace pawl::raft
