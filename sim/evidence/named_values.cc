#include "sim/evidence/named_values.h"

#include <algorithm>
#include <array>
#include <cctype>

#include "sim/base/strings.h"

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

/// What a message between two hosts carries. Empty for another line of a trace, for the query of a
/// property, and for a list of all values.
std::string_view payload_of(std::string_view line) {
  constexpr std::size_t kLineSizeMax = 400;
  const std::size_t arrow = line.find(" -> ");
  const std::size_t colon = line.find(": ");
  if (arrow >= colon || colon == std::string_view::npos || line.size() > kLineSizeMax) return {};
  const std::string_view hosts = line.substr(0, colon);
  return hosts.contains(" properties -> ") || hosts.ends_with(" -> properties") ? "" : line.substr(colon + 2);
}

bool tells_fault(std::string_view line, std::string_view value) {
  if (line.contains("-reply@") && !has_value(line, value)) return false;
  const std::string_view start = line.substr(0, line.find(": "));
  return start.contains(" FAULT ") || (start.contains(" gets ") && start.contains('@'));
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
    const bool carries = has_value(payload_of(line), value);
    if (carries && lines.empty()) trail = {value, number, at};
    if (carries || (!lines.empty() && tells_fault(line, value))) lines.push_back(line);
    if (carries) wanted_count = lines.size();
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
    const char before = at == 0 ? ' ' : text[at - 1];
    const char after = at + value.size() == text.size() ? ' ' : text[at + value.size()];
    // Neither the fraction of a number nor a parameter such as $1.
    if (is_in_word(before) || (is_number && (before == '.' || before == '$'))) continue;
    if (value.back() == '-' ? is_in_word(after) : !is_in_word(after)) return true;
  }
  return false;
}

}  // namespace pawl::sim
