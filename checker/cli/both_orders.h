#pragma once
// Checks a history whose :time contradicts the order of its lines. Jepsen's clients read the clock before
// they append an event, so its histories often do. Such a history passes if it passes in both orders.

#include <expected>

#include "checker/check.h"
#include "checker/cli/brought_model.h"

namespace pawl::checker {

/// True if a pass in line order is not enough, and the options choose neither order.
bool needs_both_orders(const Account& account, const CheckOptions& options);

/// Returns the result in line order. A pass becomes unknown if the order of :time is needed and does not
/// pass. The deadline covers both checks.
std::expected<Result, Damage> check_in_needed_orders(const BroughtModel& model, History& history,
                                                     CheckOptions options);

}  // namespace pawl::checker
