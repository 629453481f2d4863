// Goal: a member that was away for longer than the log goes back comes to the same state as the others, with
// all that is remembered, while writes go on; and nothing that a member sends as a state ends a node. Method:
// a small cluster whose logs hold few entries; rows one by one, some of them lies.

#include <gtest/gtest.h>

#include <string>

#include "core/base/limits.h"
#include "tests/node/cluster.h"

namespace pawl::node {
namespace {

Options short_logs() {
  Options options;
  options.raft.log_entries_max = 8;
  options.raft.compaction_keep = 0;
  return options;
}

Ask next_of(const std::string& name, std::optional<std::string> key = std::nullopt) {
  return machine::Request{std::move(key), machine::SequenceReserve{name, 1, machine::OnMissing::Create}};
}

bool has_installed(const std::vector<Event>& events) {
  return std::ranges::any_of(events, [](const Event& event) {
    const auto* inner = std::get_if<raft::Event>(&event);
    return inner != nullptr && std::holds_alternative<raft::SnapshotInstalled>(*inner);
  });
}

TEST(StateTransfer, AMemberThatWasAwayForLongHoldsWhatTheOthersHold) {
  Cluster cluster(3, short_logs());
  const std::uint64_t leader = cluster.elect();
  const std::uint64_t away = leader % 3 + 1;
  cluster.cut(away);
  for (int i = 0; i < 30; ++i) {
    cluster.ask(leader, next_of("orders-" + std::to_string(i), "key-" + std::to_string(i)));
    cluster.settle();
  }
  EXPECT_LE(
      cluster.node(leader).status().raft.last.value - cluster.node(leader).status().raft.base.index.value,
      8U);
  cluster.heal();
  for (int i = 0; i < 20; ++i) {
    cluster.tick(milliseconds(50));
    cluster.ask(leader, next_of("orders-1"));
    cluster.settle();
  }
  cluster.tick(milliseconds(50));
  cluster.settle();
  EXPECT_TRUE(has_installed(cluster.events(away)));
  for (std::uint64_t id = 1; id <= 3; ++id) {
    EXPECT_EQ(cluster.node(id).status().applied, cluster.node(leader).status().applied);
    EXPECT_EQ(cluster.node(id).status().digest, cluster.node(leader).status().digest);
    EXPECT_EQ(cluster.node(id).machine().remembered_count(), 30U);
  }
}

TEST(StateTransfer, TheFormerStateIsLeftToTheHost) {
  Cluster cluster(3, short_logs());
  const std::uint64_t leader = cluster.elect();
  const std::uint64_t away = leader % 3 + 1;
  for (int i = 0; i < 30; ++i) {
    if (i == 3) cluster.cut(away);
    cluster.ask(leader, next_of("orders-" + std::to_string(i)));
    cluster.settle();
  }
  const Digest former = cluster.node(away).status().digest;
  cluster.heal();
  cluster.tick(milliseconds(50));
  cluster.settle();
  EXPECT_EQ(cluster.discarded(), std::vector{former});
}

machine::Sequence sequence_of(const std::string& name, std::uint64_t incarnation) {
  return {.name = name, .parameters = {}, .current = 5, .revision = 5, .incarnation = incarnation};
}

machine::RememberedRequest remembered(std::uint64_t order) {
  return {.order = order,
          .key = machine::request_key("a", "k" + std::to_string(order)),
          .fingerprint = 1,
          .at = {},
          .answer = machine::Deleted{1}};
}

constexpr machine::MachineHead kHead{
    .next_incarnation = 4, .next_order = 3, .keys_expired_to = {0}, .remembered = 2};

TEST(StateTransfer, RowsInTheirOrderMakeTheState) {
  machine::StateMachine machine;
  for (const machine::Row& row :
       {machine::Row{kHead}, machine::Row{remembered(1)}, machine::Row{remembered(2)},
        machine::Row{sequence_of("a", 3)}, machine::Row{sequence_of("b", 1)}}) {
    EXPECT_TRUE(machine.restore(row));
  }
  EXPECT_TRUE(machine.is_whole());
  EXPECT_EQ(machine.head(), kHead);
  EXPECT_TRUE(machine.take_row_changes().empty());
  machine::StoredState stored{.head = kHead};
  for (const machine::Sequence& sequence : {sequence_of("a", 3), sequence_of("b", 1)}) stored.add(sequence);
  for (const std::uint64_t order : {1U, 2U}) stored.add(remembered(order));
  EXPECT_EQ(machine.digest(), machine::StateMachine(std::move(stored)).digest());
}

TEST(StateTransfer, NoImpossibleStateComesOfRows) {
  machine::Sequence beyond_its_end = sequence_of("a", 1);
  beyond_its_end.parameters.max = 4;
  machine::Sequence without_step = sequence_of("a", 1);
  without_step.parameters.increment = 0;
  machine::RememberedRequest again = remembered(2);
  again.key = remembered(1).key;
  const auto lock = [](std::uint64_t token, std::int64_t ends) {
    return machine::Lock{.name = "a", .owner = "", .token = token, .lease = seconds(1), .ends = {ends}};
  };
  const std::vector<std::pair<const char*, std::vector<machine::Row>>> lies{
      {"a token that was never given", {kHead, lock(4, 1)}},
      {"a claim that comes twice", {kHead, lock(1, 1), lock(2, 1), lock(1, 1)}},
      {"a lease that was over before time began", {kHead, lock(1, INT64_MIN)}},
      {"a lease that nobody lives to see the end of", {kHead, lock(1, INT64_MAX)}},
      {"a request behind a lock", {kHead, lock(2, 1), remembered(2)}},
      {"a head that is not the first row", {sequence_of("a", 0), kHead}},
      {"a head that counts from nothing", {machine::MachineHead{.next_incarnation = 0}}},
      {"a number that counts no further", {machine::MachineHead{.next_order = kNumberMax + 1}}},
      {"an incarnation that was never given",
       {kHead, machine::Sequence{.name = "a", .revision = 3, .incarnation = 4}}},
      {"a sequence beyond its end", {kHead, beyond_its_end}},
      {"a sequence that does not move", {kHead, without_step}},
      {"a sequence without a name", {kHead, sequence_of("", 1)}},
      {"a name that comes twice", {kHead, sequence_of("a", 1), sequence_of("a", 1)}},
      {"a name that comes again", {kHead, sequence_of("a", 1), sequence_of("b", 2), sequence_of("a", 3)}},
      {"a request that was never counted", {kHead, remembered(0)}},
      {"requests out of order", {kHead, remembered(2), remembered(1)}},
      {"a key that comes twice", {kHead, remembered(1), again}},
      {"a request from the future", {kHead, remembered(3)}},
      {"a request behind a sequence", {kHead, sequence_of("a", 1), remembered(2)}}};
  for (const auto& [what, rows] : lies) {
    machine::StateMachine machine;
    bool is_possible = true;
    for (const machine::Row& row : rows) is_possible = is_possible && machine.restore(row);
    EXPECT_FALSE(is_possible) << what;
  }
  machine::StateMachine machine;
  EXPECT_TRUE(machine.restore(kHead));
  EXPECT_TRUE(machine.restore(remembered(1)));
  EXPECT_FALSE(machine.is_whole()) << "the last request is missing";
}

}  // namespace
}  // namespace pawl::node
