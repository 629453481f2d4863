// Goal: each workload of Jepsen's finds what it is there for, under the word that Jepsen has for it, and
// nothing else. Method: stories of a few tuples; next to each bad history stands a good one that differs in
// little.

#include <gmock/gmock.h>
#include <gtest/gtest.h>

#include <string>

#include "checker/check.h"
#include "checker/history/event_reader.h"

namespace pawl::checker {
namespace {

using ::testing::HasSubstr;
using ::testing::IsEmpty;

Result judge(CheckOptions options, const std::string& text) {
  auto history = read_history(ByteSource::memory(text));
  EXPECT_TRUE(history.has_value()) << (history ? "" : history.error().what);
  if (!history) return {};
  auto result = check(*history, options);
  EXPECT_TRUE(result.has_value()) << (result ? "" : result.error().what);
  return result ? *std::move(result) : Result{};
}

Result judge(const std::string& model, const std::string& text) {
  CheckOptions options;
  options.model = model;
  return judge(options, text);
}

/// What was met: `lost [17] stable [3 4]`, without what did not.
std::string met(const Result& result) {
  std::string out = verdict_text(result) + ":";
  for (const Tally& tally : result.tallies) {
    if (tally.count == 0) continue;
    out += " " + std::string(tally.word) +
           (tally.first.empty() ? " " + std::to_string(tally.count) : " " + to_edn(Value::list(tally.first)));
  }
  return out;
}

/// One after the other: `[0 :add 1]` is an invocation and an :ok with the value, `[0 :read nil [1]]` with
/// another.
std::string done(int process, const std::string& f, const std::string& asked, const std::string& answer) {
  const std::string of = "[" + std::to_string(process) + " ";
  return of + ":invoke :" + f + " " + asked + "]\n" + of + ":ok :" + f + " " + answer + "]\n";
}
std::string done(const std::string& f, const std::string& value) { return done(0, f, value, value); }
std::string seen(const std::string& f, const std::string& answer) { return done(0, f, "nil", answer); }
std::string lost(const std::string& f, const std::string& asked) {
  static int process = 1000;
  return "[" + std::to_string(process++) + " :invoke :" + f + " " + asked + "]\n";
}
std::string failed(const std::string& f, const std::string& asked) {
  return "[0 :invoke :" + f + " " + asked + "]\n[0 :fail :" + f + " " + asked + "]\n";
}

TEST(SetFull, FindsWhatIsLostAndOnlyTellsWhatIsLate) {
  const std::string two = done("add", "1") + done("add", "2");
  EXPECT_EQ(met(judge("set-full", two + seen("read", "[1 2]"))), "valid: stable [1 2]");
  const Result gone = judge("set-full", two + seen("read", "[1 2]") + seen("read", "[2]"));
  EXPECT_EQ(met(gone), "not valid: lost [1] stable [2]");
  EXPECT_THAT(gone.reason, HasSubstr("1 is lost: it was acknowledged"));
  EXPECT_EQ(gone.parts.front().core, (std::vector<std::uint32_t>{0, 3}));
  EXPECT_EQ(met(judge("set-full", two + seen("read", "[2]") + seen("read", "#{1 2}"))),
            "valid: stale [1] stable [1 2]");
  EXPECT_EQ(met(judge("set-full", done("add", "1") + seen("read", "[1]") + done("add", "2"))),
            "valid: never-read [2] stable [1]");
}

TEST(SetFull, GoesByTheReadThatWasInvokedLast) {
  const std::string overlapping =
      done("add", "1") + "[1 :invoke :read] [2 :invoke :read] [2 :ok :read [1]] [1 :ok :read []]";
  EXPECT_EQ(met(judge("set-full", overlapping)), "valid: stale [1] stable [1]");
  EXPECT_EQ(met(judge("set-full", overlapping + seen("read", "[]"))), "not valid: lost [1]");
}

TEST(SetFull, FindsFinalReadsThatDisagree) {
  const std::string reads = "[1 :invoke :read] [2 :invoke :read] [2 :ok :read []] [1 :ok :read [1]]";
  EXPECT_EQ(met(judge("set-full", done("add", "1") + reads)), "not valid: lost [1]");
  EXPECT_EQ(met(judge("", done("broadcast", "1") + reads)), "not valid: lost [1]");
  EXPECT_EQ(met(judge("", done("broadcast", "1") + seen("read", "[1]"))), "valid: stable [1]");
  EXPECT_EQ(met(judge("", done("broadcast", "1") + seen("read", "[1 1]"))),
            "valid: duplicated [1] stable [1]");
  EXPECT_EQ(met(judge("set-full", lost("add", "1") + reads)), "unknown: never-read [1]");
}

TEST(SetFull, KnowsWhereElementsComeFrom) {
  EXPECT_EQ(met(judge("set-full", done("add", "1") + seen("read", "[1 7]"))),
            "not valid: unexpected [7] stable [1]");
  EXPECT_EQ(met(judge("set-full", failed("add", "7") + seen("read", "[7]"))), "not valid: unexpected [7]");
  EXPECT_EQ(met(judge("set-full", seen("read", "[7]") + done("add", "7") + seen("read", "[7]"))),
            "not valid: unexpected [7]");
  EXPECT_EQ(met(judge("set-full", lost("add", "7") + seen("read", "[7]"))),
            "valid: recovered [7] stable [7]");
  EXPECT_EQ(met(judge("set-full", done("add", "7") + seen("read", "[7 7]"))),
            "not valid: duplicated [7] stable [7]");
  // Like the other findings, this one counts elements and not reads.
  EXPECT_EQ(met(judge("set-full", done("add", "7") + seen("read", "[7 7]") + seen("read", "[7 7 7]"))),
            "not valid: duplicated [7] stable [7]");
  EXPECT_EQ(met(judge("set-full", done("add", "7"))), "unknown: never-read [7]");
}

TEST(SetFull, JudgesEachObjectByItself) {
  const Result both =
      judge("", done("add", "[:x 1]") + done("add", "[:y 1]") + done(0, "read", "[:x nil]", "[:x #{1}]") +
                    done(0, "read", "[:y nil]", "[:y #{}]"));
  EXPECT_EQ(both.model, "set") << "linearizability is what is asked if nobody says otherwise";
  const Result full = judge("set-full", done("add", "[:x 1]") + done("add", "[:y 1]") +
                                            done(0, "read", "[:x nil]", "[:x #{1}]") +
                                            done(0, "read", "[:y nil]", "[:y #{}]"));
  EXPECT_EQ(met(full), "not valid: lost [1] stable [1]");
  EXPECT_EQ(full.object_count, 2U);
}

TEST(Bank, KeepsItsTotal) {
  const std::string transfer = done("transfer", "{:from 0, :to 1, :amount 5}");
  const std::string good = seen("read", "{0 10, 1 0}") + transfer + seen("read", "{0 5, 1 5}");
  EXPECT_EQ(met(judge("", good)), "valid: read 2");
  EXPECT_EQ(met(judge("", good + seen("read", "{0 5, 1 10}"))), "not valid: wrong-total [15] read 3");
  EXPECT_EQ(met(judge("", good + seen("read", "{0 -1, 1 11}"))), "not valid: negative-value [0] read 3");
  EXPECT_EQ(met(judge("", good + seen("read", "{0 nil, 1 10}"))), "not valid: nil-balance [0] read 3");
  EXPECT_EQ(met(judge("", good + seen("read", "{0 5, 1 5, 7 0}"))), "not valid: unexpected-key [7] read 3");
  EXPECT_EQ(met(judge("bank", "[0 :invoke :read] [0 :ok :read [4 6]]" + seen("read", "[5 5]"))),
            "valid: read 2");
}

TEST(Bank, CountsAnEmptyReadAsZero) {
  EXPECT_EQ(met(judge("bank", seen("read", "nil") + seen("read", "{0 5}"))),
            "not valid: wrong-total [0] read 2");
  EXPECT_EQ(met(judge("bank", seen("read", "{}") + seen("read", "{}"))), "unknown: read 2");
  EXPECT_EQ(met(judge("bank", seen("read", "{0 5}"))), "unknown: read 1");
}

TEST(Bank, HasTheTotalThatIsSaid) {
  CheckOptions options;
  options.model = "bank";
  const std::string text = seen("read", "{0 10, 1 0}");
  EXPECT_THAT(judge(options, text).remarks, ::testing::ElementsAre(HasSubstr("--total")));
  options.total = 10;
  EXPECT_THAT(judge(options, text).remarks, IsEmpty());
  EXPECT_EQ(met(judge(options, text)), "valid: read 1");
  options.total = 100;
  const Result wrong = judge(options, text);
  EXPECT_EQ(met(wrong), "not valid: wrong-total [10] read 1");
  EXPECT_THAT(wrong.reason, HasSubstr("sum to 10, expected 100"));
}

TEST(LongFork, IsTwoReadsThatSawTheWritesInDifferentOrders) {
  const std::string writes = done("write", "[[:w :x 1]]") + done("write", "[[:w :y 1]]");
  const auto read = [](const std::string& x, const std::string& y) {
    return done(0, "read", "[[:r :x nil] [:r :y nil]]", "[[:r :x " + x + "] [:r :y " + y + "]]");
  };
  const std::string good = writes + read("nil", "nil") + read("1", "nil") + read("1", "1");
  EXPECT_EQ(met(judge("long-fork", good)), "valid: early-read 1 late-read 1 reads 3");
  const Result forked = judge("long-fork", good + read("nil", "1"));
  EXPECT_EQ(met(forked), "not valid: forks [\":x :y\"] early-read 1 late-read 1 reads 4");
  EXPECT_THAT(forked.reason, HasSubstr("long fork: one read saw the write to :x but not to :y"));
  EXPECT_THAT(met(judge("long-fork", writes + read("2", "1"))), HasSubstr("unexpected [2]"));
  EXPECT_EQ(judge("long-fork", writes + writes + read("1", "1")).verdict, Verdict::Unknown);
}

TEST(CounterBounds, HoldsReadsToWhatCanHaveBeenAdded) {
  const std::string five = done("add", "5");
  EXPECT_EQ(met(judge("counter-bounds", five + lost("add", "3") + seen("read", "7"))), "valid: reads 1")
      << "between the bounds, though no sum";
  EXPECT_EQ(met(judge("counter-bounds", five + lost("add", "3") + seen("read", "9"))),
            "not valid: errors [9] reads 1");
  EXPECT_EQ(met(judge("counter-bounds", five + seen("read", "4"))), "not valid: errors [4] reads 1");
  EXPECT_EQ(met(judge("counter-bounds", "[1 :invoke :read]" + five + "[1 :ok :read 0]")), "valid: reads 1");
  EXPECT_EQ(met(judge("counter-bounds", five + lost("dec", "3") + seen("read", "2"))), "valid: reads 1");
  EXPECT_EQ(met(judge("counter-bounds", five + done("add", "-3") + seen("read", "3"))),
            "not valid: errors [3] reads 1");
  CheckOptions options;
  options.model = "counter-bounds";
  options.init = Value::of(7);
  EXPECT_EQ(met(judge(options, five + seen("read", "12"))), "valid: reads 1");
}

TEST(TotalQueue, GivesBackWhatWasPutIn) {
  const std::string two = done("enqueue", "1") + done("enqueue", "2");
  EXPECT_EQ(met(judge("", two + seen("drain", "[2 1]"))), "valid:");
  EXPECT_EQ(met(judge("", two + seen("dequeue", "2") + seen("drain", "[]"))), "not valid: lost [1]");
  EXPECT_EQ(met(judge("", two + seen("drain", "[2 1 3]"))), "not valid: unexpected [3]");
  EXPECT_EQ(met(judge("", two + seen("drain", "[2 1 1]"))), "valid: duplicated [1]");
  EXPECT_EQ(met(judge("", seen("drain", "[1]") + done("enqueue", "1"))), "not valid: unexpected [1]");
  EXPECT_EQ(met(judge("", failed("enqueue", "1") + seen("drain", "[1]"))), "not valid: unexpected [1]");
  EXPECT_EQ(met(judge("", lost("enqueue", "1") + seen("drain", "[1]"))), "valid: recovered [1]");
}

TEST(TotalQueue, CallsLostOnlyWhatNobodyCanHave) {
  const std::string two = done("enqueue", "1") + done("enqueue", "2");
  EXPECT_EQ(met(judge("total-queue", two + seen("dequeue", "1"))), "not valid: left [2]");
  EXPECT_EQ(met(judge("total-queue", lost("dequeue", "nil") + two + seen("drain", "[1]"))),
            "not valid: perhaps-taken [2]");
  EXPECT_EQ(met(judge("total-queue", lost("dequeue", "nil") + two + seen("drain", "[]"))),
            "not valid: lost [1 2]");
  EXPECT_EQ(met(judge("total-queue", lost("drain", "nil") + two + seen("drain", "[]"))),
            "unknown: perhaps-taken [1 2]");
  EXPECT_EQ(met(judge("total-queue", seen("drain", "[]") + two)), "not valid: left [1 2]");
}

std::string sent(int process, int value, int offset) {
  const std::string text = std::to_string(value);
  return done(process, "send", "[[:send 0 " + text + "]]",
              "[[:send 0 [" + std::to_string(offset) + " " + text + "]]]");
}
std::string polled(int process, const std::string& records) {
  return done(process, "poll", "[[:poll]]", "[[:poll {0 " + records + "}]]");
}

TEST(Kafka, KeepsARecordAtItsOffset) {
  const std::string two = sent(0, 70, 0) + sent(0, 71, 1);
  EXPECT_EQ(met(judge("", two + polled(1, "[[0 70] [1 71]]"))), "valid: polled 2");
  EXPECT_EQ(met(judge("", two + polled(1, "[[0 70] [1 72]]") + lost("send", "[[:send 0 72]]"))),
            "not valid: lost-write [71] inconsistent-offsets [1] unexpected [72] polled 2");
  EXPECT_EQ(met(judge("", two + polled(1, "[[0 70] [1 71] [2 70]]"))), "not valid: duplicate [70] polled 3");
  EXPECT_EQ(met(judge("", failed("send", "[[:send 0 72]]") + polled(1, "[[0 72]]"))),
            "not valid: G1a [72] polled 1");
  EXPECT_EQ(met(judge("", two)), "not valid: unseen [70 71]");
}

TEST(Kafka, LosesNothingThatLaterRecordsWerePolledBehind) {
  const std::string three = sent(0, 70, 0) + sent(0, 71, 1) + sent(0, 72, 2);
  EXPECT_EQ(met(judge("", three + polled(1, "[[0 70]]"))), "not valid: unseen [71 72] polled 1");
  EXPECT_EQ(met(judge("", three + polled(1, "[[0 70]]") + polled(1, "[[2 72]]"))),
            "not valid: lost-write [71] poll-skip [1] polled 2");
  EXPECT_EQ(
      met(judge("", three + polled(1, "[[0 70]]") + done(1, "assign", "[]", "[]") +
                        done(1, "assign", "[0]", "[0]") + polled(1, "[[2 72]]") + polled(2, "[[1 71]]"))),
      "valid: polled 3")
      << "a client loses its position in a partition that is taken from it";
}

TEST(Kafka, FollowsEachClient) {
  const std::string three =
      sent(0, 70, 0) + sent(0, 71, 1) + sent(0, 72, 2) + polled(5, "[[0 70] [1 71] [2 72]]");
  EXPECT_EQ(met(judge("", three + polled(1, "[[0 70] [1 71]]") + polled(1, "[[1 71]]"))),
            "not valid: nonmonotonic-poll [1] polled 6");
  EXPECT_EQ(met(judge("", three + done(1, "subscribe", "[0]", "[0]") + polled(1, "[[1 71]]") +
                              polled(1, "[[1 71]]"))),
            "valid: nonmonotonic-poll [1] polled 5")
      << "partitions move between subscribers at any time";
  EXPECT_EQ(met(judge("", sent(0, 70, 5) + sent(0, 71, 4) + polled(1, "[[4 71] [5 70]]"))),
            "not valid: nonmonotonic-send [4] polled 2");
  EXPECT_EQ(met(judge("", sent(0, 70, 5) + sent(2, 71, 4) + polled(1, "[[4 71] [5 70]]"))),
            "valid: polled 2");
}

TEST(Kafka, KeepsThePositionInAPartitionThatStaysAssigned) {
  const std::string poll = polled(1, "[[0 70]]");
  EXPECT_EQ(met(judge("", sent(0, 70, 0) + poll + done(1, "assign", "[0 1]", "[0 1]") + poll)),
            "not valid: nonmonotonic-poll [0] polled 2");
}

TEST(Kafka, ChecksWithinAPollUnlessThePartitionWasRebalanced) {
  const std::string before = sent(0, 70, 0) + sent(0, 71, 1) + sent(0, 72, 2) + polled(2, "[[1 71]]") +
                             done(1, "subscribe", "[0]", "[0]");
  EXPECT_EQ(met(judge("", before + polled(1, "[[0 70] [2 72]]"))), "not valid: int-poll-skip [1] polled 3");
  const std::string repeated =
      "{:process 0 :type :invoke :f :send :value [[:send 0 70]]}"
      "{:process 1 :type :invoke :f :poll :value [[:poll]]}"
      "{:process 1 :type :ok :f :poll :value [[:poll {0 [[0 70] [0 70]]}]] :rebalance-log ";
  EXPECT_EQ(met(judge("", repeated + "[{:keys [0]}]}")), "valid: polled 2");
  EXPECT_EQ(met(judge("", repeated + "[{:keys [1]}]}")), "not valid: int-nonmonotonic-poll [0] polled 2");
}

TEST(Kafka, ChecksSendsWithoutOffsets) {
  const std::string two = done("send", "[[:send 0 70]]") + done("send", "[[:send 0 71]]");
  EXPECT_EQ(met(judge("", two + polled(1, "[[0 70] [1 71]]"))), "valid: polled 2");
  EXPECT_EQ(met(judge("", two + polled(1, "[[0 70]]"))), "not valid: unseen [71] polled 1");
  EXPECT_EQ(met(judge("", two + polled(1, "[[0 71] [1 70]]"))), "not valid: nonmonotonic-send [0] polled 2");
}

TEST(Kafka, UsesWhatUnsuccessfulOperationsReport) {
  const std::string one = sent(0, 70, 0) + polled(1, "[[0 70]]") + "[2 :invoke :txn [[:poll]]]";
  EXPECT_EQ(met(judge("", one + "[2 :fail :txn [[:poll {0 [[5 70]]}]]]")),
            "not valid: duplicate [70] polled 1");
  EXPECT_EQ(met(judge("", one + "[2 :fail :txn [[:poll {0 [[0 70]]}]]]" + polled(2, "[[0 70]]"))),
            "valid: polled 2");
  const std::string crashed = lost("send", "[[:send 0 72]]") +
                              "[0 :invoke :send [[:send 0 70] [:send 0 71]]]"
                              "[0 :info :send [[:send 0 [0 70]] [:send 0 [1 71]]]]";
  EXPECT_EQ(met(judge("", crashed + polled(1, "[[1 71]]"))), "not valid: lost-write [70] polled 1");
  EXPECT_EQ(met(judge("", crashed + polled(1, "[[1 72]]"))), "valid: polled 1");
}

TEST(Kafka, FindsReadsOfUncommittedTransactions) {
  EXPECT_EQ(
      met(judge("kafka", done(0, "txn", "[[:send 0 7] [:poll]]", "[[:send 0 [0 7]] [:poll {0 [[0 7]]}]]"))),
      "not valid: precommitted-read [7] polled 1");
  const std::string start = "[5 :invoke :txn [[:send 0 7] [:poll]]]";
  const std::string end = "[5 :ok :txn [[:send 0 [0 7]] [:poll {1 [[0 8]]}]]]";
  const std::string both = done(1, "txn", "[[:send 1 8] [:poll]]", "[[:send 1 [0 8]] [:poll {0 [[0 7]]}]]");
  const std::string send = done(2, "send", "[[:send 1 8]]", "[[:send 1 [0 8]]]");
  EXPECT_EQ(met(judge("kafka", start + both + end)), "not valid: G1c 1 polled 2");
  EXPECT_EQ(met(judge("kafka", start + polled(1, "[[0 7]]") + send + end)), "not valid: G1c 1 polled 2");
  EXPECT_EQ(met(judge("kafka", start + send + polled(1, "[[0 7]]") + end)), "valid: polled 2");
}

TEST(Workloads, AreUnknownWithoutEvidence) {
  for (const Workload& workload : workloads())
    EXPECT_EQ(met(judge(std::string(workload.name), "[:nemesis :info :kill]")), "unknown:") << workload.name;
  EXPECT_EQ(met(judge("", failed("enqueue", "1") + seen("drain", "[]"))), "unknown:");
  EXPECT_EQ(judge("long-fork", done("txn", "[[:r 1 nil] [:r 2 nil]]")).verdict, Verdict::Unknown);
}

TEST(GaplessLog, HasEveryOffset) {
  const std::string ends = sent(0, 70, 0) + sent(0, 72, 2);
  const std::string all = polled(1, "[[0 70] [2 72]]");
  EXPECT_EQ(met(judge("kafka", ends + all)), "valid: polled 2");
  EXPECT_EQ(met(judge("gapless-log", ends + all)), "not valid: gap [1] polled 2");
  EXPECT_EQ(met(judge("gapless-log", lost("send", "[[:send 0 71]]") + ends + all)), "valid: polled 2");
  EXPECT_EQ(met(judge("gapless-log", lost("send", "[[:send 1 71]]") + ends + all)),
            "not valid: gap [1] polled 2")
      << "another partition";
  EXPECT_EQ(met(judge("gapless-log", ends + lost("send", "[[:send 0 71]]") + all)),
            "not valid: gap [1] polled 2")
      << "it began too late";
  EXPECT_EQ(met(judge("gapless-log", sent(0, 70, 1) + sent(2, 71, 0) + polled(1, "[[0 71] [1 70]]"))),
            "not valid: late-offset [1] polled 2");
}

TEST(Workloads, RefuseWhatIsNotTheirs) {
  const auto refusal = [](const std::string& model, const std::string& text) {
    auto history = read_history(ByteSource::memory(text));
    CheckOptions options;
    options.model = model;
    const auto result = check(*history, options);
    return result ? "judged" : result.error().what;
  };
  EXPECT_THAT(refusal("set-full", "[0 :invoke :remove 1]"), HasSubstr("--model set"));
  EXPECT_THAT(refusal("bank", "[0 :invoke :read] [0 :ok :read 7]"), HasSubstr("balances"));
  EXPECT_THAT(refusal("long-fork", "[0 :invoke :txn [[:w 1 1] [:r 2 nil]]]"), HasSubstr("rw-register"));
  EXPECT_THAT(refusal("counter-bounds", "[0 :invoke :add :x]"), HasSubstr("integer"));
  EXPECT_THAT(refusal("total-queue", "[0 :invoke :push 1]"), HasSubstr("drain"));
  EXPECT_THAT(refusal("kafka", "[0 :invoke :send 5]"), HasSubstr("[[:send partition value]]"));
  CheckOptions options;
  options.model = "bank";
  options.level = Level::Serializable;
  auto history = read_history(ByteSource::memory("[0 :invoke :read]"));
  EXPECT_FALSE(check(*history, options).has_value()) << "a bank has no levels";
}

}  // namespace
}  // namespace pawl::checker
