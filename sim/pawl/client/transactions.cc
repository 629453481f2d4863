// A client that does several things as one, and gives sequences other parameters while others use them. What
// each of it must be told is the model's to say.

#include <fmt/format.h>

#include <utility>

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
  return fmt::format("t{}-{}", me.group(), number - me.plan().sequences);
}

machine::SequenceAlter any_alter(PawlSession& me, std::uint64_t root) {
  machine::SequenceAlter alter{.name = any_name(me, root)};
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

machine::Step any_step(PawlSession& me, std::uint64_t root) {
  std::string name = any_name(me, root);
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

/// Requires that a sequence is still as the client has just seen it.
void add_condition(PawlSession& me, std::uint64_t root, Transaction& transaction) {
  const std::string name = any_name(me, root);
  const machine::Outcome outcome = me.get(name);
  const auto* found = outcome ? std::get_if<machine::Found>(&*outcome) : nullptr;
  SequenceStands stands{.name = name};
  if (found != nullptr) stands = {name, found->sequence.incarnation, found->sequence.revision};
  if (me.choices().chance("client.late", 250'000)) (void)me.reserve_without_key(name, 1);
  transaction.conditions.push_back(std::move(stands));
}

void transact(PawlSession& me) {
  const std::uint64_t root = any_root(me);
  Transaction transaction;
  if (me.choices().chance("client.condition", 300'000)) add_condition(me, root, transaction);
  const std::uint64_t steps = 1 + me.choices().choose("client.steps", 5);
  for (std::uint64_t i = 0; i < steps; ++i) transaction.steps.push_back(any_step(me, root));
  machine::Request request{.key = std::nullopt, .operation = std::move(transaction)};
  if (me.choices().chance("client.key", 500'000)) request.key = me.fresh_key();
  const machine::Outcome outcome = me.ask(std::move(request), seconds(2));
  if (!outcome) return;
  const auto* done = std::get_if<machine::Transacted>(&*outcome);
  if (done == nullptr || done->answers.size() != steps)
    me.blame("a transaction was not answered step by step");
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
    me.blame(fmt::format("was told the time {} after {}", reserved.first, newest));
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
