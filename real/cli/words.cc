#include "real/cli/words.h"

#include <fmt/format.h>

#include <charconv>
#include <utility>

#include "core/wire/utf8.h"

namespace pawl::real::cli {

std::expected<void, std::string> require_utf8(const std::string& word) {
  if (wire::to_utf8(word) == word) return {};
  return std::unexpected(fmt::format(
      "'{}' is not valid UTF-8; use the Redis protocol for names with other bytes", wire::to_utf8(word)));
}

std::expected<std::vector<std::string>, std::string> split_words(std::string_view line) {
  std::vector<std::string> words;
  bool is_in_word = false;
  char quote = 0;
  for (const char c : line) {
    if (quote != 0) {
      if (c == quote) {
        quote = 0;
      } else {
        words.back().push_back(c);
      }
      continue;
    }
    const bool is_blank = c == ' ' || c == '\t' || c == '\r' || c == '\n';
    if (is_blank) {
      is_in_word = false;
      continue;
    }
    if (!std::exchange(is_in_word, true)) words.emplace_back();
    if (c == '\'' || c == '"') {
      quote = c;
    } else {
      words.back().push_back(c);
    }
  }
  if (quote != 0) return std::unexpected(fmt::format("missing closing quote ({})", quote));
  return words;
}

std::expected<std::int64_t, std::string> parse_number(std::string_view what, std::string_view text) {
  std::string_view digits = text;
  if (digits.starts_with('+') && !digits.starts_with("+-")) digits.remove_prefix(1);
  std::int64_t number = 0;
  const auto [stop, error] = std::from_chars(digits.data(), digits.data() + digits.size(), number);
  if (error == std::errc{} && stop == digits.data() + digits.size()) return number;
  return std::unexpected(
      fmt::format("{} is '{}': expected an integer from {} to {}", what, text, INT64_MIN, INT64_MAX));
}

std::int64_t whole_milliseconds(Duration duration) {
  return (duration.ns + milliseconds(1).ns - 1) / milliseconds(1).ns;
}

}  // namespace pawl::real::cli
