#pragma once

#include <string>
#include <string_view>

namespace pawl::real::http {

/// As `pawld --version` prints it: the release and, if known, "+" and the commit.
std::string_view build_version();

/// The standard process_* metrics and pawl_build_info, in Prometheus's text format.
std::string process_metrics();

}  // namespace pawl::real::http
