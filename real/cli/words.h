#pragma once
// Splits a command line into words, and checks single words.

#include <cstdint>
#include <expected>
#include <optional>
#include <string>
#include <string_view>
#include <vector>

#include "core/base/time.h"
#include "real/base/duration_text.h"

namespace pawl::real::cli {

/// Splits a line into words at blanks; '...' and "..." keep blanks together. The error says what is open.
std::expected<std::vector<std::string>, std::string> split_words(std::string_view line);

/// Everything but keys and values must be UTF-8.
std::expected<void, std::string> require_utf8(const std::string& word);

/// Reads a whole number in the range of int64. `what` names it in the error.
std::expected<std::int64_t, std::string> parse_number(std::string_view what, std::string_view text);

/// Rounded up.
std::int64_t whole_milliseconds(Duration duration);

}  // namespace pawl::real::cli
