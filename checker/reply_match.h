#pragma once
// Some models take what an operation did from its reply. A reply that differs from its request could hide a
// lost write from them.

#include <optional>
#include <string_view>

#include "checker/history/history.h"

namespace pawl::checker {

/// Finds the first successful operation whose reply has other steps, or another fencing token, than its
/// request. Keys must have been lifted from tuples.
std::optional<Damage> find_mismatched_reply(const History& history, std::string_view model);

}  // namespace pawl::checker
