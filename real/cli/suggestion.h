#pragma once
// Suggests a correction for a mistyped command or option.

#include <span>
#include <string>
#include <string_view>

namespace pawl::real::cli {

/// " (did you mean 'get' or 'set'?)" with the closest of the known words; empty if none is close.
std::string did_you_mean(std::string_view typed, std::span<const std::string> known);

}  // namespace pawl::real::cli
