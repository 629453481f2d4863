// Reads and conditions on a name of the other kind, and the catalog of spaces.

#include "core/machine/name_kinds.h"

#include <gtest/gtest.h>

#include <string>
#include <vector>

#include "core/machine/commit/operations.h"
#include "core/machine/commit/probe.h"
#include "core/machine/state_machine.h"
#include "core/machine/store/catalog.h"
#include "core/machine/store/key_table.h"
#include "core/machine/validate.h"

namespace pawl::machine {
namespace {

using store::Target;

/// "seats" is a key and "visits" a sequence.
class NameKinds : public testing::Test {
 protected:
  void SetUp() override {
    ASSERT_TRUE(run(set("", "seats")));
    ASSERT_TRUE(run(SequenceReserve{"visits", 1, OnMissing::Create}));
  }

  static StoreOperation set(const std::string& space, const std::string& key) {
    return store::operation({store::SetKeyRequest{.space = space, .key = key, .value = Bytes("5")}});
  }
  static Condition on_key(const std::string& key, Target target, std::int64_t number) {
    return store::condition({.key = key, .target = target, .number = number});
  }
  static std::string summary(const Outcome& outcome) {
    if (!outcome) return std::string(name(outcome.error().code));
    return std::get<Transacted>(*outcome).branch == Branch::Then ? "then" : "else";
  }

  Outcome apply(const Request& request) {
    std::vector<Outcome> outcomes;
    index_ = index_.next();
    state.apply({.index = index_, .now = {}, .wall = {seconds(1000).ns}, .rules = {.level = level}},
                {request}, outcomes);
    return outcomes.front();
  }
  Outcome run(Operation operation) { return apply({{}, std::move(operation)}); }
  std::string branch(std::vector<Condition> conditions) {
    return summary(run(Transaction{std::move(conditions), {set("", "result")}, std::vector<Step>{}}));
  }
  commit::Vote prepare(Transaction part) {
    const Outcome vote = apply(commit::request({}, {commit::Prepare{.node = 1, .part = std::move(part)}}));
    return *commit::reply_as<commit::Vote>(vote.value());
  }
  std::string spaces(store::ScanKeysRequest scan = {}) const {
    scan.space = store::kCatalogSpace;
    const Query query = store::operation({scan});
    EXPECT_TRUE(validate(query));
    EXPECT_EQ(state.hold_before(query), 0U);
    const auto page = *store::reply_as<store::ScanKeysReply>(state.query(query).value());
    std::string text;
    for (const store::KeyValue& entry : page.entries) text += entry.key + " ";
    return text + ">" + page.next;
  }

  StateMachine state;
  FeatureLevel level = kSupportedLevel;

 private:
  LogIndex index_;
};

TEST_F(NameKinds, TransactionsFailOnlyFromLevel3) {
  const std::vector<Condition> conditions{
      on_key("visits", Target::Number, 1), on_key("visits", Target::Version, 0),
      SequenceCompare{"seats", Compared::Value, Relation::Less, 9}, SequenceStands{"seats"}};
  const std::vector<StoreOperation> reads{store::operation({store::GetKeyRequest{.key = "visits"}}),
                                          store::operation({store::KeyExistsRequest{.key = "visits"}})};
  for (const FeatureLevel each : {kNoLevel, legacy::kIsolationLevel, kSupportedLevel}) {
    level = each;
    for (const Condition& it : conditions) EXPECT_EQ(branch({it}) == "wrong-type", level != kNoLevel);
    for (const StoreOperation& read : reads) {
      EXPECT_EQ(summary(run(Transaction{{}, {read}})), level != kNoLevel ? "wrong-type" : "then");
      EXPECT_EQ(summary(state.query(read)), "wrong-type");
    }
  }
}

TEST_F(NameKinds, AnAnswerThatDoesNotDependOnTheKindStands) {
  const Condition undefined = on_key("visits", Target::Version, 0);
  EXPECT_EQ(branch({undefined, on_key("seats", Target::Number, 5)}), "wrong-type");
  EXPECT_EQ(branch({undefined, on_key("seats", Target::Number, 6)}), "else");
  EXPECT_EQ(branch({undefined, SequenceStands{"visits"}}), "else");
  EXPECT_EQ(branch({undefined, SequenceCompare{"visits", Compared::Value, Relation::Equal, 1}}), "then");
}

TEST_F(NameKinds, ANameThatChangedItsKindHasChanged) {
  const auto read_at = static_cast<std::int64_t>(state.keys().find("", "seats")->revision());
  ASSERT_TRUE(run(store::operation({store::DeleteKeyRequest{.key = "seats"}})));
  const auto created = std::get<Reserved>(run(SequenceReserve{"seats", 1, OnMissing::Create}).value());
  EXPECT_EQ(branch({on_key("seats", Target::Revision, read_at)}), "else");
  EXPECT_EQ(branch({on_key("seats", Target::UnchangedSince, read_at)}), "else");
  EXPECT_EQ(branch({on_key("visits", Target::UnchangedSince, read_at)}), "wrong-type");
  const Condition current = on_key("seats", Target::Revision, static_cast<std::int64_t>(created.revision));
  EXPECT_EQ(branch({current}), "wrong-type");
  EXPECT_FALSE(commit::refuse_if_doomed(state, {{current}, {}}));
  ASSERT_TRUE(run(SequenceDelete{"seats"}));
  ASSERT_TRUE(run(set("", "seats")));
  EXPECT_EQ(branch({SequenceStands{"seats", created.incarnation, created.revision}}), "else");
}

TEST_F(NameKinds, AVoteNamesTheCause) {
  const commit::Vote vote = prepare({{on_key("visits", Target::Number, 1)}, {}});
  EXPECT_EQ(summary(vote.fenced.value_or(Transacted{})), "wrong-type");
  EXPECT_FALSE(vote.failed_condition);
}

TEST_F(NameKinds, ASecondProbeNoticesANewSequence) {
  commit::Probe probe{.part = Transaction{{}, {store::operation({store::GetKeyRequest{.key = "late"}})}}};
  const auto first = *commit::reply_as<commit::Vote>(commit::answer_probe(state, probe, {}).value());
  probe.since = first.timestamp;
  probe.counters = first.number;
  const auto is_confirmed = [&] {
    return commit::reply_as<commit::Done>(commit::answer_probe(state, probe, {}).value()) != nullptr;
  };
  EXPECT_TRUE(is_confirmed());
  ASSERT_TRUE(run(SequenceCreate{"late", {}}));
  EXPECT_FALSE(is_confirmed());
}

TEST_F(NameKinds, TheCatalogListsNamedAndPreparedSpaces) {
  for (const char* space : {"b", "a", "ranged:r-2"}) ASSERT_TRUE(run(set(space, "k")));
  ASSERT_TRUE(run(store::operation({store::SplitRangeRequest{.space = "ranged:r", .key = "m"}})));
  ASSERT_TRUE(run(store::operation({store::CreateStreamRequest{"hidden"}})));
  EXPECT_EQ(spaces(), "a b ranged:r ranged:r-2 >");
  EXPECT_EQ(spaces({.start = "b", .limit = 2}), "b ranged:r >ranged:r-2");
  EXPECT_EQ(spaces({.start = std::string("ranged:r") + '\0'}), "ranged:r-2 >");
  const commit::Vote vote = prepare({{}, {set("aa", "k")}});
  EXPECT_EQ(spaces({.prefix = "a"}), "a aa >");
  ASSERT_TRUE(apply(commit::request({}, {commit::Finish{.number = vote.number}})));
  EXPECT_EQ(spaces({.prefix = "a"}), "a >");
}

TEST_F(NameKinds, OnlyAPlainScanNamesTheCatalog) {
  const std::string catalog = store::kCatalogSpace;
  EXPECT_FALSE(validate(Request{{}, set(catalog, "k")}));
  EXPECT_FALSE(validate(Request{{}, Transaction{{}, {store::operation({store::ScanKeysRequest{catalog}})}}}));
  EXPECT_FALSE(validate(Query(store::operation({store::ScanKeysRequest{.space = catalog, .as_of = 1}}))));
}

TEST(Remedies, FollowTheCauseAndReplaceEachOther) {
  const std::string prefix = std::string("step 1 of 1 (") + kNameIsKey + "): " + kNameIsSequence;
  Error error{ErrorCode::WrongType, prefix + "; rolled back"};
  error.detail = with_remedy(error, {"first", "-", "-"});
  EXPECT_EQ(error.detail, prefix + ": first; rolled back");
  EXPECT_EQ(with_remedy(error, {"second", "-", "-"}), prefix + ": second; rolled back");
  error.code = ErrorCode::Conflict;
  EXPECT_EQ(with_remedy(error, {"third", "-", "-"}), error.detail);
}

}  // namespace
}  // namespace pawl::machine
