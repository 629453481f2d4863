#include "checker/judge_transactions.h"

#include <fmt/format.h>

#include <algorithm>
#include <utility>

#include "checker/search/explain.h"

namespace pawl::checker {
namespace {

// Beyond so many, looking for a smallest core would take longer than is given to it.
constexpr std::size_t kShrunkMax = 5000;

// All were called before any was answered: what is left is serializability.
History without_time(const History& history) {
  History timeless;
  timeless.names = history.names;
  timeless.operations = history.operations;
  EventNumber next = 0;
  for (Operation& operation : timeless.operations) operation.call = next++;
  for (Operation& operation : timeless.operations) {
    if (operation.ret != kNever) operation.ret = next++;
  }
  timeless.event_count = next;
  return timeless;
}

// Looks for a smallest core of a no, which the search can judge where the level is linearizability.
void find_small_core(const History& history, Members members, const MachineFactory& make,
                     const CheckOptions& options, Budget::Clock::time_point begin, const Budget& budget,
                     PartResult& part) {
  const Machine machine = make();
  const std::vector<std::uint32_t> used = fitting(history, members, machine);
  const bool is_strict = options.level.value_or(Level::StrictSerializable) == Level::StrictSerializable;
  const bool is_small = is_strict && history.has_calls && used.size() <= kShrunkMax;
  explain(options, begin, budget, part, [&](const Budget& rest) {
    if (!is_small) return;
    std::vector<OpIndex> named;
    for (const std::uint32_t operation : part.core) {
      if (std::ranges::binary_search(used, operation)) named.push_back(operation);
    }
    DecidedPart decided{.decided_by = part.decided_by,
                        .decision = violation(Finding::None, part.reason, std::move(named)),
                        .sources = used};
    Shrinking shrinking;
    for (const std::uint32_t operation : used) {
      const EventNumber ret = history.operations[operation].ret;
      shrinking.ends.push_back(ret == kNever ? kNoEnd : Position{ret});
    }
    decided.decision.shrinking = std::move(shrinking);
    find_core(history, used, make, decided, rest, part);
  });
}

PartResult unknown_part(const LevelSummary& summary) {
  PartResult part;
  part.decided_by = "transactions";
  part.budget = "order of writes";
  part.reason = fmt::format(
      "{} depends on a write order that the reads do not determine, and the search could not try every order",
      level_name(summary.asked));
  return part;
}

// The dependencies leave it open.
PartResult search_part(const History& history, Members members, const MachineFactory& make,
                       const CheckOptions& options, const Budget& budget, LevelSummary& summary) {
  const Level level = summary.asked;
  if (level != Level::StrictSerializable && level != Level::Serializable) return unknown_part(summary);
  PartResult part;
  if (level == Level::StrictSerializable) {
    part = judge(history, members, make, options, budget);
  } else {
    const History timeless = without_time(history);
    CheckOptions plain = options;
    plain.explain = false;  // a core speaks of moments, and here are none
    part = judge(timeless, members, make, plain, budget);
    part.core.clear();
    if (part.verdict == Verdict::NotLinearizable)
      part.reason = "no serial order of the transactions explains all reads, even ignoring real time";
  }
  if (part.verdict == Verdict::Linearizable) summary.report.settle(level, Standing::Holds);
  if (part.verdict == Verdict::NotLinearizable) summary.report.settle(level, Standing::Refuted);
  return part;
}

// What was shown without an order of time says nothing of levels that have one, unless it refutes them.
void forget_time(LevelReport& report) {
  for (const Level level : all_levels()) {
    if (implies(level, Level::SessionSnapshotIsolation) && report.of(level) == Standing::Holds)
      report.standing[static_cast<std::size_t>(level)] = Standing::Open;
  }
}

PartResult timeless_part(Level asked) {
  PartResult part;
  part.decided_by = "transactions";
  part.budget = "evidence";
  part.reason = fmt::format(
      "{} depends on start times, but the history has only completions: record an invoke event before each",
      level_name(asked));
  return part;
}

}  // namespace

LevelPlan plan_levels(const TransactionLog& log, Level asked, const CheckOptions& options,
                      const Budget& budget) {
  const auto now = Budget::Clock::now();
  const auto end = budget.end();
  const Budget half = end ? budget.until(now + (*end - now) / 2) : budget;
  const auto announce = [&log, asked, &options](const LevelReport& report) {
    if (!options.on_refuted || report.of(asked) != Standing::Refuted) return;
    PartResult part;
    part.verdict = Verdict::NotLinearizable;
    part.decided_by = "transactions";
    part.reason = explain(log, *report.refutation_of(asked));
    options.on_refuted(part, options.model);
  };
  return {.first = options.level.value_or(Level::StrictSerializable),
          .wants_others = !options.level,
          .on_decided = announce,
          .is_over = [half] { return half.is_over(); }};
}

PartResult judge_levels(const History& history, Members members, const MachineFactory& make,
                        const CheckOptions& options, const Budget& budget, LevelSummary& summary) {
  const auto begin = Budget::Clock::now();
  TransactionLog log =
      log_of(history, options.init ? *options.init : Value{}, options.nil_read == NilRead::Any);
  const Level plain = history.has_calls ? Level::StrictSerializable : Level::Serializable;
  const Level asked = options.level.value_or(plain);
  LevelReport judged = judge_transactions(log, plan_levels(log, asked, options, budget));
  if (!history.has_calls) forget_time(judged);
  summary = summary_of(log, std::move(judged), asked);
  const LevelReport& report = summary.report;
  PartResult part;
  part.decided_by = "transactions";
  switch (report.of(asked)) {
    case Standing::Open:
      if (!history.has_calls && implies(asked, Level::SessionSnapshotIsolation)) return timeless_part(asked);
      return search_part(history, members, make, options, budget, summary);
    case Standing::Holds:
      part.verdict = Verdict::Linearizable;
      if (options.keep_all && implies(report.order_level, asked)) part.order = report.order;
      return part;
    case Standing::Refuted: break;
  }
  const Contradiction* const why = report.refutation_of(asked);
  part.verdict = Verdict::NotLinearizable;
  part.reason = explain(log, *why);
  part.core = transactions_of(*why);
  find_small_core(history, members, make, options, begin, budget, part);
  return part;
}

}  // namespace pawl::checker
