#pragma once
// The table of commands, with their arguments and summaries.

#include <string_view>

#include "real/cli/command.h"

namespace pawl::real::cli {

inline constexpr std::string_view kElect = "elect";

/// Null for an unknown word, and for the store's commands, which come from its operation table.
const Usage* usage_of(std::string_view word);

}  // namespace pawl::real::cli
