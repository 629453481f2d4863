#include "real/redis/parser.h"

#include <algorithm>
#include <string>

namespace pawl::real::resp {
namespace {

constexpr ParseResult kIncomplete{};

ParseResult complete(std::size_t consumed) { return {ParseState::Complete, consumed, 0, {}}; }
ParseResult malformed(std::string_view problem) { return {ParseState::Malformed, 0, 0, problem}; }
ParseResult too_large(std::string_view problem) { return {ParseState::TooLarge, 0, 0, problem}; }

constexpr std::string_view kTooManyBytes =
    "a command has at most 2097152 bytes: split it into several commands";
constexpr std::string_view kWrongLength = "Protocol error: invalid bulk length";
constexpr std::string_view kWrongEnd = "Protocol error: an argument is longer than its declared length";

/// Nobody keeps more bytes than a command may have, so who waited for them would wait for ever. But the name
/// is waited for.
ParseResult incomplete(std::size_t wanted, const Command& command) {
  if (command.size() == 0) return kIncomplete;
  return wanted > kCommandBytesMax ? too_large(kTooManyBytes)
                                   : ParseResult{ParseState::Incomplete, 0, wanted, {}};
}

/// As Redis: beyond these it is no command at all.
constexpr std::size_t kArrayLengthMax = 1U << 20U;
constexpr std::size_t kLengthMax = 512U << 20U;
/// Digits of a length: enough for every limit, too few to overflow.
constexpr std::size_t kLengthDigitsMax = 9;

struct Length {
  ParseState state = ParseState::Incomplete;
  std::size_t value = 0;
  /// Behind the line's end.
  std::size_t next = 0;
};

/// Reads "DIGITS\r\n" at `at`.
Length read_length(std::string_view bytes, std::size_t at) {
  Length length;
  const std::size_t begin = at;
  while (at < bytes.size() && bytes[at] >= '0' && bytes[at] <= '9') {
    if (at - begin == kLengthDigitsMax) return {ParseState::Malformed};
    length.value = length.value * 10 + static_cast<std::size_t>(bytes[at] - '0');
    ++at;
  }
  if (length.value > kLengthMax) return {ParseState::Malformed};
  if (at == bytes.size()) return length;
  if (at == begin || bytes[at] != '\r') return {ParseState::Malformed};
  if (at + 1 == bytes.size()) return length;
  if (bytes[at + 1] != '\n') return {ParseState::Malformed};
  length.state = ParseState::Complete;
  length.next = at + 2;
  return length;
}

/// The least that an argument takes: "$0\r\n\r\n".
constexpr std::size_t kArgumentBytesMin = 6;

ParseResult parse_array(std::string_view bytes, Command& command) {
  const bool is_negative = bytes.size() > 1 && bytes[1] == '-';
  const Length count = read_length(bytes, is_negative ? 2 : 1);
  if (count.state == ParseState::Malformed) return malformed("Protocol error: invalid multibulk length");
  if (count.state == ParseState::Incomplete) return kIncomplete;
  // A list that is none, or empty, asks for nothing.
  if (is_negative) return complete(count.next);
  if (count.value > kArrayLengthMax) return malformed("Protocol error: invalid multibulk length");
  std::size_t at = count.next;
  for (std::size_t i = 0; i < count.value; ++i) {
    if (i == 1 && count.value > kWordsMax)
      return too_large("a command has at most 131072 arguments: split it into several commands");
    const std::size_t rest_bytes_min = (count.value - i) * kArgumentBytesMin;
    if (at == bytes.size()) return incomplete(at + rest_bytes_min, command);
    if (bytes[at] != '$') {
      command.add_kept(std::string("Protocol error: expected '$', got '") + bytes[at] + "'");
      return malformed(command.arguments().back());
    }
    const Length length = read_length(bytes, at + 1);
    if (length.state == ParseState::Malformed) return malformed(kWrongLength);
    if (length.state == ParseState::Incomplete) return incomplete(at + rest_bytes_min, command);
    if (length.value > kArgumentBytesMax)
      return too_large("an argument has at most 1572864 bytes (keys 4096, other names 1024)");
    const std::size_t end = length.next + length.value;
    if (end + 2 > kCommandBytesMax) return too_large(kTooManyBytes);
    if (bytes.size() < end + 2) return incomplete(end + 2 + rest_bytes_min - kArgumentBytesMin, command);
    if (bytes[end] != '\r' || bytes[end + 1] != '\n') return malformed(kWrongEnd);
    command.add(bytes.substr(length.next, length.value));
    at = end + 2;
  }
  return complete(at);
}

bool is_text(char c) { return c == '\t' || (static_cast<unsigned char>(c) >= 0x20 && c != 0x7f); }

/// A web browser or HTTP client took us for a web server; going on would run its body as commands.
bool is_http(std::string_view line) {
  return line.find(" HTTP/") != std::string_view::npos || line.starts_with("Host:") ||
         line.starts_with("POST ");
}

constexpr std::string_view kBlanks = " \t";

int digit_of(char c) {
  if (c >= '0' && c <= '9') return c - '0';
  if (c >= 'a' && c <= 'f') return c - 'a' + 10;
  return c >= 'A' && c <= 'F' ? c - 'A' + 10 : -1;
}

/// The byte that stands behind a backslash, in double quotes; takes it from the line.
char take_escaped(std::string_view& line) {
  const char c = line.front();
  line.remove_prefix(1);
  if (c == 'x' && line.size() >= 2 && digit_of(line[0]) >= 0 && digit_of(line[1]) >= 0) {
    const int byte = digit_of(line[0]) * 16 + digit_of(line[1]);
    line.remove_prefix(2);
    return static_cast<char>(byte);
  }
  constexpr std::string_view kLetters = "nrtba";
  constexpr std::string_view kBytes = "\n\r\t\b\a";
  const std::size_t known = kLetters.find(c);
  return known == std::string_view::npos ? c : kBytes[known];
}

/// Adds the word that `line` begins with and takes it from there. People type quotes: between "..." a
/// backslash makes a byte of what follows, between '...' only \' does. False: they are not closed, or do not
/// end the word.
bool take_word(std::string_view& line, Command& command) {
  const char quote = line.front();
  if (quote != '"' && quote != '\'') {
    const std::size_t end = std::min(line.find_first_of(kBlanks), line.size());
    const std::string_view word = line.substr(0, end);
    line.remove_prefix(end);
    command.add(word);
    return word.find_first_of("\"'") == std::string_view::npos;
  }
  line.remove_prefix(1);
  std::string word;
  while (!line.empty() && line.front() != quote) {
    const char c = line.front();
    line.remove_prefix(1);
    const bool escapes = c == '\\' && !line.empty() && (quote == '"' || line.front() == quote);
    word += escapes ? take_escaped(line) : c;
  }
  if (line.empty()) return false;
  line.remove_prefix(1);
  command.add_kept(std::move(word));
  return line.empty() || kBlanks.find(line.front()) != std::string_view::npos;
}

ParseResult parse_inline(std::string_view bytes, Command& command) {
  const std::string_view looked_at = bytes.substr(0, kInlineBytesMax);
  const std::size_t end = looked_at.find('\n');
  std::string_view line = looked_at.substr(0, end);
  if (line.ends_with('\r')) line.remove_suffix(1);
  if (!std::ranges::all_of(line, is_text)) {
    return malformed("Protocol error: not the Redis protocol (TLS is not supported without --tls-cert)");
  }
  if (end == std::string_view::npos) {
    return looked_at.size() == kInlineBytesMax ? malformed("Protocol error: too big inline request")
                                               : kIncomplete;
  }
  if (is_http(line)) return malformed("Protocol error: this port speaks the Redis protocol, not HTTP");
  while (true) {
    const std::size_t begin = line.find_first_not_of(kBlanks);
    if (begin == std::string_view::npos) return complete(end + 1);
    line.remove_prefix(begin);
    if (!take_word(line, command)) return malformed("Protocol error: unbalanced quotes in request");
  }
}

}  // namespace

ParseResult parse(std::string_view bytes, Command& command) {
  command.clear();
  if (bytes.empty()) return kIncomplete;
  return bytes.front() == '*' ? parse_array(bytes, command) : parse_inline(bytes, command);
}

ParseResult Skipper::skip(std::string_view bytes) {
  std::size_t at = 0;
  while (at < bytes.size()) {
    if (bytes_left_) {
      const std::size_t skipped = std::min(*bytes_left_, bytes.size() - at);
      *bytes_left_ -= skipped;
      at += skipped;
      if (bytes.size() - at < 2) break;
      if (bytes.substr(at, 2) != "\r\n") return malformed(kWrongEnd);
      at += 2;
      bytes_left_.reset();
      --*words_left_;
    } else {
      const Length length = read_length(bytes, at + 1);
      if (bytes[at] != (words_left_ ? '$' : '*') || length.state == ParseState::Malformed)
        return malformed(kWrongLength);
      if (length.state == ParseState::Incomplete) break;
      (words_left_ ? bytes_left_ : words_left_) = length.value;
      at = length.next;
    }
    if (words_left_ == 0U) return complete(at);
  }
  return {ParseState::Incomplete, at, 0, {}};
}

}  // namespace pawl::real::resp
