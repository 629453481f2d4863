// A client that does several things as one, and gives sequences other parameters while others use them. What
// each of it must be told is the model's to say.

#include <fmt/format.h>

#include <utility>
#include <vector>

#include "sim/pawl/client/scripts.h"

namespace pawl::sim {
namespace {

using machine::SequenceStands;
using machine::Transaction;

constexpr std::uint64_t kOwnNames = 3;

/// Which root the names of the next request have, where there are several groups.
std::uint64_t any_root(PawlSession& me) {
  return me.has_groups() ? me.choices().choose("client.root", 3) : 0;
}

/// One of the group's names, or one that comes and goes. Now and then it is of another root.
std::string any_name(PawlSession& me, std::uint64_t root) {
  const std::uint64_t number = me.choices().choose("client.name", me.plan().sequences + kOwnNames);
  if (me.has_groups() && !me.choices().chance("client.strays", 30'000))
    return fmt::format("t{}.{}/{}", me.group(), root, number);
  if (number < me.plan().sequences) return sequence_name(me.group(), number);
  // A root, and two more under it.
  const std::uint64_t own = number - me.plan().sequences;
  return own == 0 ? fmt::format("t{}", me.group()) : fmt::format("t{}/{}", me.group(), own);
}

machine::SequenceAlter any_alter(PawlSession& me, std::uint64_t root) {
  machine::SequenceAlter alter{.name = any_name(me, root)};
  alter.rewind = !me.choices().chance("client.forgets_rewind", 400'000);
  switch (me.choices().choose("client.alter", 7)) {
    case 0: alter.restart = 1; break;
    case 1: alter.max = 1'000; break;
    case 2: alter.max = 5; break;
    case 3: alter.increment = 3; break;
    case 4: alter.increment = -1; break;
    case 5:
      alter.min = -100;
      alter.cycle = true;
      break;
    default:
      alter.restart = INT64_MIN;
      alter.increment = 2;
      break;
  }
  return alter;
}

/// More than 32 bits hold, or all that there can be.
machine::SequenceReserve any_vast_reserve(PawlSession& me, std::string name) {
  const std::int64_t count = me.choices().chance("client.wants_all", 500'000) ? INT64_MAX : 5'000'000'000;
  const bool wants_times = me.choices().chance("client.wants_times", 500'000);
  return {std::move(name), count,
          wants_times ? machine::OnMissing::CreateFollowingClock : machine::OnMissing::Create};
}

machine::Step any_step(PawlSession& me, std::uint64_t root) {
  std::string name = any_name(me, root);
  if (me.choices().chance("client.vast", 30'000)) return any_vast_reserve(me, std::move(name));
  switch (me.choices().choose("client.step", 11)) {
    case 10: return machine::SequenceReserve{std::move(name), 1, machine::OnMissing::CreateFollowingClock};
    case 0: return machine::SequenceCreate{std::move(name), parameters_of(me.plan().script, 0)};
    case 1: return machine::SequenceDelete{std::move(name)};
    case 2: return any_alter(me, root);
    case 3:
    case 4: return machine::SequenceGet{std::move(name)};
    case 5: return machine::SequenceReserve{std::move(name), kBlock, machine::OnMissing::Refuse};
    default: return machine::SequenceReserve{std::move(name), 1, machine::OnMissing::Create};
  }
}

/// With a number at or beside the one that was seen: there the relations differ.
machine::SequenceCompare any_compare(PawlSession& me, const machine::Sequence& seen) {
  const auto what = static_cast<machine::Compared>(me.choices().choose("client.compared", 3));
  const auto relation = static_cast<machine::Relation>(me.choices().choose("client.relation", 6));
  std::int64_t number = seen.current;
  if (what == machine::Compared::Revision) number = static_cast<std::int64_t>(seen.revision);
  if (what == machine::Compared::Incarnation) number = static_cast<std::int64_t>(seen.incarnation);
  const std::uint64_t beside = me.choices().choose("client.beside", 3);
  if (beside == 1 && number < INT64_MAX) ++number;
  if (beside == 2 && number > INT64_MIN) --number;
  return {.name = seen.name, .what = what, .relation = relation, .number = number};
}

/// Requires something of a sequence that the client has just seen.
void add_conditions(PawlSession& me, std::uint64_t root, Transaction& transaction) {
  const std::string name = any_name(me, root);
  const machine::Outcome outcome = me.get(name);
  const auto* found = outcome ? std::get_if<machine::Found>(&*outcome) : nullptr;
  const machine::Sequence seen = found != nullptr ? found->sequence : machine::Sequence{.name = name};
  if (me.choices().chance("client.late", 250'000)) (void)me.reserve_without_key(name, 1);
  const std::uint64_t compares = me.choices().choose("client.compares", 3);
  if (compares == 0)
    transaction.conditions.emplace_back(SequenceStands{name, seen.incarnation, seen.revision});
  for (std::uint64_t i = 0; i < compares; ++i) transaction.conditions.emplace_back(any_compare(me, seen));
  // Of another one, unseen.
  if (me.choices().chance("client.guesses", 200'000))
    transaction.conditions.emplace_back(any_compare(me, {.name = any_name(me, root)}));
}

std::vector<machine::Step> any_steps(PawlSession& me, std::uint64_t root, std::uint64_t count) {
  std::vector<machine::Step> steps;
  steps.reserve(count);
  for (std::uint64_t i = 0; i < count; ++i) steps.push_back(any_step(me, root));
  return steps;
}

Transaction any_transaction(PawlSession& me) {
  const std::uint64_t root = any_root(me);
  Transaction transaction;
  if (me.choices().chance("client.condition", 500'000)) {
    add_conditions(me, root, transaction);
    if (me.choices().chance("client.else", 600'000))
      transaction.else_steps = any_steps(me, root, me.choices().choose("client.else_steps", 4));
  }
  const bool may_be_empty = transaction.else_steps && !transaction.else_steps->empty();
  transaction.steps = any_steps(me, root, (may_be_empty ? 0 : 1) + me.choices().choose("client.steps", 5));
  return transaction;
}

void transact(PawlSession& me) {
  Transaction transaction = any_transaction(me);
  const std::size_t then_count = transaction.steps.size();
  const std::size_t else_count = machine::steps_of(transaction, machine::Branch::Else).size();
  machine::Request request{.key = std::nullopt, .operation = std::move(transaction)};
  if (me.choices().chance("client.key", 500'000)) request.key = me.fresh_key();
  const machine::Outcome outcome = me.ask(request, seconds(2));
  if (!outcome) return;
  // By now the transaction itself, or another client, may have deleted or altered its sequences.
  if (request.key && me.choices().chance("client.repeats_transaction", 150'000))
    (void)me.ask(std::move(request), seconds(2));
  const auto* done = std::get_if<machine::Transacted>(&*outcome);
  if (done == nullptr ||
      done->answers.size() != (done->branch == machine::Branch::Then ? then_count : else_count))
    me.blame("a transaction's response does not match its steps");
}

/// Times: each later than all that this client was told before.
void take_time(PawlSession& me, std::int64_t& newest) {
  const auto count = 1 + static_cast<std::int64_t>(me.choices().choose("client.count", 3));
  const machine::Outcome outcome = me.ask(
      machine::Request{me.fresh_key(), machine::SequenceReserve{fmt::format("times{}", me.group()), count,
                                                                machine::OnMissing::CreateFollowingClock}},
      seconds(2));
  if (!outcome) return;
  const auto& reserved = std::get<machine::Reserved>(*outcome);
  if (reserved.first <= newest)
    me.blame(fmt::format("received timestamp {} after {}", reserved.first, newest));
  newest = reserved.last;
}

}  // namespace

void transactions_script(PawlSession& me) {
  std::int64_t newest_time = 0;
  while (me.goes_on()) {
    me.think();
    if (me.choices().chance("client.time", 200'000)) take_time(me, newest_time);
    if (me.choices().chance("client.alters", 200'000))
      (void)me.ask(machine::Request{me.fresh_key(), any_alter(me, any_root(me))}, seconds(2));
    else
      transact(me);
  }
}

}  // namespace pawl::sim
