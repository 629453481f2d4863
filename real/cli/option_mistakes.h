#pragma once
// Finds words that were probably meant as options, but that a command takes as a value or an argument. That
// happens after a typing error, or when a shell variable before them is empty.

#include <expected>
#include <span>
#include <string>
#include <string_view>
#include <vector>

namespace pawl::real::cli {

/// The only way to give a key that looks like an option.
inline constexpr std::string_view kJoinedKeyOption = "--idempotency-key=";

/// Fails if an idempotency key looks like an option: every run would return the result of the first.
std::expected<void, std::string> refuse_option_as_key(const std::string& key);
/// The same for the word after each --idempotency-key in a command.
std::expected<void, std::string> refuse_options_as_keys(std::span<const std::string> words);

/// Says what became of each such word in a valid command. It is not refused, because it may be data.
std::vector<std::string> notes_on_options(std::span<const std::string> words);

}  // namespace pawl::real::cli
