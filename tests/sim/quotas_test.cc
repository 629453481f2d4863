// Goal: the oracle objects to a leader that takes what finds no room, and to nothing else that it takes.
// Method: a real leader with a sequence, and entries as it would write them.

#include "sim/pawl/oracle/quotas.h"

#include <gtest/gtest.h>

#include "core/node/command.h"
#include "core/node/group/group.h"
#include "sim/choice/stream.h"
#include "sim/pawl/oracle/rules.h"

namespace pawl::sim {
namespace {

using machine::OnMissing;
using machine::Request;

struct QuotasRig {
  explicit QuotasRig(const machine::Quota& quota) : quotas(1, quota, findings) {
    options.raft.self = NodeId{1};
    options.raft.members.voters = {NodeId{1}};
    node::Boot boot;
    boot.state.head.next_incarnation = 2;
    boot.state.add(machine::Sequence{.name = "there", .incarnation = 1});
    machine.emplace(options, std::move(boot), Now{}, choices);
    status = machine->status();
    status.raft.role = raft::Role::Leader;
  }
  std::string write(const Request& request) {
    raft::Entry entry;
    entry.command = std::make_shared<const Command>(Command{.now = {}, .wall = {}, .requests = {request}});
    persist.log.append = {entry};
    quotas.stepped({.node = NodeId{1},
                    .life = 1,
                    .machine = *machine,
                    .status = status,
                    .persist = &persist,
                    .events = events,
                    .replies = {}});
    return findings.is_clean() ? "" : findings.violation()->oracle;
  }

  Findings findings;
  Quotas quotas;
  Stream choices{1, "core.1"};
  node::Options options;
  std::optional<node::Group> machine;
  node::Status status;
  node::Persist persist;
  std::vector<node::Event> events;
};

const Request kClaim{{}, machine::LockAcquire{.name = "n", .owner = "", .lease = seconds(1)}};

Request make(const std::string& name, std::optional<std::string> key = {}) {
  return {std::move(key), machine::SequenceReserve{name, 1, OnMissing::Create}};
}

TEST(Quotas, WhatFindsRoomIsTaken) {
  QuotasRig rig({});
  EXPECT_EQ(rig.write(kClaim), "");
  EXPECT_EQ(rig.write(make("new")), "");
}

TEST(Quotas, ForSequencesAndLocksItIsCountedApart) {
  EXPECT_EQ(QuotasRig({.lock_bytes = 0}).write(kClaim), oracle::kBounds);
  EXPECT_EQ(QuotasRig({.sequence_bytes = 1}).write(kClaim), "");
  EXPECT_EQ(QuotasRig({.sequence_bytes = 1}).write(make("new")), oracle::kBounds);
  EXPECT_EQ(QuotasRig({.lock_bytes = 0}).write(make("new")), "");
}

TEST(Quotas, WhatIsThereGoesOn) {
  QuotasRig rig({.sequence_bytes = 1});
  EXPECT_EQ(rig.write(make("there")), "");
  EXPECT_EQ(rig.write({{}, machine::SequenceReserve{"new", 1, OnMissing::Refuse}}), "");
  EXPECT_EQ(
      rig.write({{}, machine::Transaction{.conditions = {}, .steps = {machine::SequenceDelete{"there"}}}}),
      "");
  EXPECT_EQ(
      rig.write({{}, machine::Transaction{.conditions = {}, .steps = {machine::SequenceCreate{"new", {}}}}}),
      oracle::kBounds);
}

TEST(Quotas, WhoAsksAgainIsLetIn) {
  QuotasRig rig({.sequence_bytes = 1});
  rig.status.raft.term = Term{2};
  EXPECT_EQ(rig.write(make("new", "key")), "") << "it is another leader's";
  rig.status.raft.term = Term{};
  EXPECT_EQ(rig.write(make("new", "key")), oracle::kBounds);
  QuotasRig again({.sequence_bytes = 1});
  again.status.applied = LogIndex{1};
  EXPECT_EQ(again.write(make("new", "key")), "") << "what it saw is not known";
  EXPECT_EQ(again.write(make("new", "key")), "");
}

}  // namespace
}  // namespace pawl::sim
