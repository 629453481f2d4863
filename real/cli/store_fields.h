#pragma once
// Converts command-line text to the fields of a request.

#include <cstdint>
#include <expected>
#include <string>
#include <string_view>

#include "real/cli/command.h"
#include "real/cli/store_table.h"

namespace pawl::real::cli {

/// Sets the flag's field in `request`. The error names the flag and the expected form.
std::expected<void, std::string> assign_field(const StoreFlag& flag, const std::string& text,
                                              StandardInput input, pb::Message& request);

/// Microseconds since 1970, from that number or from RFC 3339. `what` names the argument in the error.
std::expected<std::int64_t, std::string> parse_timestamp(std::string_view what, const std::string& text);

}  // namespace pawl::real::cli
