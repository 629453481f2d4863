// Goal: the verifiers refuse what proves nothing. Method: right proofs of small histories, each then spoiled.

#include <gtest/gtest.h>

#include <string>
#include <utility>
#include <vector>

#include "checker/history/event_reader.h"
#include "checker/transactions/judge.h"
#include "checker/transactions/verify.h"

namespace pawl::checker {
namespace {

// Bare lines of tuples, all of `:f :txn`.
TransactionLog log_of_text(const std::string& text) {
  auto history = read_history(ByteSource::memory(text));
  EXPECT_TRUE(history.has_value());
  return log_of(*history, Value{}, false);
}

constexpr const char* kInARow =
    "[0 :invoke :txn [[:append :x 1]]]\n[0 :ok :txn [[:append :x 1]]]\n"
    "[1 :invoke :txn [[:r :x nil] [:append :x 2]]]\n[1 :ok :txn [[:r :x [1]] [:append :x 2]]]\n"
    "[0 :invoke :txn [[:r :x nil]]]\n[0 :ok :txn [[:r :x [1 2]]]]\n"
    "[2 :invoke :txn [[:append :x 3]]]\n[2 :info :txn [[:append :x 3]]]\n"
    "[3 :invoke :txn [[:append :x 4]]]\n[3 :fail :txn [[:append :x 4]]]\n";

TEST(VerifyOrder, AcceptsAnOrder) {
  const TransactionLog log = log_of_text(kInARow);
  for (const std::vector<TxnId>& order : {std::vector<TxnId>{0, 1, 2}, std::vector<TxnId>{0, 1, 2, 3}})
    EXPECT_TRUE(verify_order(log, order, Level::StrictSerializable).has_value());
}

TEST(VerifyOrder, RefusesWhatIsNone) {
  const TransactionLog log = log_of_text(kInARow);
  for (const std::vector<TxnId>& order :
       {std::vector<TxnId>{0, 1}, std::vector<TxnId>{0, 1, 2, 2}, std::vector<TxnId>{1, 0, 2},
        std::vector<TxnId>{0, 2, 1}, std::vector<TxnId>{0, 3, 1, 2}, std::vector<TxnId>{0, 1, 2, 4},
        std::vector<TxnId>{0, 1, 2, 5}})
    EXPECT_FALSE(verify_order(log, order, Level::Serializable).has_value());
}

TEST(VerifyOrder, KeepsProcessesAndTime) {
  const TransactionLog log = log_of_text(
      "[0 :invoke :txn [[:w :x 1]]]\n[0 :ok :txn [[:w :x 1]]]\n"
      "[0 :invoke :txn [[:r :x nil]]]\n[0 :ok :txn [[:r :x nil]]]\n"
      "[1 :invoke :txn [[:r :x nil]]]\n[1 :ok :txn [[:r :x nil]]]\n");
  EXPECT_TRUE(verify_order(log, std::vector<TxnId>{1, 2, 0}, Level::Serializable).has_value());
  EXPECT_FALSE(verify_order(log, std::vector<TxnId>{1, 2, 0}, Level::SessionSerializable).has_value());
  const TransactionLog other = log_of_text(
      "[0 :invoke :txn [[:w :x 1]]]\n[0 :ok :txn [[:w :x 1]]]\n"
      "[1 :invoke :txn [[:r :x nil]]]\n[1 :ok :txn [[:r :x nil]]]\n");
  EXPECT_TRUE(verify_order(other, std::vector<TxnId>{1, 0}, Level::SessionSerializable).has_value());
  EXPECT_FALSE(verify_order(other, std::vector<TxnId>{1, 0}, Level::StrictSerializable).has_value());
}

// Two that each saw half of the other.
constexpr const char* kSkewed =
    "[0 :invoke :txn [[:append :x 1] [:append :y 1]]]\n[1 :invoke :txn [[:r :x nil] [:r :y nil]]]\n"
    "[0 :ok :txn [[:append :x 1] [:append :y 1]]]\n[1 :ok :txn [[:r :x []] [:r :y [1]]]]\n"
    "[2 :invoke :txn [[:r :x nil]]]\n[2 :ok :txn [[:r :x [1]]]]\n";

Contradiction skew() {
  TransactionLog log = log_of_text(kSkewed);
  return judge_transactions(log).found.at(0);
}

TEST(VerifyCycle, AcceptsACycle) {
  const TransactionLog log = log_of_text(kSkewed);
  EXPECT_TRUE(verify_contradiction(log, skew()).has_value());
  Contradiction stronger = skew();
  stronger.refutes = Level::StrictSerializable;
  EXPECT_TRUE(verify_contradiction(log, stronger).has_value());
}

TEST(VerifyCycle, RefusesWhatIsNone) {
  const TransactionLog log = log_of_text(kSkewed);
  const auto refuses = [&](const auto& spoil) {
    Contradiction found = skew();
    spoil(found);
    return !verify_contradiction(log, found).has_value();
  };
  EXPECT_TRUE(refuses([](Contradiction& it) { it.cycle.pop_back(); })) << "it does not close";
  EXPECT_TRUE(refuses([](Contradiction& it) { it.refutes = Level::ReadCommitted; })) << "which allows it";
  for (std::size_t i = 0; i < 2; ++i) {
    EXPECT_TRUE(refuses([&](Contradiction& it) { std::swap(it.cycle[i].from, it.cycle[i].to); }));
    EXPECT_TRUE(refuses([&](Contradiction& it) { it.cycle[i].to = 2; }));
    EXPECT_TRUE(refuses([&](Contradiction& it) { it.cycle[i].after += 1; })) << "nobody wrote that";
    EXPECT_TRUE(refuses([&](Contradiction& it) { it.cycle[i].kind = Dependency::Write; }));
    EXPECT_TRUE(refuses([&](Contradiction& it) { it.cycle[i].kind = Dependency::Process; }));
    EXPECT_TRUE(refuses([&](Contradiction& it) { it.cycle[i].kind = Dependency::Realtime; }));
  }
}

TEST(VerifyCycle, RefusesTimeWhereALevelHasNone) {
  TransactionLog log = log_of_text(
      "[0 :invoke :txn [[:w :x 1]]]\n[0 :ok :txn [[:w :x 1]]]\n[1 :invoke :txn [[:w :x 2]]]\n"
      "[1 :ok :txn [[:w :x 2]]]\n[2 :invoke :txn [[:r :x nil]]]\n[2 :ok :txn [[:r :x 1]]]\n");
  const LevelReport report = judge_transactions(log);
  ASSERT_FALSE(report.found.empty());
  Contradiction found = report.found.at(0);
  EXPECT_TRUE(verify_contradiction(log, found).has_value());
  found.refutes = Level::SessionSerializable;
  EXPECT_FALSE(verify_contradiction(log, found).has_value());
}

TEST(VerifyPairs, RefusesWhatIsNone) {
  const TransactionLog log = log_of_text(kSkewed);
  const std::uint32_t x = log.steps_of(0)[0].key;
  const std::uint32_t one = log.steps_of(0)[0].value;
  for (const Anomaly anomaly :
       {Anomaly::UnwrittenValue, Anomaly::DuplicateElements, Anomaly::Internal, Anomaly::IncompatibleOrder,
        Anomaly::AbortedRead, Anomaly::IntermediateRead, Anomaly::DirtyUpdate, Anomaly::NonRepeatableRead,
        Anomaly::LostUpdate, Anomaly::NoOrder}) {
    const Contradiction found{.anomaly = anomaly, .key = x, .value = one, .transactions = {0, 2, 1}};
    EXPECT_FALSE(verify_contradiction(log, found).has_value()) << name_of(found);
  }
}

// T0 and T1 write x, both at once; T2 sees the one value, T3 the other and what followed it.
constexpr const char* kOpen =
    "[0 :invoke :txn [[:w :x 1]]]\n[1 :invoke :txn [[:w :x 2] [:w :y 1]]]\n"
    "[2 :invoke :txn [[:r :x nil] [:r :y nil]]]\n[3 :invoke :txn [[:r :x nil]]]\n"
    "[0 :ok :txn [[:w :x 1]]]\n[1 :ok :txn [[:w :x 2] [:w :y 1]]]\n";

TEST(VerifyNoOrder, WantsAllThatContradictEachOther) {
  const TransactionLog log =
      log_of_text(std::string(kOpen) + "[2 :ok :txn [[:r :x 1] [:r :y 1]]]\n[3 :ok :txn [[:r :x 2]]]\n" +
                  "[3 :invoke :txn [[:r :x nil]]]\n[3 :ok :txn [[:r :x 2]]]\n");
  // x was 2, then 1, then 2 again.
  EXPECT_TRUE(verify_no_order(log, std::vector<TxnId>{0, 1, 2, 4}, Level::StrictSerializable).has_value());
  EXPECT_FALSE(verify_no_order(log, std::vector<TxnId>{0, 1, 2, 4}, Level::Serializable).has_value());
  EXPECT_FALSE(verify_no_order(log, std::vector<TxnId>{0, 1, 2, 3}, Level::StrictSerializable).has_value());
  for (const std::vector<TxnId>& fewer :
       {std::vector<TxnId>{1, 2, 4}, std::vector<TxnId>{0, 2, 4}, std::vector<TxnId>{0, 1, 4},
        std::vector<TxnId>{0, 1, 2}, std::vector<TxnId>{}})
    EXPECT_FALSE(verify_no_order(log, fewer, Level::StrictSerializable).has_value());
}

TEST(VerifyNoOrder, IsToldByTheJudgeWithAsFewAsPossible) {
  TransactionLog log =
      log_of_text("[9 :invoke :txn [[:w :z 1]]]\n[9 :ok :txn [[:w :z 1]]]\n" + std::string(kOpen) +
                  "[2 :ok :txn [[:r :x 1] [:r :y 1]]]\n[9 :invoke :txn [[:r :z nil]]]\n"
                  "[9 :ok :txn [[:r :z 1]]]\n[3 :ok :txn [[:r :x 2]]]\n"
                  "[3 :invoke :txn [[:r :x nil] [:w :y 2]]]\n[3 :ok :txn [[:r :x 2] [:w :y 2]]]\n");
  const LevelReport report = judge_transactions(log);
  EXPECT_EQ(report.of(Level::StrictSerializable), Standing::Refuted);
  const Contradiction* const why = report.refutation_of(Level::StrictSerializable);
  ASSERT_NE(why, nullptr);
  EXPECT_LE(why->transactions.size(), 4u);
}

// Who sees the one value sees what the other writer did as well: whoever was first, there is a cycle.
TEST(NoOrder, SaysWhy) {
  TransactionLog log = log_of_text(
      "[0 :invoke :txn [[:w :x 1] [:w :z 1]]]\n[1 :invoke :txn [[:w :x 2] [:w :y 1]]]\n"
      "[2 :invoke :txn [[:r :x nil] [:r :y nil]]]\n[3 :invoke :txn [[:r :x nil] [:r :z nil]]]\n"
      "[0 :ok :txn [[:w :x 1] [:w :z 1]]]\n[1 :ok :txn [[:w :x 2] [:w :y 1]]]\n"
      "[2 :ok :txn [[:r :x 1] [:r :y 1]]]\n[3 :ok :txn [[:r :x 2] [:r :z 1]]]\n"
      "[4 :invoke :txn [[:w :q 1]]]\n[4 :ok :txn [[:w :q 1]]]\n");
  const LevelReport report = judge_transactions(log);
  ASSERT_EQ(report.found.size(), 2u);
  EXPECT_EQ(report.found.front().anomaly, Anomaly::FracturedRead);
  const Contradiction& why = report.found.back();
  EXPECT_EQ(why.refutes, Level::SnapshotIsolation);
  EXPECT_EQ(why.transactions, (std::vector<TxnId>{0, 1, 2, 3}));
  EXPECT_EQ(why.steps,
            "\n  key :x: if T0 wrote first, T2 -rw-> T1 -wr-> T2"
            "\n  key :x: if T1 wrote first, T3 -rw-> T0 -wr-> T3");
}

// The first order of writes that looks right goes wrong here, and must leave no trace when it is taken back.
TEST(NoOrder, IsNotSaidOfWhatHasOne) {
  TransactionLog log = log_of_text(
      "[2 :invoke :txn [[:r :y nil] [:w :x 4] [:r :y nil]]]\n"
      "[0 :invoke :txn [[:r :y nil] [:r :y nil] [:w :y 1]]]\n"
      "[8 :invoke :txn [[:r :y nil] [:r :x nil]]]\n"
      "[5 :invoke :txn [[:r :y nil] [:w :x 2]]]\n"
      "[5 :ok :txn [[:r :y nil] [:w :x 2]]]\n"
      "[9 :invoke :txn [[:w :y 3] [:w :y 4] [:r :x 2] [:w :y 5]]]\n"
      "[2 :ok :txn [[:r :y nil] [:w :x 4] [:r :y nil]]]\n"
      "[6 :invoke :txn [[:r :x 4] [:r :y 1]]]\n"
      "[1 :invoke :txn [[:w :y 2] [:r :y 2]]]\n"
      "[3 :invoke :txn [[:r :y nil]]]\n"
      "[8 :ok :txn [[:r :y nil] [:r :x nil]]]\n"
      "[4 :invoke :txn [[:w :x 1]]]\n"
      "[4 :ok :txn [[:w :x 1]]]\n"
      "[1 :ok :txn [[:w :y 2] [:r :y 2]]]\n"
      "[3 :ok :txn [[:r :y nil]]]\n"
      "[6 :ok :txn [[:r :x 4] [:r :y 1]]]\n"
      "[2 :invoke :txn [[:w :x 3] [:r :y 2] [:r :y 2]]]\n"
      "[2 :ok :txn [[:w :x 3] [:r :y 2] [:r :y 2]]]\n"
      "[9 :ok :txn [[:w :y 3] [:w :y 4] [:r :x 2] [:w :y 5]]]\n"
      "[2 :invoke :txn [[:r :x nil]]]\n"
      "[4 :invoke :txn [[:r :y 5] [:r :x 3]]]\n"
      "[4 :ok :txn [[:r :y 5] [:r :x 3]]]\n");
  const LevelReport report = judge_transactions(log);
  for (const Level level : all_levels()) EXPECT_NE(report.of(level), Standing::Open) << level_name(level);
  EXPECT_EQ(report.rejected_count, 0u);
}

// Two that each wrote what the other read.
TEST(VerifySnapshots, FirstCommitterWins) {
  const TransactionLog log = log_of_text(
      "[0 :invoke :txn [[:r :x nil] [:w :y 1]]]\n[1 :invoke :txn [[:r :y nil] [:w :x 1]]]\n"
      "[0 :ok :txn [[:r :x nil] [:w :y 1]]]\n[1 :ok :txn [[:r :y nil] [:w :x 1]]]\n"
      "[2 :invoke :txn [[:w :x 2]]]\n[2 :ok :txn [[:w :x 2]]]\n");
  const auto is_right = [&](std::vector<Moment> order, Level level) {
    return verify_snapshots(log, order, level).has_value();
  };
  constexpr bool kBegin = true;
  constexpr bool kEnd = false;
  EXPECT_TRUE(is_right({{0, kBegin}, {1, kBegin}, {0, kEnd}, {1, kEnd}, {2, kBegin}, {2, kEnd}},
                       Level::StrongSnapshotIsolation));
  EXPECT_FALSE(is_right({{0, kBegin}, {0, kEnd}, {1, kBegin}, {1, kEnd}, {2, kBegin}, {2, kEnd}},
                        Level::SnapshotIsolation))
      << "T1 would read what T0 wrote";
  EXPECT_FALSE(is_right({{0, kBegin}, {1, kBegin}, {2, kBegin}, {0, kEnd}, {1, kEnd}, {2, kEnd}},
                        Level::SnapshotIsolation))
      << "T1 and T2 wrote one key beside each other";
  EXPECT_FALSE(is_right({{0, kBegin}, {1, kBegin}, {0, kEnd}, {1, kEnd}}, Level::SnapshotIsolation));
  const std::vector<Moment> late = {{2, kBegin}, {2, kEnd}, {0, kBegin}, {1, kBegin}, {0, kEnd}, {1, kEnd}};
  EXPECT_FALSE(is_right(late, Level::SnapshotIsolation)) << "T0 would read what T2 wrote";
}

}  // namespace
}  // namespace pawl::checker
