#pragma once
// Detects histories that pass only because they show nothing about the system under test.

#include <expected>
#include <string>
#include <string_view>

#include "checker/check.h"

namespace pawl::checker {

/// Refuses a history that writes values although none of its events has a value field. For built-in models.
std::expected<void, Damage> require_values(const History& history);

/// Marks a pass without evidence as vacuous, or makes it unknown if the options require evidence.
void weigh_evidence(const History& history, const CheckOptions& options, Result& result);

/// Whether the history is invalid whatever is appended to it.
bool is_final_violation(const Result& result);

/// The warning that accompanies a vacuous pass.
std::string vacuous_warning(std::string_view why);

}  // namespace pawl::checker
