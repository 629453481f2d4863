#pragma once
// CLI11 reads an integer with a leading zero as octal, which nobody who pads a number means.

#include <CLI/CLI.hpp>
#include <string>

namespace pawl::checker {

/// For CLI::Option::transform.
inline CLI::Validator decimal_integer() {
  const auto strip_zeros = [](std::string& word) {
    const std::size_t first = word.starts_with('-') || word.starts_with('+') ? 1 : 0;
    std::size_t end = first;
    while (end + 1 < word.size() && word[end] == '0' && word[end + 1] >= '0' && word[end + 1] <= '9') ++end;
    word.erase(first, end - first);
    return std::string();
  };
  return {strip_zeros, ""};
}

/// Applies that to each option of the command whose type is named as an integer.
inline void read_integers_as_decimal(CLI::App& command) {
  for (CLI::Option* option : command.get_options())
    if (const std::string type = option->get_type_name(); type.starts_with("INT") || type.starts_with("UINT"))
      option->transform(decimal_integer());
}

}  // namespace pawl::checker
