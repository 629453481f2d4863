#include "sim/programs/base/json.h"

#include <fmt/format.h>

#include <algorithm>
#include <charconv>
#include <utility>

namespace pawl::sim::external {
namespace {

/// Copying and printing a value recurse, on the small stacks of clients too.
constexpr int kDepthMax = 64;
/// Starts a string that stands for a wide number. A real string that starts with NUL gets a second one.
constexpr std::string_view kWideMark = "\"\\u0000";

/// Removes the first token from `text`, which must not be empty: a string, a number, or one other character.
/// The text need not be valid.
std::string_view take_token(std::string_view& text) {
  std::size_t size = 1;
  if (text.front() == '"') {
    while (size < text.size() && text[size] != '"') size += text[size] == '\\' ? 2 : 1;
    ++size;
  } else if (text.front() == '-' || (text.front() >= '0' && text.front() <= '9')) {
    size = text.find_first_not_of("0123456789+-.eE");
  }
  const std::string_view token = text.substr(0, size);
  text.remove_prefix(token.size());
  return token;
}

int depth_change(std::string_view token) {
  if (token.front() == '[' || token.front() == '{') return 1;
  return token.front() == ']' || token.front() == '}' ? -1 : 0;
}

template <class Number>
bool overflows(std::string_view token) {
  Number number{};
  const auto [end, error] = std::from_chars(token.begin(), token.end(), number);
  return error == std::errc::result_out_of_range && end == token.end();
}

bool is_wide_number(std::string_view token) {
  if (token.size() < 5 || token.front() == '"') return false;
  if (token.find_first_of(".eE") != std::string_view::npos) return overflows<double>(token);
  if (token.starts_with('0') || token.starts_with("-0")) return false;
  return token.front() == '-' ? overflows<std::int64_t>(token) : overflows<std::uint64_t>(token);
}

}  // namespace

std::expected<Json, std::string> parse_object(std::string_view text) {
  std::string marked;
  marked.reserve(text.size());
  for (int depth = 0; !text.empty();) {
    const std::string_view token = take_token(text);
    depth += depth_change(token);
    if (depth > kDepthMax)
      return std::unexpected(fmt::format("is nested more than {} levels deep", kDepthMax));
    if (token.starts_with(kWideMark))
      marked.append(kWideMark).append(token.substr(1));
    else if (is_wide_number(token) && !text.starts_with(':'))
      marked.append(kWideMark).append(token).append(1, '"');
    else
      marked.append(token);
  }
  Json value = Json::parse(marked, nullptr, false);
  if (!value.is_object()) return std::unexpected("is not a JSON object");
  return value;
}

std::string json_of(const Json& value) {
  std::string marked = value.dump();
  if (!marked.contains(kWideMark)) return marked;
  std::string text;
  for (std::string_view rest = marked; !rest.empty();) {
    const std::string_view token = take_token(rest);
    const std::string_view tail = token.substr(std::min(token.size(), kWideMark.size()));
    if (!token.starts_with(kWideMark))
      text.append(token);
    else if (tail.starts_with(kWideMark.substr(1)))
      text.append(1, '"').append(tail);
    else
      text.append(tail.substr(0, tail.size() - 1));
  }
  return text;
}

std::string_view member_text(std::string_view object, std::string_view name) {
  std::string_view found;
  std::string_view key;
  const char* begin = nullptr;
  for (int depth = 0; !object.empty();) {
    const std::string_view token = take_token(object);
    const int change = depth_change(token);
    if (depth == 1 && token.front() == '"') key = token;
    if (depth == 1 && change > 0) begin = token.data();
    depth += change;
    // As in the parser, the last of several members with one name counts.
    if (depth == 1 && change < 0 && Json::parse(key) == name) found = {begin, object.data()};
  }
  return found;
}

const Json& member(const Json& object, std::string_view name) {
  static const Json null;
  const auto found = object.find(name);
  return found == object.end() ? null : *found;
}

std::optional<std::int64_t> integer_of(const Json& value) {
  if (!value.is_number_integer() ||
      (value.is_number_unsigned() && !std::in_range<std::int64_t>(value.get<std::uint64_t>())))
    return std::nullopt;
  return value.get<std::int64_t>();
}

std::string text_of(const Json& value) {
  const bool is_plain = value.is_string() && !value.get_ref<const std::string&>().starts_with('\0');
  return is_plain ? value.get<std::string>() : json_of(value);
}

std::vector<std::string> texts_of(const Json& array) {
  std::vector<std::string> texts;
  for (const Json& element : array) texts.push_back(text_of(element));
  return texts;
}

std::string edn_of(const Json& value) {
  if (value.is_null()) return "nil";
  if (!value.is_structured()) return json_of(value);
  std::string text;
  for (const auto& item : value.items()) {
    if (!text.empty()) text += ' ';
    if (value.is_object()) text += json_of(item.key()) + ' ';
    text += edn_of(item.value());
  }
  return value.is_object() ? '{' + text + '}' : '[' + text + ']';
}

}  // namespace pawl::sim::external
