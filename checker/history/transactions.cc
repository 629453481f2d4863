// Transactions under other names: histories that call them :read and :write, after what they do.

#include <algorithm>

#include "checker/history/history.h"

namespace pawl::checker {
namespace {

bool is_short_read(const Value& step) {
  const std::string_view name = step.pair() ? name_in(step.pair()->front()) : "";
  return name == "r" || name == "read";
}

bool is_step(const Value& value) {
  if (is_short_read(value)) return true;
  const Value::List* parts = value.list();
  return parts && parts->size() == 3 && is_step_name(name_in(parts->front()));
}

}  // namespace

bool has_steps(const Value& value) {
  const Value::List* steps = value.list();
  return steps && std::ranges::all_of(*steps, is_step);
}

void name_transactions(History& history, Transactions transactions) {
  const auto& operations = history.operations;
  const auto is_transaction = [](const Operation& it) { return has_steps(it.argument); };
  const bool has_one = std::ranges::any_of(
      operations, [&](const Operation& it) { return is_transaction(it) && it.argument.list()->size() > 0; });
  if (!has_one) return;
  if (transactions == Transactions::Guess && !std::ranges::all_of(operations, is_transaction)) return;
  for (Operation& operation : history.operations) {
    if (is_transaction(operation)) operation.f = f::Txn;
  }
}

void expand_short_reads(History& history) {
  for (Operation& operation : history.operations) {
    const Value::List* steps = operation.argument.list();
    if (operation.f != f::Txn || !steps || std::ranges::none_of(*steps, is_short_read)) continue;
    std::vector<Value> expanded(steps->begin(), steps->end());
    for (Value& step : expanded) {
      if (is_short_read(step)) step = Value::list({step.pair()->front(), step.pair()->back(), Value{}});
    }
    operation.argument = Value::list(std::move(expanded));
  }
}

}  // namespace pawl::checker
