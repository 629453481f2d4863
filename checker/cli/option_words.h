#pragma once
// Options of a check that are one of several words, by the name of their flag.

#include <expected>
#include <span>
#include <string>
#include <string_view>

#include "checker/check.h"

namespace pawl::checker {

/// A word and what it means.
template <typename T>
using Choice = std::pair<std::string_view, T>;

/// An error names the flag and all its words.
template <typename T>
std::expected<void, std::string> choose(std::string_view flag, std::string_view word,
                                        std::span<const Choice<T>> choices, T& chosen) {
  std::string all;
  for (const auto& [name, value] : choices) {
    all += (all.empty() ? "" : ", ") + std::string(name);
    if (name != word) continue;
    chosen = value;
    return {};
  }
  return std::unexpected(std::string(flag) + " must be one of " + all + ", not '" + std::string(word) + "'");
}

/// Whether nil-read, cas-fail, tuples or level is meant.
bool is_option_of_words(std::string_view name);
/// Sets the one of these options that `name` says.
std::expected<void, std::string> set_option(CheckOptions& options, std::string_view name,
                                            std::string_view word);

}  // namespace pawl::checker
