// Goal: the longest order on a page is one, and there is no longer one. Method: random histories that are not
// linearizable; the beginning up to the operation that is stuck has an order, the one with it has none, and
// the verifier accepts what is shown.

#include "checker/page/dead_end.h"

#include <gmock/gmock.h>
#include <gtest/gtest.h>

#include <algorithm>
#include <numeric>
#include <string>

#include "checker/history/event_reader.h"
#include "checker/model/catalog.h"
#include "checker/search/verify.h"
#include "tests/checker/search/naive.h"
#include "tests/checker/search/random_history.h"

namespace pawl::checker {
namespace {

using ::testing::AnyOf;
using ::testing::HasSubstr;
using testing::Random;

constexpr int kHistories = 4000;
const Budget kBudget(std::nullopt, std::size_t{1} << 30);

// What had been called before the event `end`; what was open then need not have taken effect.
History called_by(const History& history, EventNumber end) {
  History called = history;
  std::erase_if(called.operations, [&](const Operation& operation) { return operation.call >= end; });
  for (Operation& operation : called.operations) {
    if (operation.ret >= end) operation.ret = kNever;
  }
  return called;
}

std::vector<std::uint32_t> all_of(const History& history) {
  std::vector<std::uint32_t> all(history.operations.size());
  std::iota(all.begin(), all.end(), 0U);
  return all;
}

// By trying all orders.
bool has_no_order(const History& history, const MachineFactory& make) {
  Machine machine = make();
  const std::vector<std::uint32_t> used = fitting(history, all_of(history), machine);
  std::vector<const Operation*> operations;
  for (const std::uint32_t index : used) operations.push_back(&history.operations[index]);
  machine.prepare(operations);
  std::vector<bool> is_placed(used.size(), false);
  return !testing::naive(history, used, machine, machine.initial(), is_placed);
}

void expect_dead_ends(const std::string& model, const std::vector<testing::Choice>& choices) {
  CheckOptions options;
  options.model = model;
  options.explain = false;
  const MachineFactory make = *find_model(model, options);
  Random random(11);
  int ended = 0;
  for (int i = 0; i < kHistories; ++i) {
    Machine machine = make();
    History history = testing::random_history(random, choices, machine, {.false_share = 0.2});
    const auto verdict = check(history, options)->verdict;
    const auto end = find_dead_end(history, all_of(history), make, kBudget);
    ASSERT_EQ(end.has_value(), verdict == Verdict::NotLinearizable) << model << ", history " << i;
    if (!end) continue;
    ++ended;
    const EventNumber stuck_at = history.operations[end->stuck].ret;
    const History before = called_by(history, stuck_at);
    EXPECT_TRUE(has_no_order(called_by(history, stuck_at + 1), make)) << model << ", history " << i;
    Machine verifier = make();
    const auto used = fitting(before, all_of(before), verifier);
    const auto proved = verify_order(before, used, end->order, verifier);
    EXPECT_TRUE(proved.has_value()) << model << ", history " << i << ": " << proved.error();
    ASSERT_FALSE(end->next.empty());
    EXPECT_EQ(end->next.front().operation, end->stuck);
    EXPECT_THAT(end->next.front().why, AnyOf(HasSubstr("it cannot return"), HasSubstr("it is not possible")));
    EXPECT_EQ(end->state_after.size(), end->order.size());
  }
  EXPECT_GT(ended, kHistories / 20);
}

TEST(DeadEnd, IsWhereEveryOrderEnds) {
  const auto number = [](std::int64_t n) { return Value::of(n); };
  const std::vector<Value> some = {Value{}, number(1), number(2)};
  const std::vector<Value> swaps = {Value::list({number(1), number(2)}), Value::list({number(2), number(1)})};
  expect_dead_ends("cas-register",
                   {{f::Read, {Value{}}, some}, {f::Write, some, some}, {f::Cas, swaps, swaps}});
  expect_dead_ends("sequencer", {{f::Next, {Value{}}, {number(1), number(2), number(3), number(4)}}});
  expect_dead_ends("mutex", {{f::Acquire, {Value{}}, {Value{}}}, {f::Release, {Value{}}, {Value{}}}});
}

TEST(DeadEnd, SaysWhyNothingFollows) {
  History history = *read_history(ByteSource::memory(
      "[0 :invoke :write 1] [0 :ok :write 1] [1 :invoke :write 2] [0 :invoke :read] [0 :ok :read 3]"));
  CheckOptions options;
  options.model = "register";
  const auto end = find_dead_end(history, all_of(history), *find_model("register", options), kBudget);
  ASSERT_TRUE(end.has_value());
  EXPECT_EQ(end->order, std::vector<std::uint32_t>{0});
  EXPECT_EQ(end->state, "1");
  ASSERT_EQ(end->next.size(), 2U);
  EXPECT_EQ(end->next[0].why, "it cannot return 3 when the state is 1");
  EXPECT_EQ(end->next[1].why, "it is legal here, but leads to no complete order");
}

}  // namespace
}  // namespace pawl::checker
