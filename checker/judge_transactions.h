#pragma once
// Transactions judged by their dependencies, and by the search where those leave the asked level open.

#include "checker/check.h"
#include "checker/search/judge.h"

namespace pawl::checker {

/// Judges all operations of a history of transactions at the level that the options ask for.
/// `summary` becomes what is known of all levels.
PartResult judge_levels(const History& history, Members members, const MachineFactory& make,
                        const CheckOptions& options, const Budget& budget, LevelSummary& summary);

/// Decides the level of `options` first. The others get at most half of the budget. Borrows `log` and
/// `options`.
LevelPlan plan_levels(const TransactionLog& log, Level asked, const CheckOptions& options,
                      const Budget& budget);

}  // namespace pawl::checker
