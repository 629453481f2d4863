// Goal: the oracles of responses object to the smallest wrong one of each kind, and to no right one. Method:
// a log is written and committed by hand, a client asks, and a node is made to answer.

#include <gtest/gtest.h>

#include "core/node/command.h"
#include "sim/choice/stream.h"
#include "sim/pawl/oracle/refusal_causes.h"
#include "sim/pawl/oracle/rules.h"
#include "sim/pawl/store/oracle.h"

namespace pawl::sim {
namespace {

using machine::Outcome;
using machine::Request;

Request next(const std::string& name, std::optional<std::string> key = {}) {
  return {std::move(key), machine::SequenceReserve{name, 1, machine::OnMissing::Create}};
}
Outcome reserved(std::int64_t value) {
  return machine::Reserved{.first = value,
                           .last = value,
                           .count = 1,
                           .increment = 1,
                           .revision = static_cast<std::uint64_t>(value),
                           .incarnation = 1};
}
Outcome refused(ErrorCode code) { return std::unexpected(Error{code, "in any words"}); }
Outcome found(std::int64_t current) {
  return machine::Found{{"n", {}, current, static_cast<std::uint64_t>(current), 1}};
}

struct ResponsesRig {
  ResponsesRig() {
    options.raft.self = NodeId{1};
    for (std::uint64_t n = 1; n <= 3; ++n) options.raft.members.voters.push_back(NodeId{n});
    machine.emplace(options, node::Boot{}, Now{}, choices);
    judge.emplace(plan, findings);
    causes.emplace(3, options, true, findings);
    status = machine->status();
    status.raft.leader = NodeId{1};
    status.raft.term = Term{1};
  }
  void ask(std::uint64_t client, node::Ask content, node::WhenNotLeader way = node::WhenNotLeader::Refuse,
           std::uint64_t node = 1) {
    judge->asked(NodeId{node}, ClientRef{client}, content, way);
    causes->asked(NodeId{node}, {ClientRef{client}, std::move(content), way});
  }
  /// One more entry with these requests is written and committed.
  void commit(std::vector<Request> requests, Duration now = {}) {
    raft::Entry entry;
    entry.index = book.committed_last().next();
    entry.term = Term{1};
    entry.command = std::make_shared<const Command>(
        Command{.now = ClusterTime{} + now, .wall = {}, .requests = std::move(requests)});
    raft::LogWrite write;
    write.append.push_back(entry);
    book.wrote(NodeId{1}, write);
    node::Persist persist;
    persist.log = write;
    disk.apply(std::move(persist));
    raft::Status at;
    at.term = Term{1};
    at.commit = entry.index;
    const DiskImage* disks[3] = {&disk, &disk, &disk};
    book.committed(NodeId{1}, at, disks);
    judge->committed(kFirstGroup, book, {}, [](const CommittedEntry&) {});
  }
  void answer(std::uint64_t client, Outcome outcome, std::uint64_t hint = 0, std::uint64_t node = 1) {
    const node::ClientReply reply{ClientRef{client}, std::move(outcome), NodeId{hint}};
    judge->answered(NodeId{node}, reply);
    const node::ClientReply* replies[] = {&reply};
    causes->stepped({NodeId{node}, 1, {}, {}, *machine, status, nullptr, {}, replies});
  }
  void rest(std::uint64_t node = 1) {
    causes->stepped({NodeId{node}, 1, {}, {}, *machine, status, nullptr, {}, {}});
  }
  std::string verdict() const { return findings.is_clean() ? "" : findings.violation()->oracle; }

  Findings findings;
  LogBook book{3, {}, findings};
  DiskImage disk;
  Stream choices{1, "core.1"};
  Plan plan;
  node::Options& options = plan.options;
  node::Status status;
  std::optional<node::Group> machine;
  std::optional<StoreOracle> judge;
  std::optional<RefusalCauses> causes;
};

TEST(Responses, WhatTheCommittedEntrySaysPasses) {
  ResponsesRig rig;
  rig.ask(1, next("n"));
  rig.ask(2, next("n"));
  rig.commit({next("n"), next("n")});
  rig.answer(2, reserved(2));
  rig.answer(1, reserved(1));
  EXPECT_EQ(rig.verdict(), "");
  EXPECT_EQ(rig.judge->responses_checked(), 2U);
}

TEST(Responses, ADifferenceInAnyFieldIsFound) {
  ResponsesRig rig;
  rig.ask(1, next("n"));
  rig.commit({next("n")});
  machine::Reserved wrong = std::get<machine::Reserved>(*reserved(1));
  wrong.increment = 2;
  rig.answer(1, wrong);
  EXPECT_EQ(rig.verdict(), oracle::kSerializable);
}

TEST(Responses, APlaceInTheLogAnswersOneAttemptWithoutAKey) {
  ResponsesRig rig;
  for (std::uint64_t client = 1; client <= 3; ++client) rig.ask(client, next("n"));
  rig.commit({next("n")});
  rig.answer(1, reserved(1));
  EXPECT_EQ(rig.verdict(), "");
  rig.answer(2, reserved(1));
  EXPECT_EQ(rig.verdict(), oracle::kSerializable);
}

TEST(Responses, AKeysAnswerMayBeToldAgain) {
  ResponsesRig rig;
  rig.ask(1, next("n", "k"));
  rig.ask(2, next("n", "k"));
  rig.commit({next("n", "k")});
  rig.answer(1, reserved(1));
  rig.answer(2, reserved(1));
  EXPECT_EQ(rig.verdict(), "");
}

TEST(Responses, AFreeFormKeyIsNewOnceItsRecordHasExpired) {
  const Duration kept = machine::Retention{}.time;
  for (const Duration later : {kept, kept + nanoseconds(1)}) {
    for (const std::int64_t told : {1, 2}) {
      ResponsesRig rig;
      rig.ask(1, next("n", "order-1001"));
      rig.commit({next("n", "order-1001")});
      rig.ask(2, next("n", "order-1001"));
      rig.commit({next("n", "order-1001")}, later);
      rig.answer(2, reserved(told));
      EXPECT_EQ(rig.verdict(), told == (later == kept ? 1 : 2) ? "" : oracle::kSerializable) << told;
    }
  }
}

TEST(Responses, AKeyIsRefusedOnlyIfTheLogSaysSo) {
  ResponsesRig rig;
  rig.plan.options.retention.free_form_max = 1;
  rig.ask(1, next("n", "k"));
  rig.commit({next("n", "k")});
  rig.answer(1, refused(ErrorCode::KeysFull));
  EXPECT_EQ(rig.verdict(), oracle::kSerializable);
}

TEST(Responses, AnEntryFromBeforeTheQuestionIsNoAnswer) {
  ResponsesRig rig;
  rig.ask(1, next("n"));
  rig.ask(2, next("n"));
  rig.commit({next("n")});
  rig.ask(3, next("n"));
  rig.answer(3, reserved(1));
  EXPECT_EQ(rig.verdict(), oracle::kSerializable);
}

TEST(Responses, ARefusalOfTheObjectsIsJudgedLikeAnAnswer) {
  ResponsesRig rig;
  const Request remove{std::nullopt, machine::SequenceDelete{"n"}};
  rig.ask(1, remove);
  rig.ask(2, remove);
  rig.commit({remove, remove});
  rig.answer(1, refused(ErrorCode::NotFound));
  EXPECT_EQ(rig.verdict(), "");
  rig.answer(2, refused(ErrorCode::Exhausted));
  EXPECT_EQ(rig.verdict(), oracle::kSerializable);
}

TEST(Responses, AQueryMayBeAnsweredAsOfAnyIndexBetween) {
  for (const std::int64_t told : {1, 2, 3, 4, 5}) {
    ResponsesRig rig;
    for (std::uint64_t client = 1; client <= 4; ++client) rig.ask(client, next("n"));
    rig.commit({next("n")});
    rig.commit({next("n")});
    rig.ask(9, machine::Query{machine::SequenceGet{"n"}});
    rig.commit({next("n")});
    rig.commit({next("n")});
    rig.answer(9, found(told));
    EXPECT_EQ(rig.verdict(), told >= 2 && told <= 4 ? "" : oracle::kSerializable) << told;
  }
}

TEST(Responses, AListingIsComparedToTheLastName) {
  ResponsesRig rig;
  rig.ask(1, next("a"));
  rig.ask(2, next("b"));
  rig.commit({next("a"), next("b")});
  rig.ask(3, machine::Query{machine::SequenceList{}});
  machine::Listed listed;
  listed.sequences.push_back({"a", {}, 1, 1, 1});
  listed.sequences.push_back({"b", {}, 1, 1, 1});
  rig.answer(3, listed);
  EXPECT_EQ(rig.verdict(), "");
  rig.ask(4, machine::Query{machine::SequenceList{"", std::nullopt, 1}});
  listed.sequences.pop_back();
  rig.answer(4, listed);
  EXPECT_EQ(rig.verdict(), oracle::kSerializable) << "it does not say that there is more";
}

TEST(Responses, WhatWasRefusedMustNotHappen) {
  ResponsesRig rig;
  rig.ask(1, next("n"));
  rig.answer(1, refused(ErrorCode::ShuttingDown));
  EXPECT_EQ(rig.verdict(), oracle::kRefused) << "nobody asked the node to leave";
  ResponsesRig leaving;
  leaving.status.is_retiring = true;
  leaving.ask(1, next("n"));
  leaving.answer(1, refused(ErrorCode::ShuttingDown));
  EXPECT_EQ(leaving.verdict(), "");
  leaving.commit({next("n")});
  EXPECT_EQ(leaving.verdict(), oracle::kRefused);
}

TEST(Responses, NothingIsCommittedThatNobodyAskedFor) {
  ResponsesRig rig;
  rig.ask(1, next("n"));
  rig.commit({next("n")});
  EXPECT_EQ(rig.verdict(), "");
  rig.commit({next("n")});
  EXPECT_EQ(rig.verdict(), oracle::kRefused);
}

TEST(Responses, WhatMayHaveHappenedMayHappen) {
  ResponsesRig rig;
  rig.ask(1, next("n"));
  rig.answer(1, refused(ErrorCode::LeadershipLost));
  rig.commit({next("n")});
  EXPECT_EQ(rig.verdict(), "");
}

TEST(Responses, MalformedIsWhatTheModelCallsMalformed) {
  ResponsesRig rig;
  rig.ask(1, machine::Query{machine::SequenceList{"", std::nullopt, 0}});
  rig.answer(1, refused(ErrorCode::InvalidArgument));
  EXPECT_EQ(rig.verdict(), "");
  rig.ask(2, machine::Query{machine::SequenceList{"", std::nullopt, 1}});
  rig.answer(2, refused(ErrorCode::InvalidArgument));
  EXPECT_EQ(rig.verdict(), oracle::kSerializable);
  ResponsesRig lax;
  lax.ask(1, machine::Query{machine::SequenceGet{""}});
  lax.answer(1, refused(ErrorCode::NotFound));
  EXPECT_EQ(lax.verdict(), oracle::kSerializable);
  ResponsesRig laxer;
  laxer.options.request_limits.name_bytes_max = 3;
  laxer.ask(1, next("long"));
  laxer.commit({next("long")});
  EXPECT_EQ(laxer.verdict(), oracle::kRefused);
}

TEST(Responses, OnlyAFullNodeIsOverloaded) {
  ResponsesRig rig;
  rig.ask(1, next("n"));
  rig.status.waiting_requests = rig.options.waiting_count_max;
  rig.answer(1, refused(ErrorCode::Overloaded));
  EXPECT_EQ(rig.verdict(), "");
  ResponsesRig idle;
  idle.ask(1, next("n"));
  idle.answer(1, refused(ErrorCode::Overloaded));
  EXPECT_EQ(idle.verdict(), oracle::kRefused);
}

TEST(Responses, WhoKnowsTheLeaderSaysSo) {
  ResponsesRig rig;
  rig.rest(2);
  rig.ask(1, next("n"), node::WhenNotLeader::Refuse, 2);
  rig.answer(1, refused(ErrorCode::NotLeader), 1, 2);
  EXPECT_EQ(rig.verdict(), "");
  rig.ask(2, next("n"), node::WhenNotLeader::Refuse, 2);
  rig.answer(2, refused(ErrorCode::NotLeader), 0, 2);
  EXPECT_EQ(rig.verdict(), oracle::kGuidance);
}

TEST(Responses, WhatIsToBeBroughtToTheLeaderIsBrought) {
  ResponsesRig rig;
  rig.rest(2);
  rig.ask(1, next("n"), node::WhenNotLeader::Forward, 2);
  rig.answer(1, refused(ErrorCode::NotLeader), 1, 2);
  EXPECT_EQ(rig.verdict(), oracle::kGuidance);
  // A step later the refusal may be the leader's own.
  ResponsesRig brought;
  brought.rest(2);
  brought.ask(1, next("n"), node::WhenNotLeader::Forward, 2);
  brought.rest(2);
  brought.answer(1, refused(ErrorCode::NotLeader), 1, 2);
  EXPECT_EQ(brought.verdict(), "");
}

TEST(Responses, NobodyIsAnsweredTwiceOrAfterARestart) {
  ResponsesRig rig;
  rig.ask(1, next("n", "k"));
  rig.commit({next("n", "k")});
  rig.answer(1, reserved(1));
  rig.answer(1, reserved(1));
  EXPECT_EQ(rig.verdict(), oracle::kSerializable);
  ResponsesRig again;
  again.ask(1, next("n", "k"));
  again.judge->booted(NodeId{1});
  again.commit({next("n", "k")});
  again.answer(1, reserved(1));
  EXPECT_EQ(again.verdict(), oracle::kSerializable);
}

}  // namespace
}  // namespace pawl::sim
