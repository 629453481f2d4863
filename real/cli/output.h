#pragma once
// Checked writes to standard output and standard error, which keep control characters from a terminal.

#include <fmt/format.h>

#include <cerrno>
#include <cstdio>
#include <cstring>
#include <string>
#include <string_view>

#include "real/base/failure.h"

namespace pawl::real::cli {

/// Returns `code`, or kExitDisk if the output fails. The result of a successful change then goes to stderr.
/// A pipe or file gets the exact bytes.
int write_out(const std::string& text, int code, bool is_change = false);

/// For any message that can quote a name, a value or a node's error.
void write_error(std::string_view text);

/// Escapes invalid UTF-8, and control characters other than line feed and tab. Valid JSON keeps its meaning.
std::string without_controls(std::string_view text);

}  // namespace pawl::real::cli
