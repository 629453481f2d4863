#pragma once
// Detects histories that pass only because they show nothing about the system under test.

#include <expected>
#include <string>
#include <string_view>

#include "checker/check.h"

namespace pawl::checker {

/// Refuses a history that writes values although none of its events has a value field. For built-in models.
std::expected<void, Damage> require_values(const History& history);

/// What a pass lacks.
struct Lack {
  /// Why the verdict is Unknown, with the option that changes it; empty if the pass stands.
  std::string unknown;
  /// Otherwise, as Result::vacuous.
  std::string vacuous;
};

/// What is known about a history that has passed.
struct Evidence {
  const Account& account;
  /// Its keys were in tuples, or in the field that is read.
  bool has_keys = false;
  /// Why it shows nothing at all; empty if it shows something.
  std::string missing{};
  /// As SuccessCounts gives them.
  std::string unanswered_reads{};
  std::string never_succeeded{};
};

Lack lack_of(const Evidence& evidence, const CheckOptions& options);
void apply_lack(Lack lack, Result& result);
/// Marks a pass as vacuous, or makes it unknown, as the options demand.
void weigh_evidence(const History& history, const CheckOptions& options, Result& result);

bool has_keys(const History& history);
/// For an account with an unknown_key_field.
std::string unknown_key_text(const Account& account);

/// Whether the history is invalid whatever is appended to it.
bool is_final_violation(const Result& result);

/// The warning that accompanies a vacuous pass.
std::string vacuous_warning(std::string_view why);

}  // namespace pawl::checker
