#pragma once
// Text that comes from users' files and systems.

#include <charconv>
#include <optional>
#include <string>
#include <string_view>
#include <vector>

#include "core/base/digest.h"

namespace pawl::sim {

/// Replaces each byte that is not valid UTF-8 by `\xNN`.
std::string valid_utf8(std::string_view text);

/// Like valid_utf8, and safe for a terminal: removes escape sequences, and replaces other control characters
/// than the line feed by spaces.
std::string printable_text(std::string_view text);

/// Like printable_text, and replaces line feeds by spaces.
std::string single_line(std::string_view text);

/// Quotes a word for a POSIX shell, if it needs quoting.
std::string shell_word(std::string_view word);

/// Like printable_text, and escaped for HTML and XML.
std::string markup_text(std::string_view text);

/// Like valid_utf8, and quoted as a JSON string.
std::string json_quoted(std::string_view text);

/// Returns a time such as "7.200 s", rounded down to the millisecond.
std::string seconds_text(std::int64_t ns);

/// Returns 32 hexadecimal digits.
std::string digest_text(const Digest& digest);

/// Returns the words between white space.
std::vector<std::string> split_words(const std::string& text);

/// Returns nothing unless the whole text is an integer that fits the type.
template <class Integer, int kBase = 10>
std::optional<Integer> parse_integer(std::string_view text) {
  Integer value = 0;
  const auto [end, error] = std::from_chars(text.data(), text.data() + text.size(), value, kBase);
  return error == std::errc() && end == text.data() + text.size() ? std::optional(value) : std::nullopt;
}

/// Returns a copy that lives as long as the program. Thread-safe.
std::string_view intern(std::string_view name);

}  // namespace pawl::sim
