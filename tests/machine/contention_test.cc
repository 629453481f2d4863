// Holds, the queue and the work budget of one group, and the change from the holds of level 2.

#include <gtest/gtest.h>

#include <algorithm>
#include <random>
#include <string>
#include <vector>

#include "core/machine/commit/ledger.h"
#include "core/machine/commit/operations.h"
#include "core/machine/commit/probe.h"
#include "core/machine/store/key_table.h"
#include "core/node/commit/commit_recovery.h"
#include "tests/machine/store_story.h"

namespace pawl::commit {
namespace {

using machine::Outcome;
using machine::Transaction;
using machine::legacy::kIsolationLevel;
using store::operation;
using store::status_of;

machine::StoreOperation put(const std::string& key, const std::string& value = "v") {
  return operation({store::SetKeyRequest{.key = key, .value = Bytes(value)}});
}

machine::StoreOperation scan(const std::string& prefix) {
  return operation({store::ScanKeysRequest{.prefix = prefix, .limit = 1}});
}

Transaction steps(std::vector<machine::Step> all) { return {{}, std::move(all)}; }

/// Each condition visits every key under {t}.
Transaction with_range_conditions(std::size_t count) {
  const store::KeyCompare all_exist{
      .prefix = "{t}", .target = store::Target::Version, .relation = store::Relation::Greater};
  return {std::vector<machine::Condition>(count, store::condition(all_exist)), {put("{t}result")}};
}

class Contention : public testing::Test {
 protected:
  std::vector<Outcome> entry(const std::vector<machine::Request>& requests) {
    std::vector<Outcome> outcomes;
    index_ = index_.next();
    story.machine.apply({.index = index_, .now = story.now, .wall = story.wall, .rules = rules}, requests,
                        outcomes);
    for (auto& [ticket, outcome] : story.machine.take_completions()) completed.push_back(status_of(outcome));
    return outcomes;
  }
  Outcome run(machine::Operation it) { return entry({{{}, std::move(it)}}).front(); }
  Outcome send(CommitRequest message) { return entry({request({}, std::move(message))}).front(); }
  bool waits(machine::Operation it) {
    const Outcome outcome = run(std::move(it));
    return outcome && reply_as<Queued>(*outcome) != nullptr;
  }
  Vote prepare(Transaction part, std::optional<machine::Guard> guard = {}) {
    return *reply_as<Vote>(
        send({Prepare{.node = 1, .part = std::move(part), .guard = std::move(guard)}}).value());
  }
  Outcome finish(const Vote& vote) {
    return send({Finish{.number = vote.number, .timestamp = vote.timestamp}});
  }
  std::uint64_t lock(const std::string& name) {
    return std::get<machine::Locked>(run(machine::LockAcquire{name, "", seconds(10)}).value()).lock.token;
  }
  void fill(int count, const std::string& prefix = "{t}") {
    Transaction all;
    for (int i = 0; i < count; ++i) all.steps.emplace_back(put(prefix + std::to_string(i)));
    ASSERT_EQ(status_of(run(all)), "ok");
  }
  std::string value_of(const std::string& key) const {
    const store::Version* version = story.machine.keys().find("", key);
    return version == nullptr ? "missing" : std::string(version->view());
  }
  std::uint64_t visits_of(const store::ScanKeysRequest& read, store::ScanKeysReply& page) const {
    const std::uint64_t before = story.machine.keys().work().done();
    page = *store::reply_as<store::ScanKeysReply>(story.machine.query(operation({read})).value());
    return story.machine.keys().work().done() - before;
  }
  /// The write and the increment disagree on whether the condition in between holds.
  static Transaction naming(std::uint64_t revision) {
    return steps({put("b", "text"),
                  operation({store::SetKeyRequest{.key = "b", .value = Bytes("5"), .if_revision = revision}}),
                  operation({store::IncrementKeyRequest{.key = "b", .delta = "1"}})});
  }

  store::StoreStory story;
  machine::Rules rules;
  std::vector<std::string> completed;

 private:
  LogIndex index_;
};

TEST(SpanSet, AgreesWithComparingEveryPair) {
  std::mt19937 random(1);  // NOLINT(cert-msc32-c,cert-msc51-cpp): the test must repeat.
  const auto draw = [&] {
    Span span{random() % 2 == 0 ? Span::Kind::Key : Span::Kind::Interval, random() % 4 == 0 ? "s" : ""};
    const auto first = static_cast<char>('a' + random() % 12);
    if (span.kind == Span::Kind::Key || random() % 8 != 0) span.start = first;
    if (span.kind == Span::Kind::Interval && random() % 8 != 0)
      span.end = static_cast<char>(first + 1 + static_cast<int>(random() % 3));
    return span;
  };
  const auto end_of = [](const Span& it) {
    if (it.kind == Span::Kind::Key) return it.start + '\0';
    return it.end.empty() ? "~" : it.end;
  };
  SpanSet set;
  Spans all;
  for (int round = 0; round < 20'000; ++round) {
    if (random() % 8 >= all.size()) {
      set.add(all.emplace_back(draw()));
    } else {
      const auto removed = all.begin() + static_cast<std::ptrdiff_t>(random() % all.size());
      set.remove(*removed);
      all.erase(removed);
    }
    const Span probe = draw();
    const auto overlaps = [&](const Span& it) {
      return it.scope == probe.scope && it.start < end_of(probe) && probe.start < end_of(it);
    };
    ASSERT_EQ(set.overlaps(probe), std::ranges::any_of(all, overlaps)) << round;
    ASSERT_EQ(set.empty(), all.empty());
  }
}

TEST_F(Contention, APrefixHoldsOnlyItsKeys) {
  const Vote vote = prepare(steps({scan("jobs/")}));
  EXPECT_FALSE(waits(put("orders/1")));
  EXPECT_FALSE(waits(machine::draw("orders")));
  EXPECT_FALSE(waits(operation({store::SetKeyRequest{"jobs-space", "jobs/1"}})));
  EXPECT_TRUE(waits(put("jobs/{other}1")));
  EXPECT_TRUE(story.restart());
  EXPECT_EQ(status_of(finish(vote)), "ok");
  EXPECT_EQ(value_of("jobs/{other}1"), "v");
}

TEST_F(Contention, HoldsFromLevelTwoShrinkForGood) {
  rules.level = kNoLevel;
  const Vote vote = prepare(steps({scan("jobs/")}));
  EXPECT_TRUE(waits(put("orders/1")));
  rules = {};
  entry({});
  EXPECT_EQ(value_of("orders/1"), "v");
  EXPECT_TRUE(story.restart());
  rules.level = kNoLevel;
  EXPECT_FALSE(waits(put("orders/2")));
  EXPECT_EQ(status_of(finish(vote)), "ok");
}

TEST_F(Contention, ARenewalPassesHoldsButNotItsRelease) {
  const std::uint64_t token = lock("app/lock");
  const Vote vote = prepare(steps({machine::draw("app/numbers")}), machine::Guard{"app/lock", token});
  const machine::LockRenew renew{"app/lock", token, seconds(20)};
  EXPECT_TRUE(waits(put("app/key")));
  EXPECT_EQ(machine::text(run(renew)), "locked " + std::to_string(token));
  EXPECT_TRUE(waits(machine::LockRelease{"app/lock", token}));
  EXPECT_TRUE(waits(renew));
  EXPECT_EQ(status_of(finish(vote)), "ok");
  EXPECT_EQ(completed, (std::vector<std::string>{"ok", "ok", "fenced"}));
  const auto& voted = std::get<machine::Transacted>(vote.then_branch->outcome->value()).answers.front();
  const Outcome stored = story.machine.query(machine::SequenceGet{"app/numbers"});
  EXPECT_EQ(std::get<machine::Found>(stored.value()).sequence.revision,
            std::get<machine::Reserved>(voted).revision);
}

TEST_F(Contention, AReleaseWaitsOnlyIfARangeHoldsKeysOfItsSession) {
  const std::uint64_t first = lock("a/lock");
  const std::uint64_t second = lock("b/lock");
  EXPECT_TRUE(
      run(operation({store::SetKeyRequest{.key = "jobs/{a}", .session = machine::Guard{"a/lock", first}}})));
  EXPECT_TRUE(
      run(operation({store::SetKeyRequest{.key = "b/key", .session = machine::Guard{"b/lock", second}}})));
  const Vote vote = prepare(steps({scan("jobs/")}));
  EXPECT_FALSE(waits(machine::LockRelease{"b/lock", second}));
  EXPECT_TRUE(waits(machine::LockRelease{"a/lock", first}));
  EXPECT_EQ(status_of(finish(vote)), "ok");
  EXPECT_EQ(value_of("jobs/{a}"), "missing");
}

TEST_F(Contention, FromLevelFourAQueuedReadDelaysOnlyNewHolds) {
  const std::vector<machine::Query> reads{machine::SequenceList{}, operation({store::ScanKeysRequest{}})};
  for (const machine::Query& read : reads) {
    for (const FeatureLevel level : {kIsolationLevel, machine::legacy::kCleanupLevel, kSupportedLevel}) {
      story = {};
      completed.clear();
      rules.level = level;
      const Vote vote = prepare(steps({machine::draw("held")}));
      EXPECT_NE(reply_as<Queued>(send({LoggedRead{read}}).value()), nullptr);
      EXPECT_TRUE(story.restart());
      EXPECT_EQ(waits(put("other")), level == kIsolationLevel);
      EXPECT_TRUE(prepare(steps({put("third")})).busy);

      EXPECT_TRUE(waits(machine::draw("held")));
      EXPECT_EQ(status_of(finish(vote)), "ok");
      EXPECT_EQ(completed, std::vector<std::string>(level == kIsolationLevel ? 3 : 2, "ok"));
    }
  }
}

TEST_F(Contention, AWriteLeavesTheQueueBeforeAReadThatStillWaits) {
  prepare(steps({machine::draw("stuck")}));
  const Vote vote = prepare(steps({put("k", "first")}));
  EXPECT_NE(reply_as<Queued>(send({LoggedRead{machine::Query(machine::SequenceList{})}}).value()), nullptr);
  EXPECT_TRUE(waits(put("k", "second")));
  EXPECT_EQ(status_of(finish(vote)), "ok");
  EXPECT_EQ(value_of("k"), "second");
}

TEST_F(Contention, AQueuedRequestHasADeadline) {
  prepare(steps({put("k")}));
  EXPECT_TRUE(waits(put("k", "late")));
  EXPECT_EQ(story.machine.next_expiry(), story.now + rules.queue_time);
  story.pass(rules.queue_time);
  entry({});
  EXPECT_EQ(completed, std::vector<std::string>{"overloaded"});
}

TEST_F(Contention, NoRevisionMatchesATransactionsOwnWrite) {
  EXPECT_TRUE(run(put("b", "old")));
  // The first is the timestamp that the part would commit at.
  for (const std::uint64_t revision : {story.machine.keys().clock() + 1, store::kPendingTimestamp}) {
    EXPECT_EQ(status_of(run(naming(revision))), "wrong-type");
    const Vote vote = prepare(naming(revision));
    EXPECT_EQ(status_of(*vote.then_branch->outcome), "wrong-type");
    EXPECT_TRUE(send({Finish{.number = vote.number}}));
  }
  EXPECT_EQ(value_of("b"), "old");
}

TEST_F(Contention, AHoldThatLevelTwoCannotFinishIsAppliedAsItVoted) {
  rules.level = kNoLevel;
  const Vote vote = prepare(naming(store::kPendingTimestamp));
  EXPECT_EQ(status_of(*vote.then_branch->outcome), "ok");
  EXPECT_EQ(status_of(finish(vote)), "invalid-argument");
  EXPECT_TRUE(story.restart());
  rules = {};
  EXPECT_EQ(status_of(finish(vote)), "ok");
  EXPECT_EQ(value_of("b"), "6");
  const auto freed = story.machine.take_freed_holds();
  ASSERT_EQ(freed.size(), 1U);
  EXPECT_TRUE(freed.front().was_applied);
  EXPECT_EQ(freed.front().keys, "b");
}

TEST_F(Contention, ARequestStopsAtItsBudget) {
  fill(100);
  rules.visits_max = 1000;
  EXPECT_EQ(status_of(run(with_range_conditions(9))), "ok");
  const std::uint64_t before = story.machine.keys().work().done();
  EXPECT_EQ(status_of(run(with_range_conditions(1000))), "exhausted");
  EXPECT_EQ(status_of(send({Prepare{.node = 1, .part = with_range_conditions(1000)}})), "exhausted");
  EXPECT_LT(story.machine.keys().work().done() - before, 2100U);
  EXPECT_FALSE(story.machine.ledger().has_holds());
  rules.visits_max = 500;
  EXPECT_EQ(status_of(run(operation({store::DeleteRangeRequest{.prefix = "{t}"}}))), "exhausted");
  EXPECT_EQ(value_of("{t}0"), "v");
}

TEST_F(Contention, RangesBeyondAnEntrysBudgetWaitForLaterEntries) {
  fill(100);
  rules.visits_max = 1000;
  std::vector<machine::Request> requests(6, {{}, with_range_conditions(6)});
  requests.push_back({{}, put("bystander")});
  entry(requests);
  EXPECT_EQ(value_of("bystander"), "v");
  EXPECT_EQ(story.machine.ledger().queue().size(), 4U);
  EXPECT_TRUE(story.restart());
  int entries = 0;
  for (; story.machine.next_expiry() == ClusterTime{}; ++entries) entry({});
  EXPECT_EQ(entries, 4);
  EXPECT_EQ(completed, std::vector<std::string>(4, "ok"));
}

TEST_F(Contention, LargeValuesBeyondAnEntrysBudgetWaitForLaterEntries) {
  ASSERT_EQ(status_of(run(put("{t}large", std::string(20'000, 'v')))), "ok");
  rules.visits_max = 1000;
  const machine::Request read{{}, steps({operation({store::GetKeyRequest{.key = "{t}large"}})})};
  const machine::Request append{{},
                                operation({store::AppendKeyRequest{.key = "{t}large", .value = Bytes("v")}})};
  for (const machine::Request& costly : {read, append}) {
    std::vector<machine::Request> requests(10, costly);
    requests.push_back(
        {{}, steps({put("bystander"), operation({store::GetKeyRequest{.key = "bystander"}})})});
    EXPECT_EQ(reply_as<Queued>(entry(requests).back().value()), nullptr);
    EXPECT_EQ(story.machine.ledger().queue().size(), 6U);
    while (story.machine.next_expiry() == ClusterTime{}) entry({});
    EXPECT_EQ(std::exchange(completed, {}), std::vector<std::string>(6, "ok"));
  }
  EXPECT_EQ(value_of("{t}large").size(), 20'010U);
}

TEST_F(Contention, ScansAndCountsSkipWhatTheyDoNotReturn) {
  fill(5000, "old/");
  EXPECT_TRUE(run(operation({store::DeleteRangeRequest{.prefix = "old/"}})));
  fill(5000, "work/");
  const std::uint64_t snapshot = story.machine.keys().clock();
  EXPECT_TRUE(run(operation({store::DeleteKeyRequest{.key = "work/0"}})));
  store::ScanKeysReply page;
  EXPECT_LT(visits_of({.limit = 1, .count = true}, page), 10U);
  EXPECT_EQ(page.entries.at(0).key, "work/1");
  EXPECT_EQ(page.count, 4999U);
  EXPECT_LT(visits_of({.limit = 1, .as_of = snapshot, .count = true}, page), 10U);
  EXPECT_EQ(page.entries.at(0).key, "work/0");
  EXPECT_EQ(page.count, 5000U);
}

TEST(Expiry, PassesABoundedNumberOfHeldKeys) {
  store::Lifetimes lifetimes;
  for (std::int64_t i = 1; i <= 10'000; ++i) {
    const auto version = store::Version::make(i == 9999 ? "free" : std::to_string(i), "", {ClusterTime{i}});
    lifetimes.update("", version.get(), nullptr);
  }
  std::size_t looks = 0;
  const auto is_held = [&](const store::KeyName& it) {
    ++looks;
    return it.key != "free";
  };
  EXPECT_EQ(lifetimes.next_expiry({0}, is_held), ClusterTime{1});
  EXPECT_EQ(looks, 0U);
  EXPECT_EQ(lifetimes.next_expiry({5000}, is_held), ClusterTime{5001});
  EXPECT_EQ(lifetimes.expired({10'000}, 100, store::kHeldExpiriesMax.value(), is_held).at(0).key, "free");
  EXPECT_LT(looks, 5 * store::kHeldExpiriesMax.value());
}

TEST(Expiry, LeavesNoGapInAStreamBehindHeldKeys) {
  store::Lifetimes lifetimes;
  const auto add = [&](const std::string& space, std::int64_t time) {
    lifetimes.update(space, store::Version::make(std::to_string(time), "", {ClusterTime{time}}).get(),
                     nullptr);
  };
  for (std::int64_t time = 1; time <= 1000; ++time) add("held", time);
  add("free", 1001);
  add(store::kStreamSpace, 1002);
  add(store::kStreamSpace, 1003);
  const auto is_held = [](const store::KeyName& it) { return it.space == "held"; };
  EXPECT_EQ(lifetimes.expired({2000}, 1, store::kHeldExpiriesMax.value(), is_held).at(0).key, "1001");
}

TEST_F(Contention, OnlyConditionsThatCannotHoldAgainAreDoomed) {
  EXPECT_TRUE(run(put("k")));
  const auto first = static_cast<std::int64_t>(story.machine.keys().clock());
  EXPECT_TRUE(run(put("k")));
  const auto is_doomed = [&](store::Target target, std::int64_t number) {
    const Transaction it{{store::condition({.key = "k", .target = target, .number = number})}, {put("k")}};
    return refuse_if_doomed(story.machine, it).has_value();
  };
  EXPECT_TRUE(is_doomed(store::Target::Revision, first));
  EXPECT_TRUE(is_doomed(store::Target::UnchangedSince, first));
  EXPECT_FALSE(is_doomed(store::Target::Revision, first + 1));
  EXPECT_FALSE(is_doomed(store::Target::Revision, 0));
  EXPECT_FALSE(is_doomed(store::Target::Version, 1));
}

TEST_F(Contention, AnEarlierReadWaitsForTheFirstRangeOfAGroup) {
  const RangeTransfer arrival{.space = "ranged:r", .destination = 1, .receiver = 1};
  const Vote vote =
      *reply_as<Vote>(send({Prepare{.node = 1, .part = Transaction{}, .transfer = arrival}}).value());
  const machine::Query earlier =
      operation({store::GetKeyRequest{.space = "ranged:r", .key = "k", .as_of = 1}});
  EXPECT_EQ(story.machine.hold_before(earlier), vote.number);
  ASSERT_TRUE(finish(vote));
  EXPECT_FALSE(story.machine.query(earlier)) << "the key belonged to another group then";
}

TEST_F(Contention, ARecreatedStreamRefusesAStaleOffset) {
  const auto create = [&] {
    EXPECT_TRUE(run(operation({store::CreateStreamRequest{"s"}})));
    EXPECT_TRUE(run(operation({store::AppendStreamRequest{.stream = "s", .values = {"a", "b"}}})));
    const Outcome page = story.machine.query(operation({store::ReadStreamRequest{"s"}}));
    return store::reply_as<store::ReadStreamReply>(page.value())->stream_id;
  };
  const auto commit_offset = [&](std::uint64_t id) {
    return status_of(run(operation({store::CommitOffsetRequest{"s", "c", 2, 0, 0, id}})));
  };
  const std::uint64_t old_id = create();
  EXPECT_TRUE(run(operation({store::DeleteStreamRequest{"s"}})));
  const std::uint64_t new_id = create();
  EXPECT_EQ(commit_offset(old_id), "conflict");
  EXPECT_EQ(commit_offset(new_id), "ok");
}

TEST_F(Contention, DeletingACounterOrASpaceWaitsForAPreparedDeletionOfItsKeys) {
  const std::vector<std::pair<std::string, machine::StoreOperation>> cases{
      {"", operation({store::DeleteCounterRequest{.key = "q/t"}})},
      {"s", operation({store::DeleteCounterRequest{.space = "s", .key = "q/t"}})},
      {"s", operation({store::DeleteSpaceRequest{.space = "s"}})}};
  for (const auto& [space, deletion] : cases) {
    completed.clear();
    ASSERT_TRUE(run(operation({store::SetKeyRequest{.space = space, .key = "q/t", .sequential = true}})));
    const Vote vote = prepare(steps({operation({store::DeleteRangeRequest{.space = space, .prefix = "q"}})}));
    EXPECT_TRUE(waits(deletion)) << space;
    ASSERT_TRUE(finish(vote));
    EXPECT_EQ(completed, std::vector<std::string>{"ok"}) << space;
  }
}

TEST_F(Contention, DeletingACounterWaitsForAPreparedDeletionOfIt) {
  const machine::StoreOperation deletion = operation({store::DeleteCounterRequest{"", "q/t"}});
  const Vote vote = prepare(steps({deletion}));
  EXPECT_TRUE(waits(deletion)) << "both would report that they have deleted it";
  EXPECT_TRUE(finish(vote));
}

TEST_F(Contention, AHoldIsRecoveredAlthoughNoLeaderStaysForLong) {
  prepare(steps({put("k")}));
  node::Options options;
  options.raft.self = NodeId{1};
  const node::Liveness liveness(seconds(1));
  const auto a_new_leader_recovers_after = [&](Duration wait) {
    story.wall = story.wall + wait;
    entry({});
    return !node::CommitRecovery()
                .inspect(
                    {kFirstGroup, story.machine.ledger(), liveness, options, {}, story.machine.calendar()})
                .empty();
  };
  EXPECT_FALSE(a_new_leader_recovers_after(options.forward_timeout * 2));
  EXPECT_TRUE(a_new_leader_recovers_after(options.forward_timeout));
}

TEST_F(Contention, TheEndOfASessionPausesBetweenItsKeys) {
  const std::uint64_t token = lock("{s}lock");
  for (int i = 0; i < 100; ++i)
    ASSERT_TRUE(run(operation({store::SetKeyRequest{.key = "{s}" + std::to_string(i),
                                                    .session = machine::Guard{"{s}lock", token}}})));
  const machine::RequestBatch release(
      std::vector<machine::Request>{{{}, machine::LockRelease{"{s}lock", token}}});
  const machine::ApplyContext context{
      .index = LogIndex{102}, .now = story.now, .wall = story.wall, .rules = rules};
  std::vector<Outcome> outcomes;
  for (bool is_done = false; !is_done;) {
    const std::uint64_t before = story.machine.keys().space("").key_count();
    machine::Allowance least{1};
    is_done = story.machine.apply(context, release, outcomes, nullptr, least);
    EXPECT_LE(before - story.machine.keys().space("").key_count(), 1U);
  }
  EXPECT_EQ(story.machine.keys().space("").key_count(), 0U);
}

}  // namespace
}  // namespace pawl::commit
