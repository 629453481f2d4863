#pragma once

#include <string_view>

namespace pawl::real::http {

/// The text of a file of the status page; empty if there is no such file.
std::string_view embedded_asset(std::string_view name);

}  // namespace pawl::real::http
