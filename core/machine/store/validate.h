#pragma once
// Validation of store operations: the limits in store.proto, and the rules that involve several fields.

#include <span>
#include <string_view>

#include "core/machine/validate.h"

namespace pawl::machine {

/// The empty name of the default space is valid.
Valid validate_space(std::string_view space);
Valid validate_operation(const StoreOperation& operation, const RequestLimits& limits);
Valid validate_condition(const Condition& condition, const RequestLimits& limits);
/// What is required of an operation outside a transaction.
Valid validate_alone(const StoreOperation& operation, bool is_logged);
/// What is required of the store operations among a transaction's steps.
Valid validate_store_steps(const Transaction& transaction);

}  // namespace pawl::machine
