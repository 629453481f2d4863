// Operations in the log of a test: `... jepsen.util - 1 :invoke :write 3`, or `...: 1 :invoke :write 3`
// behind a date, as Jepsen has written them over the years. All other lines are of other programs, and
// counted. Also history.txt, which has the same operations without the prefix.

#include <algorithm>
#include <string_view>

#include "checker/history/event_reader.h"

namespace pawl::checker {
namespace {

constexpr std::string_view kTypes[] = {":invoke", ":ok", ":fail", ":info"};
// The console puts the logger's name after the dash: `jepsen worker 1 - jepsen.util 1 :invoke :write 3`.
constexpr std::string_view kConsoleLoggers[] = {"- jepsen.util ", "- jepsen.print "};

bool is_space(char c) { return c == ' ' || c == '\t'; }

std::size_t end_of_word(std::string_view text) {
  return static_cast<std::size_t>(std::ranges::find_if(text, is_space) - text.begin());
}

// A process, blanks, and one of the four types. Behind a dash a number and any keyword will do, so that a
// type that is none is refused and not passed over.
bool is_operation(std::string_view text, bool is_behind_dash) {
  const std::string_view process = text.substr(0, end_of_word(text));
  if (process.empty() || process.size() == text.size()) return false;
  text.remove_prefix(process.size());
  while (!text.empty() && is_space(text.front())) text.remove_prefix(1);
  const bool is_number = std::ranges::all_of(process, [](char c) { return is_digit(c) || c == '-'; });
  const bool is_name = process.size() > 1 && (process.front() == ':' || process.front() == '"');
  if (!is_number && !is_name) return false;
  if (is_number && is_behind_dash) return text.starts_with(':');
  const std::string_view type = text.substr(0, end_of_word(text));
  return std::ranges::find(kTypes, type) != std::end(kTypes);
}

// Where an operation begins on a line; its size if there is none.
std::size_t operation_at(std::string_view line) {
  for (std::size_t at = line.find_first_of("-:"); at < line.size(); at = line.find_first_of("-:", at + 1)) {
    const bool is_dash = line[at] == '-';
    const bool is_mark =
        at + 2 < line.size() && is_space(line[at + 1]) && (!is_dash || (at > 0 && line[at - 1] == ' '));
    if (is_mark && is_operation(line.substr(at + 2), is_dash)) return at + 2;
    for (const std::string_view logger : kConsoleLoggers) {
      if (line.substr(at).starts_with(logger) && is_operation(line.substr(at + logger.size()), true))
        return at + logger.size();
    }
  }
  return line.size();
}

// Whether lines that end in a carriage return alone stand here as one, and operations among them.
bool has_lines_inside(std::string_view line) {
  const std::size_t end = line.find('\r');
  if (end == std::string_view::npos || end + 2 >= line.size()) return false;
  const std::string_view rest = line.substr(end + 1);
  return operation_at(rest) < rest.size();
}

// Whether a line of history.txt starts an operation. A process may also be a bare word there.
bool starts_operation(std::string_view line) {
  if (is_operation(line, true)) return true;
  line.remove_prefix(end_of_word(line));
  line.remove_prefix(std::min(line.find_first_not_of(" \t:\""), line.size()));
  const std::string_view second = line.substr(0, line.find_first_of(" \t,\""));
  return std::ranges::any_of(kTypes, [&](std::string_view type) { return type.substr(1) == second; });
}

// Takes the next run of characters that are no blanks and no punctuation of EDN or JSON.
std::string_view take_token(std::string_view& text) {
  constexpr std::string_view kBetween = " \t\r,\"[]{}()";
  text.remove_prefix(std::min(text.find_first_not_of(kBetween), text.size()));
  const std::string_view token = text.substr(0, text.find_first_of(kBetween));
  text.remove_prefix(token.size());
  return token;
}

// Whether a line without an operation seems to have one in a form that is not read: a tuple behind an unknown
// prefix, or a map. The analysis at the end of Jepsen's log quotes operations, but is indented.
bool resembles_operation(std::string_view line) {
  if (line.starts_with(' ') || line.contains("nemesis")) return false;
  // A completion that is not read counts as :info, so only the loss of an :info changes nothing.
  const auto is_call = [](std::string_view word) {
    return word == "invoke" || word == "ok" || word == "fail";
  };
  const bool has_process = line.contains("process");
  std::string_view before;
  for (std::string_view token = take_token(line); !token.empty(); token = take_token(line)) {
    if (token == ":") continue;
    const bool is_keyword = token.starts_with(':');
    if (before == ":type" || before == "type")
      return has_process && is_call(token.substr(is_keyword ? 1 : 0));
    if (is_keyword && is_call(token.substr(1)) && !before.empty() && !before.starts_with(':'))
      return take_token(line).starts_with(':');
    before = token;
  }
  return false;
}

// Whether taking this text as an error message would hide an operation.
bool hides_operation(std::string_view text) {
  while (!is_operation(text, false)) {
    const std::size_t end = text.find('\r');
    if (end == std::string_view::npos) return false;
    text.remove_prefix(end + 1);
  }
  return true;
}

// Whether free text holds an operation behind the prefix of a log, or cannot be read. UTF-16 without a byte
// order mark passes as UTF-8, and only its NUL bytes show it.
bool holds_unread_text(std::string_view text) {
  return text.contains('\0') || is_operation(text.substr(operation_at(text)), false);
}

// Whether a line that is skipped may hold an operation, also behind a bare carriage return.
bool may_hold_operation(std::string_view line, const Place& place) {
  // The blanks at the start of the line have been passed.
  if (holds_unread_text(line) || (place.column == 1 && resembles_operation(line))) return true;
  for (std::size_t at = line.find('\r'); at != std::string_view::npos;) {
    const std::size_t begin = at + 1;
    at = line.find('\r', begin);
    if (resembles_operation(line.substr(begin, at - begin))) return true;
  }
  return false;
}

}  // namespace

EventReader::Step EventReader::bare(RawEvent& event, Names& names) {
  if (Scan scan = lexer_.skip_space(); scan != Scan::Ok) return fail(scan);
  if (lexer_.is_at_end()) return is_last_ ? Step::End : Step::More;
  if (is_after_error_) {
    const Lexer::Mark begin = lexer_.mark();
    lexer_.skip_line();
    if (lexer_.is_at_end() && !is_last_) return Step::More;
    if (!starts_operation({begin.at, lexer_.at()})) {
      ++account_.log_line_count;
      event.place = place_of(begin.at);
      if (may_hold_operation({begin.at, lexer_.at()}, event.place)) note_unread(event);
      return Step::Skipped;
    }
    lexer_.back_to(begin);
  }
  event_begin_ = lexer_.at();
  event.place = place_of(event_begin_);
  if (Scan scan = tuple(event, names, '\n'); scan != Scan::Ok) return fail(scan);
  is_after_error_ = event.error_run.count > 0;
  return Step::Event;
}

EventReader::Step EventReader::log_line(RawEvent& event, Names& names) {
  lexer_.skip_lines_of_blanks();
  if (lexer_.is_at_end()) return is_last_ ? Step::End : Step::More;
  event_begin_ = lexer_.at();
  event.place = place_of(event_begin_);
  Lexer::Mark begin = lexer_.mark();
  lexer_.skip_line();
  if (lexer_.is_at_end() && !is_last_) return Step::More;
  const std::string_view line(begin.at, static_cast<std::size_t>(lexer_.at() - begin.at));
  if (has_lines_inside(line)) {
    lexer_.back_to(begin);
    lexer_.bad("lines end in a bare carriage return: convert them with tr '\\r' '\\n'");
    return Step::Bad;
  }
  const std::size_t found = operation_at(line);
  if (found == line.size()) {
    ++account_.log_line_count;
    if (may_hold_operation(line, event.place)) note_unread(event);
    return Step::Skipped;
  }
  begin.at += found;
  lexer_.back_to(begin);
  const Scan scan = tuple(event, names, '\n');
  const bool is_on_its_line = lexer_.newlines() == begin.newlines;
  if (is_on_its_line && scan == Scan::Ok) return Step::Event;
  if (is_on_its_line) return fail(scan);
  lexer_.back_to(begin);
  lexer_.bad("truncated operation: it does not end on its line");
  return Step::Bad;
}

// An error is what is left of its line, whatever it holds.
Scan EventReader::logged_error(RawEvent& event) {
  const Lexer::Mark begin = lexer_.mark();
  lexer_.skip_line();
  if (lexer_.is_at_end() && !is_last_) return Scan::More;
  const std::string_view rest(begin.at, lexer_.at());
  lexer_.back_to(begin);
  if (hides_operation(rest)) return lexer_.bad("several operations on one line: end each with a newline");
  if (holds_unread_text(rest)) note_unread(event);
  const Scan scan = shown_run(event.error_run, event);
  lexer_.skip_blanks();
  const bool is_one_form = scan == Scan::Ok && lexer_.newlines() == begin.newlines &&
                           (lexer_.peek() == '\n' || lexer_.is_at_end());
  if (is_one_form) return Scan::Ok;
  lexer_.back_to(begin);
  lexer_.skip_line();
  event.error_run = {.begin = static_cast<std::uint32_t>(event.atoms.size()), .count = 1};
  event.atoms.push_back({.kind = AtomKind::Word, .has_escape = false, .number = 0, .text = {}});
  event.atoms.back().text = {begin.at, static_cast<std::size_t>(lexer_.at() - begin.at)};
  return Scan::Ok;
}

}  // namespace pawl::checker
