// fuzz_transactions [--cases N] [--seed S]: random small histories of transactions, judged at every level and
// by exhaustion. Prints how many had each level, and the first history on which the two differ. Every eighth
// is too large for that, and some have a hundred transactions: no level of these may be left open, for what
// is claimed has passed a verifier.

#include <fmt/format.h>

#include <array>
#include <charconv>
#include <cstdint>
#include <cstdio>
#include <cstring>
#include <random>
#include <string_view>

#include "checker/transactions/judge.h"
#include "checker/transactions/verify.h"
#include "tests/checker/transactions/exhaustion.h"
#include "tests/checker/transactions/random_store.h"

namespace {

using namespace pawl::checker;
using namespace pawl::checker::testing;

constexpr int kTransactionsMax = 5;
constexpr int kManyTransactionsMax = 16;
constexpr int kCrowdMax = 120;

std::uint64_t number_after(int argc, char** argv, std::string_view name, std::uint64_t otherwise) {
  for (int i = 1; i + 1 < argc; ++i) {
    if (argv[i] == name) std::from_chars(argv[i + 1], argv[i + 1] + std::strlen(argv[i + 1]), otherwise);
  }
  return otherwise;
}

std::string_view text(Standing standing) {
  return standing == Standing::Holds ? "holds" : standing == Standing::Refuted ? "refuted" : "open";
}

struct Counts {
  std::array<std::uint64_t, kLevelCount> held{};
  std::array<std::uint64_t, kLevelCount> open{};
  std::uint64_t doubles = 0;
};

// False if the two differ, which is printed.
bool judge(const SmallHistory& small, bool has_doubles, Counts& counts) {
  TransactionLog log = log_of(history_of(small), Value{}, false);
  const LevelReport report = judge_transactions(log);
  for (const Level level : all_levels()) {
    const auto number = static_cast<std::size_t>(level);
    // What a value says that two wrote is not defined below snapshots.
    if (has_doubles && !implies(level, Level::SnapshotIsolation)) continue;
    const bool expected = is_of_level(small, level);
    const Standing standing = report.of(level);
    counts.held[number] += expected ? 1 : 0;
    counts.open[number] += standing == Standing::Open ? 1 : 0;
    const bool is_right = standing == (expected ? Standing::Holds : Standing::Refuted) ||
                          (has_doubles && standing == Standing::Open);
    if (is_right) continue;
    fmt::print("{} is {}, by exhaustion it {}\n{}", level_name(level), text(standing),
               expected ? "holds" : "is refuted", text_of(small));
    for (const Contradiction& found : report.found) fmt::print("{}\n", explain(log, found));
    return false;
  }
  const Level asked = all_levels()[log.steps.size() % all_levels().size()];
  TransactionLog again = log_of(history_of(small), Value{}, false);
  const Standing alone =
      judge_transactions(again, {.first = asked, .is_over = [] { return true; }}).of(asked);
  if (alone != report.of(asked)) {
    fmt::print("{} is {} when it is checked alone\n{}", level_name(asked), text(alone), text_of(small));
    return false;
  }
  if (report.rejected_count > 0) {
    fmt::print("a contradiction is none\n{}", text_of(small));
    return false;
  }
  const bool wants_order = report.of(Level::Serializable) == Standing::Holds;
  if (wants_order != !report.order.empty() && wants_order) {
    bool has_any = false;
    for (const Transaction& txn : log.all) has_any = has_any || txn.outcome == Outcome::Ok;
    if (has_any) {
      fmt::print("serializable without an order\n{}", text_of(small));
      return false;
    }
  }
  return true;
}

bool is_decided(const SmallHistory& large) {
  TransactionLog log = log_of(history_of(large), Value{}, false);
  const LevelReport report = judge_transactions(log);
  for (const Level level : all_levels()) {
    if (report.of(level) != Standing::Open) continue;
    fmt::print("{} is open\n{}", level_name(level), text_of(large));
    return false;
  }
  return report.rejected_count == 0;
}

}  // namespace

int main(int argc, char** argv) {
  const std::uint64_t cases = number_after(argc, argv, "--cases", 100000);
  std::mt19937_64 random(number_after(argc, argv, "--seed", 1));
  Counts counts;
  for (std::uint64_t i = 0; i < cases; ++i) {
    const auto stored = static_cast<Stored>(i % 3);
    if (i % 8 == 7) {
      const int transaction_max = i % 64 == 63 ? kCrowdMax : kManyTransactionsMax;
      if (is_decided(random_transactions(random, stored, transaction_max, false))) continue;
      fmt::print("case {}\n", i);
      return 1;
    }
    const bool has_doubles = random() % 16 == 0;
    counts.doubles += has_doubles ? 1 : 0;
    const SmallHistory small = random_transactions(random, stored, kTransactionsMax, has_doubles);
    if (!judge(small, has_doubles, counts)) {
      fmt::print("case {}\n", i);
      return 1;
    }
  }
  fmt::print("{} histories, {} of them with values that two may have written\n", cases, counts.doubles);
  for (const Level level : all_levels()) {
    const auto number = static_cast<std::size_t>(level);
    fmt::print("{:<34} {:>9} hold, {:>7} were left open\n", level_name(level), counts.held[number],
               counts.open[number]);
  }
  return 0;
}
