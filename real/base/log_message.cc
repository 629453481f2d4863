#include "real/base/log_message.h"

#include <algorithm>
#include <nlohmann/json.hpp>
#include <utility>

namespace pawl::real {
namespace {

/// Bounds the memory of a queued line, whatever a peer sends.
constexpr std::size_t kValueBytesMax = 2048;

/// Splits at spaces outside double quotes, and numbers the placeholders so that each word can be formatted
/// separately.
std::vector<std::string> pattern_words(std::string_view pattern) {
  std::vector<std::string> words(1);
  std::size_t argument = 0;
  bool is_quoted = false;
  for (; !pattern.empty(); pattern.remove_prefix(1)) {
    const char next = pattern.front();
    if (next == ' ' && !is_quoted) {
      words.emplace_back();
      continue;
    }
    words.back() += next;
    if (next == '"') {
      is_quoted = !is_quoted;
    } else if (pattern.starts_with("{{")) {
      words.back() += next;
      pattern.remove_prefix(1);
    } else if (pattern.starts_with("{}") || pattern.starts_with("{:")) {
      words.back() += std::to_string(argument++);
    }
  }
  return words;
}

std::string format_bounded(std::string_view pattern, fmt::format_args arguments) {
  std::string text = fmt::vformat(pattern, arguments);
  if (text.size() > kValueBytesMax) text.replace(kValueBytesMax, std::string::npos, "...");
  return text;
}

/// DEL, the C1 controls and Unicode's line separators: JSON allows them, but terminals and line readers act
/// on them.
bool has_extended_control(std::string_view text) {
  const auto is_c1 = [](unsigned char lead, unsigned char next) { return lead == 0xc2 && next < 0xa0; };
  return text.contains('\x7f') || text.contains("\u2028") || text.contains("\u2029") ||
         std::ranges::adjacent_find(text, is_c1) != text.end();
}

std::string json_string(const std::string& text) {
  return nlohmann::json(text).dump(-1, ' ', has_extended_control(text),
                                   nlohmann::json::error_handler_t::replace);
}

bool needs_quotes(std::string_view value) {
  return value.empty() || std::ranges::any_of(value, [](unsigned char c) {
           return c <= ' ' || c > '~' || c == '"' || c == '=' || c == '\\';
         });
}

}  // namespace

LogMessage format_log_message(fmt::string_view pattern, fmt::format_args arguments,
                              std::initializer_list<bool> is_integral) {
  LogMessage message;
  for (const std::string& word : pattern_words({pattern.data(), pattern.size()})) {
    const std::size_t key_end = word.find_first_not_of("abcdefghijklmnopqrstuvwxyz0123456789_");
    if (key_end == 0 || key_end == std::string::npos || word[key_end] != '=') {
      if (!message.event.empty()) message.event += ' ';
      message.event += format_bounded(word, arguments);
      continue;
    }
    std::string_view value = std::string_view(word).substr(key_end + 1);
    if (value.size() >= 2 && value.starts_with('"') && value.ends_with('"'))
      value = value.substr(1, value.size() - 2);
    LogField field{.key = word.substr(0, key_end), .value = format_bounded(value, arguments)};
    for (std::size_t argument = 0; const bool integral : is_integral)
      if (value == fmt::format("{{{}}}", argument++)) field.is_integral = integral;
    message.fields.push_back(std::move(field));
  }
  return message;
}

std::string LogMessage::text() const {
  const std::string escaped = json_string(event);
  std::string line;
  for (const char c : std::string_view(escaped).substr(1, escaped.size() - 2)) {
    // The event is not quoted, so an equals sign in it would read as a field.
    if (c == '=') {
      line += "\\u003d";
    } else {
      line += c;
    }
  }
  for (const LogField& field : fields)
    line +=
        fmt::format(" {}={}", field.key, needs_quotes(field.value) ? json_string(field.value) : field.value);
  return line;
}

std::string LogMessage::json_members() const {
  std::string members = "\"event\":" + json_string(event);
  for (const LogField& field : fields)
    members +=
        fmt::format(",\"{}\":{}", field.key, field.is_integral ? field.value : json_string(field.value));
  return members;
}

}  // namespace pawl::real
