// What an optimistic transaction must read before a step, and the form in which it buffers a write.
#pragma once

#include <string>
#include <utility>
#include <variant>

#include "core/machine/store/fields.h"
#include "core/transactions/optimistic.h"

namespace pawl::transactions {

inline std::unexpected<Error> conflict(const std::string& cause) {
  return std::unexpected(Error{ErrorCode::Conflict, cause + "; run the transaction again"});
}

inline machine::Condition comparison(store::KeyCompare keys, store::Target target, std::uint64_t number) {
  keys.target = target;
  keys.number = static_cast<std::int64_t>(number);
  return store::condition(std::move(keys));
}

/// Whether the step is a store operation whose request satisfies the predicate.
bool has_request(const machine::Step& step, const auto& predicate) {
  const auto* operation = std::get_if<machine::StoreOperation>(&step);
  return operation != nullptr && std::visit(predicate, operation->step->value);
}

inline bool needs_current(const machine::Step& step) {
  const auto includes_sequence = [](const auto& it) {
    if constexpr (requires { it.include_sequence; }) return it.include_sequence;
    return false;
  };
  return !std::holds_alternative<machine::StoreOperation>(step) ||
         store::request_as<store::ExtendKeyRequest>(step) != nullptr || has_request(step, includes_sequence);
}

/// The form in which an applied write is buffered. Validating the reads covers its conditions.
inline machine::Step unconditional(const machine::Step& step) {
  const auto* operation = std::get_if<machine::StoreOperation>(&step);
  if (operation == nullptr) return step;
  const auto strip = [](auto request) {
    if constexpr (requires { request.return_previous; }) request.return_previous = false;
    if constexpr (requires { request.if_absent; }) request.if_absent = request.if_present = false;
    if constexpr (requires { request.if_revision; }) request.if_revision.reset();
    if constexpr (requires { request.if_value; }) request.if_value.reset();
    return store::operation({std::move(request)});
  };
  return std::visit(strip, operation->step->value);
}

inline bool overwrites(const machine::Step& write) {
  if (const auto* set = store::request_as<store::SetKeyRequest>(write))
    return !set->keep_ttl && !set->keep_value;
  return store::request_as<store::DeleteKeyRequest>(write) != nullptr;
}

inline bool is_blind(const machine::Step& step) {
  return store::request_as<store::SetKeyRequest>(step) != nullptr && overwrites(step) &&
         unconditional(step) == step;
}

}  // namespace pawl::transactions
