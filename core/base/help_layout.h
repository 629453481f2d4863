#pragma once
// Fits the help texts of the programs to a terminal.

#include <algorithm>
#include <cstddef>
#include <string>
#include <string_view>
#include <utility>

namespace pawl {

inline constexpr std::size_t kScreenColumns = 80;

/// Appends `words` to `start`, and fills lines of the screen's width. Every line but the first begins with
/// `indent` spaces. An option in brackets, such as [--wait DURATION], stays on one line with its value.
inline std::string wrap_words(std::string start, std::string_view words, std::size_t indent) {
  std::string text;
  std::string line = std::move(start);
  for (bool is_first = true; !words.empty(); is_first = false) {
    std::size_t end = words.find(' ');
    if (end != std::string_view::npos && words.starts_with("[-") && !words.substr(0, end).contains(']'))
      end = words.find(' ', end + 1);
    const std::string_view word = words.substr(0, end);
    words.remove_prefix(std::min(words.size(), word.size() + 1));
    if (!is_first && line.size() + 1 + word.size() > kScreenColumns) {
      text += std::exchange(line, std::string(indent, ' ')) + "\n";
    } else if (!is_first) {
      line += ' ';
    }
    line += word;
  }
  return text + line + "\n";
}

/// Lays out one line of help, by its indentation:
///   two spaces    a term; after two more spaces may follow its description, which gets a column of its own
///   any other     a paragraph, which keeps that indentation
inline std::string lay_out_help_line(std::string_view line) {
  constexpr std::size_t kDescriptionColumn = 30;
  constexpr std::size_t kUsageIndent = std::string_view("usage: ").size();
  const std::size_t indent = line.find_first_not_of(' ');
  if (indent == std::string_view::npos) return "\n";
  if (indent != 2)
    return wrap_words(std::string(indent, ' '), line.substr(indent),
                      line.starts_with("usage: ") ? kUsageIndent : indent);
  const std::size_t gap = line.find("  ", indent);
  const std::size_t description = line.find_first_not_of(' ', gap);
  std::string term(line.substr(0, gap));
  if (description == std::string_view::npos) return term + "\n";
  const std::string own_line = term.size() + 2 > kDescriptionColumn ? std::exchange(term, "") + "\n" : "";
  term.resize(kDescriptionColumn, ' ');
  return own_line + wrap_words(std::move(term), line.substr(description), kDescriptionColumn);
}

/// Lays out each line of `help`. The result ends with a line feed only if `help` does.
inline std::string lay_out_help(std::string_view help) {
  std::string text;
  for (std::string_view rest = help; !rest.empty();) {
    const std::string_view line = rest.substr(0, rest.find('\n'));
    text += lay_out_help_line(line);
    rest.remove_prefix(std::min(rest.size(), line.size() + 1));
  }
  if (!help.empty() && !help.ends_with('\n')) text.pop_back();
  return text;
}

}  // namespace pawl
