#include "sim/evidence/named_values.h"

#include <algorithm>
#include <array>
#include <cctype>

#include "sim/base/strings.h"
#include "sim/trace/trace_lines.h"

namespace pawl::sim {
namespace {

constexpr std::size_t kValuesMax = 4;

bool is_digit(char letter) { return letter >= '0' && letter <= '9'; }
bool is_in_word(char letter) { return std::isalnum(static_cast<unsigned char>(letter)) != 0; }
bool is_in_value(char letter) {
  return is_in_word(letter) || letter == '-' || letter == '_' || letter == '@';
}

/// The words around a number show that it counts or measures something.
bool is_quantity(std::string_view before, std::string_view after) {
  return std::ranges::any_of(std::array{"line ", "status ", "step ", "."},
                             [&](const char* word) { return before.ends_with(word); }) ||
         std::ranges::any_of(std::array{" ms", " s ", " times", " rows", " more"},
                             [&](const char* word) { return after.starts_with(word); });
}

/// Such as c1 or n2.
bool is_usual_host(std::string_view word) {
  return (word.front() == 'c' || word.front() == 'n') && word.size() <= 3 && is_digit(word.back());
}

/// A run is full of such numbers: versions, counts, pages and flags.
bool is_small_number(std::string_view value) {
  return value.size() <= 3 && std::ranges::all_of(value, is_digit);
}

bool is_name_of_id(std::string name) {
  const bool ends_in_id = name.ends_with("_id") || name.ends_with("Id") || name.ends_with("ID");
  std::ranges::transform(name, name.begin(), [](unsigned char letter) { return std::tolower(letter); });
  // The protocol of nodes numbers its own messages.
  if (name == "msg_id") return false;
  return ends_in_id ||
         std::ranges::count(std::array<std::string_view, 5>{"id", "key", "element", "message", "number"},
                            name) > 0;
}

/// Of a small number between these two texts.
bool is_identifying_field(std::string_view before, std::string_view after) {
  if (!after.empty() && !std::string_view("/?&,;)]}'\"` ").contains(after.front())) return false;
  if (before.ends_with('/')) return !before.ends_with("HTTP/");
  const bool is_quoted = before.ends_with('\'') || before.ends_with('"');
  if (is_quoted) before.remove_suffix(1);
  // The first column of an inserted row.
  if (before.ends_with(" (")) return true;
  const std::size_t sign = before.find_last_not_of(' ');
  if (sign == std::string_view::npos || (before[sign] != '=' && before[sign] != ':')) return is_quoted;
  // A key such as account:1.
  if (before.back() == ':' && sign > 0 && std::isalpha(static_cast<unsigned char>(before[sign - 1])) != 0)
    return true;
  std::string_view name = before.substr(0, sign);
  name = name.substr(0, name.find_last_not_of(" \"") + 1);
  const auto begin = std::find_if_not(name.rbegin(), name.rend(), is_in_value).base();
  return is_name_of_id(std::string(begin, name.end()));
}

bool line_carries_value(std::string_view line, std::string_view value) {
  const std::size_t arrow = line.find(" -> ");
  const std::size_t colon = line.find(": ");
  if (arrow >= colon || colon == std::string_view::npos) return false;
  const std::string_view before = line.substr(0, arrow);
  return carries_value(before.substr(before.rfind(' ') + 1), line.substr(arrow + 4, colon - arrow - 4),
                       line.substr(colon + 2), value);
}

bool tells_fault(std::string_view line, std::string_view value) {
  return is_fault_line(line) && (!line.contains("-reply@") || has_value(line, value));
}

bool logs_value(std::string_view line, std::string_view value) {
  return is_log_line(line) && !line.contains(" properties log: ") &&
         has_value(line.substr(line.find(": ")), value);
}

ValueTrail trail_of(std::string_view trace, const std::string& value) {
  constexpr std::size_t kLinesMax = 16;
  ValueTrail trail;
  std::vector<std::string_view> lines;
  std::size_t wanted_count = 0;
  for (std::size_t at = 0, end = 0, number = 1;
       lines.size() < kLinesMax && (end = trace.find('\n', at)) != std::string_view::npos;
       at = end + 1, ++number) {
    const std::string_view line = trace.substr(at, end - at);
    const bool carries = line_carries_value(line, value);
    if (carries && lines.empty()) trail = {value, number, at};
    const bool has_it = carries || (!lines.empty() && logs_value(line, value));
    if (has_it || (!lines.empty() && tells_fault(line, value))) lines.push_back(line);
    if (has_it) wanted_count = lines.size();
  }
  // The first fault after its last appearance may be the reason why there is no more.
  lines.resize(std::min(lines.size(), wanted_count + 1));
  for (const std::string_view line : lines) trail.lines += valid_utf8(line) + "\n";
  return trail;
}

}  // namespace

ValueTrail trail_in(std::string_view trace, const Violation& violation) {
  for (const std::string& value : violation.values)
    if (ValueTrail trail = trail_of(trace, value); !trail.value.empty()) return trail;
  return {};
}

std::vector<std::string> values_named_in(std::string_view text) {
  std::vector<std::string> ids;
  std::vector<std::string> quoted;
  std::string number;
  for (auto begin = text.begin(), end = begin;
       (begin = std::find_if(end, text.end(), is_in_word)) != text.end();) {
    end = std::find_if_not(begin, text.end(), is_in_value);
    const std::string_view before(text.begin(), begin);
    const std::string_view word(begin, end);
    const std::string_view after(end, text.end());
    if (std::ranges::all_of(word, is_digit)) {
      if (number.empty() && !is_quantity(before, after)) number = word;
    } else if (std::ranges::any_of(word, is_digit)) {
      if (!is_usual_host(word) && !before.ends_with('/')) ids.emplace_back(word);
    } else if (!after.empty() && (after.front() == '\'' || after.front() == '"') &&
               before.ends_with(after.front())) {
      quoted.emplace_back(word);
    }
  }
  // A workload's element 65 travels as 65-LETTERS.
  if (ids.empty() && !number.empty()) ids = {number + '-', number};
  ids.insert(ids.end(), quoted.begin(), quoted.end());
  ids.resize(std::min(ids.size(), kValuesMax));
  return ids;
}

bool has_value(std::string_view text, std::string_view value) {
  const bool is_number = is_digit(value.front());
  for (std::size_t at = text.find(value); at != std::string_view::npos; at = text.find(value, at + 1)) {
    const std::string_view before = text.substr(0, at);
    const std::string_view after = text.substr(at + value.size());
    const char previous = before.empty() ? ' ' : before.back();
    const char next = after.empty() ? ' ' : after.front();
    // It is neither a part of a version or a date, nor a parameter such as $1.
    if (is_in_word(previous) || (is_number && (previous == '.' || previous == '$'))) continue;
    if (next == '.' && after.size() > 1 && is_digit(after[1])) continue;
    if (value.back() == '-') {
      if (previous != '-' && is_in_word(next) && !is_digit(next)) return true;
    } else if (is_small_number(value) ? is_identifying_field(before, after) : !is_in_word(next)) {
      return true;
    }
  }
  return false;
}

bool carries_value(std::string_view from, std::string_view to, std::string_view text,
                   std::string_view value) {
  constexpr std::size_t kTextSizeMax = 400;
  if (text.size() > kTextSizeMax || from == "properties" || to == "properties") return false;
  // A reply has a small number only through its request.
  if (const std::size_t request = text.rfind("reply to ");
      request != std::string_view::npos && is_small_number(value))
    text.remove_prefix(request);
  return has_value(text, value);
}

}  // namespace pawl::sim
