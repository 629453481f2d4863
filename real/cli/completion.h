#pragma once
// Completes commands, subcommands and options, for pawl's own shell and for bash, zsh and fish.

#include <span>
#include <string>
#include <string_view>
#include <vector>

namespace pawl::real::cli {

/// `pawl --complete WORD... PREFIX` prints the completions, one a line.
inline constexpr std::string_view kComplete = "--complete";

/// The words that begin with `prefix` and can follow `before`. Empty where a name or a value is expected.
std::vector<std::string> completions(std::span<const std::string> before, std::string_view prefix);

}  // namespace pawl::real::cli
