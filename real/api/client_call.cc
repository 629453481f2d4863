#include "real/api/client_call.h"

#include <fmt/format.h>

#include <string_view>
#include <variant>

#include "core/machine/store/operations.h"
#include "real/base/unix_seconds.h"

namespace pawl::real::api {
namespace {

using TimeCheck = std::expected<void, wire::WireError>;

TimeCheck refuse_seconds(std::string_view field, std::uint64_t time, std::string_view unit) {
  return std::unexpected(wire::WireError{
      .detail = fmt::format("{} is {}, which looks like seconds: give {} since 1970", field, time, unit)});
}

TimeCheck check_timestamp(std::string_view field, std::uint64_t timestamp) {
  return timestamp_looks_like_seconds(timestamp) ? refuse_seconds(field, timestamp, "microseconds")
                                                 : TimeCheck();
}

TimeCheck check_times_in(const auto& /*without_times*/) { return {}; }

TimeCheck check_times_in(const machine::StoreOperation& operation) {
  const auto check = [](const auto& request) -> TimeCheck {
    if constexpr (requires { request.expire_at_ms; })
      return looks_like_seconds(request.expire_at_ms)
                 ? refuse_seconds("expire_at_ms", request.expire_at_ms, "milliseconds")
                 : TimeCheck();
    else if constexpr (requires { request.as_of; })
      return check_timestamp("as_of", request.as_of);
    else
      return {};
  };
  return std::visit(check, operation.step->value);
}

TimeCheck check_times_in(const machine::StoreCondition& condition) {
  const store::KeyCompare& compare = *condition.compare;
  if (compare.target != store::Target::UnchangedSince) return {};
  return check_timestamp("the time of UNCHANGED_SINCE", static_cast<std::uint64_t>(compare.number));
}

TimeCheck check_times_in(const machine::Transaction& transaction) {
  const auto check = [](const auto& it) { return check_times_in(it); };
  for (const machine::Condition& condition : transaction.conditions)
    if (auto valid = std::visit(check, condition); !valid) return valid;
  for (const machine::Branch branch : machine::kBranches)
    for (const machine::Step& step : machine::steps_of(transaction, branch))
      if (auto valid = std::visit(check, step); !valid) return valid;
  return {};
}

}  // namespace

std::expected<void, wire::WireError> check_times(const wire::ApiAsk& ask) {
  const auto check = [](const auto& it) { return check_times_in(it); };
  if (const auto* request = std::get_if<machine::Request>(&ask.content))
    return std::visit(check, request->operation);
  return std::visit(check, std::get<machine::Query>(ask.content));
}

}  // namespace pawl::real::api
