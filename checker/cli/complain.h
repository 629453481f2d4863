#pragma once
// Messages on standard error.

#include <string_view>

namespace pawl::checker {

/// Prints one line, with its control characters escaped.
void complain(std::string_view line);

}  // namespace pawl::checker
