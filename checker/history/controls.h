#pragma once
// Text from a history or a command line, made safe for a terminal.

#include <string>
#include <string_view>

namespace pawl::checker {

/// Writes each control character, and each byte that is not UTF-8, as \u00XX. That is also valid within a
/// string of JSON or EDN.
std::string escape_controls(std::string_view text);
/// The same, but line feeds stay.
std::string escape_controls_in_lines(std::string_view text);

}  // namespace pawl::checker
