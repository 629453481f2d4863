#include "checker/cli/both_orders.h"

#include <fmt/format.h>

#include <chrono>
#include <string>
#include <utility>

#include "checker/evidence.h"

namespace pawl::checker {
namespace {

// Describes the contradiction and its remedy. It is empty if the times agree or do not matter.
std::string contradiction_of_orders(const Account& account, const CheckOptions& options) {
  CheckOptions only_times;
  only_times.level = options.level;
  only_times.demands.agreeing_times = options.demands.agreeing_times;
  return lack_of({.account = account}, only_times).unknown;
}

// Says why the history does not pass in the order of :time. It is empty if the history passes.
std::string objection_in_time_order(const BroughtModel& model, History history, CheckOptions options) {
  if (const auto ordered = order_by_time(history); !ordered)
    return fmt::format("cannot be checked (line {}: {})", ordered.error().place.line, ordered.error().what);
  // A violation in this order alone is no verdict, so nothing reports or explains it.
  options.on_refuted = nullptr;
  options.explain = options.keep_all = false;
  const auto result = model.check_and_confirm(history, options);
  if (!result) return fmt::format("cannot be checked ({})", result.error().what);
  if (result->verdict == Verdict::Linearizable) return {};
  return fmt::format("is {} ({})", verdict_text(*result), result->reason);
}

}  // namespace

bool needs_both_orders(const Account& account, const CheckOptions& options) {
  return !contradiction_of_orders(account, options).empty();
}

std::expected<Result, Damage> check_in_needed_orders(const BroughtModel& model, History& history,
                                                     CheckOptions options) {
  const std::string contradiction = contradiction_of_orders(history.account, options);
  if (contradiction.empty()) return model.check_and_confirm(history, options);
  const auto began = std::chrono::steady_clock::now();
  // A check rewrites keys and function names in its history.
  History as_read = history;
  options.demands.agreeing_times = false;
  auto result = model.check_and_confirm(history, options);
  if (!result || result->verdict != Verdict::Linearizable) return result;
  if (options.deadline) *options.deadline -= std::chrono::steady_clock::now() - began;
  const std::string objection = objection_in_time_order(model, std::move(as_read), std::move(options));
  if (objection.empty()) {
    result->remarks.push_back(
        fmt::format(":time runs backwards by up to {} ns; the history passes in line order and in time order",
                    history.account.backward_ns_max));
    history.account.backward = {};
  } else {
    apply_lack({.unknown = contradiction, .vacuous = {}}, *result);
    result->remarks.push_back("the history passes in line order, but in time order it " + objection);
  }
  return result;
}

}  // namespace pawl::checker
