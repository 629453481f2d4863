#pragma once
// Under which root all names of a request or a query stand. What stands under one root is kept in one place
// and one order, however many there are.

#include <optional>
#include <string_view>

#include "core/machine/operation.h"

namespace pawl::machine {

/// Empty for a listing. It lives as long as what it is of.
inline std::string_view first_name(const Request& request) { return counted_name(request.operation); }
std::string_view first_name(const Query& query);

/// Of its conditions, both branches and its guard. None: they have several. It lives as long as the request.
std::optional<std::string_view> common_root(const Request& request);
/// None: a listing that may find names of several.
std::optional<std::string_view> common_root(const Query& query);

}  // namespace pawl::machine
