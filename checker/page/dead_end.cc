#include "checker/page/dead_end.h"

#include <fmt/format.h>

#include <algorithm>
#include <numeric>

namespace pawl::checker {
namespace {

constexpr std::size_t kNextMax = 50;

/// What had been called before the event `end`. What was open then took effect with the answer that it got
/// later, or had not yet.
struct Beginning {
  History history;
  std::vector<std::uint32_t> places;  ///< in the whole history
};

Beginning beginning_of(const History& whole, const std::vector<std::uint32_t>& members,
                       const Machine& machine, EventNumber end) {
  Beginning beginning;
  beginning.history.names = whole.names;
  for (const std::uint32_t member : members) {
    const Operation& operation = whole.operations[member];
    if (operation.call >= end) break;
    const bool is_open = operation.ret >= end;
    if (is_open && machine.observes(operation)) continue;  // it helps nobody
    beginning.history.operations.push_back(operation);
    if (is_open) beginning.history.operations.back().ret = kNever;
    beginning.places.push_back(member);
  }
  return beginning;
}

/// Whether there is an order of the beginning, which is put into `order`.
Verdict judge_beginning(const Beginning& beginning, const MachineFactory& make, const Budget& budget,
                        std::vector<std::uint32_t>& order) {
  CheckOptions options;
  options.explain = false;
  std::vector<std::uint32_t> all(beginning.places.size());
  std::iota(all.begin(), all.end(), 0U);
  const PartResult part = judge(beginning.history, all, make, options, budget);
  if (part.verdict != Verdict::Linearizable) return part.verdict;
  order.clear();
  for (const std::uint32_t index : part.order) order.push_back(beginning.places[index]);
  return Verdict::Linearizable;
}

using States = std::vector<StateId>;

States after(const Machine& machine, const States& states, const Operation& operation) {
  States following;
  for (const StateId state : states) machine.step(state, operation, following);
  std::ranges::sort(following);
  following.erase(std::ranges::unique(following).begin(), following.end());
  return following;
}

std::string show(const Machine& machine, const States& states) {
  std::string text;
  for (const StateId state : states) text += (text.empty() ? "" : " or ") + machine.show(state);
  return text;
}

std::string why_not(const Machine& machine, const States& states, const Operation& operation, bool is_stuck) {
  if (!after(machine, states, operation).empty())
    return is_stuck ? "real-time order does not allow it here"
                    : "it is legal here, but leads to no complete order";
  Operation unanswered = operation;
  unanswered.outcome = Outcome::Unknown;
  unanswered.result = Value{};
  unanswered.witness = Rare<Witness>{};
  const bool is_answered = operation.outcome == Outcome::Ok && !operation.result.is_nil();
  const bool has_other_answer = is_answered && machine.fit(unanswered).kind == Fit::Kind::Use &&
                                !after(machine, states, unanswered).empty();
  const std::string state = show(machine, states);
  if (has_other_answer || (is_answered && operation.result != operation.argument))
    return fmt::format("it cannot return {} when the state is {}", to_edn(operation.result), state);
  return fmt::format("it is not possible when the state is {}", state);
}

}  // namespace

std::optional<DeadEnd> find_dead_end(const History& history, Members all, const MachineFactory& make,
                                     const Budget& budget) {
  Machine machine = make();
  const std::vector<std::uint32_t> members = fitting(history, all, machine);
  std::vector<const Operation*> operations;
  std::vector<std::uint32_t> by_return;
  for (const std::uint32_t member : members) {
    operations.push_back(&history.operations[member]);
    if (operations.back()->ret != kNever) by_return.push_back(member);
  }
  machine.prepare(operations);
  const auto ret_of = [&](std::uint32_t i) { return history.operations[i].ret; };
  std::ranges::sort(by_return, {}, ret_of);
  // The first return with which no order is left.
  std::size_t good = 0;
  std::size_t bad = by_return.size();
  DeadEnd end;
  while (good < bad) {
    const std::size_t middle = good + (bad - good) / 2;
    const Beginning beginning = beginning_of(history, members, machine, ret_of(by_return[middle]) + 1);
    switch (judge_beginning(beginning, make, budget, end.order)) {
      case Verdict::Linearizable: good = middle + 1; break;
      case Verdict::NotLinearizable: bad = middle; break;
      case Verdict::Unknown: return std::nullopt;
    }
  }
  if (good == by_return.size()) return std::nullopt;
  end.stuck = by_return[good];

  States states = {machine.initial()};
  std::vector<bool> is_placed(history.operations.size(), false);
  for (const std::uint32_t index : end.order) {
    is_placed[index] = true;
    states = after(machine, states, history.operations[index]);
    if (states.empty()) return std::nullopt;
    end.state_after.push_back(show(machine, states));
  }
  end.state = show(machine, states);
  end.next.push_back({end.stuck, why_not(machine, states, history.operations[end.stuck], true)});
  for (const std::uint32_t member : members) {
    if (history.operations[member].call >= ret_of(end.stuck) || end.next.size() >= kNextMax) break;
    if (!is_placed[member] && member != end.stuck)
      end.next.push_back({member, why_not(machine, states, history.operations[member], false)});
  }
  return end;
}

}  // namespace pawl::checker
