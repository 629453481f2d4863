#pragma once
// The output of `help`.

#include <string>
#include <string_view>

namespace pawl::real::cli {

/// Describes one command, or lists all if `word` is empty. Empty if there is no such command.
std::string help_text(std::string_view word);

}  // namespace pawl::real::cli
