#include "sim/base/strings.h"

#include <fmt/format.h>

#include <algorithm>
#include <iterator>
#include <mutex>
#include <set>
#include <sstream>

#include "checker/history/markup.h"
#include "checker/history/value.h"
#include "core/unicode/utf8.h"

namespace pawl::sim {
namespace {

/// The length of the escape sequence or control character that valid UTF-8 starts with; 0 if there is none.
/// Characters below the space other than ESC do not count.
std::size_t terminal_control_length(std::string_view text) {
  const auto end_of = [&](std::size_t at, char least, char most) {
    while (at < text.size() && text[at] >= least && text[at] <= most) ++at;
    return at;
  };
  if (text.front() == '\x7f') return 1;
  if (text.front() == '\xc2' && static_cast<unsigned char>(text[1]) < 0xa0) return 2;
  if (text.front() != '\x1b') return 0;
  // A title or a link lasts until BEL or the next ESC.
  if (text.starts_with("\x1b]")) return std::min(text.find_first_of("\a\x1b\n", 1), text.size());
  const std::size_t last = text.starts_with("\x1b[") ? end_of(2, ' ', '?') : end_of(1, ' ', '/');
  return std::min(last + 1, end_of(last, '0', '~'));
}

}  // namespace

std::string valid_utf8(std::string_view text) {
  return unicode::replace_malformed(text, [](unsigned char byte) { return fmt::format("\\x{:02x}", byte); });
}

std::string printable_text(std::string_view text) {
  const std::string valid = valid_utf8(text);
  std::string out;
  for (std::string_view rest = valid; !rest.empty();) {
    const std::size_t control = terminal_control_length(rest);
    const char first = rest.front();
    if (control == 0 && first != '\a')
      out += static_cast<unsigned char>(first) < 0x20 && first != '\n' ? ' ' : first;
    rest.remove_prefix(std::max<std::size_t>(control, 1));
  }
  return out;
}

std::string single_line(std::string_view text) {
  std::string out = printable_text(text);
  std::ranges::replace(out, '\n', ' ');
  return out;
}

std::string shell_word(std::string_view word) {
  constexpr std::string_view kSafe =
      "abcdefghijklmnopqrstuvwxyzABCDEFGHIJKLMNOPQRSTUVWXYZ0123456789_-+.,/:@%=";
  if (!word.empty() && word.find_first_not_of(kSafe) == std::string_view::npos) return std::string(word);
  std::string out = "'";
  for (const char c : word) out += c == '\'' ? std::string("'\\''") : std::string(1, c);
  return out + "'";
}

std::string markup_text(std::string_view text) { return checker::markup_escaped(printable_text(text)); }

std::string json_quoted(std::string_view text) {
  std::string out;
  checker::append_json(out, checker::Value::of(valid_utf8(text)));
  return out;
}

std::string seconds_text(std::int64_t ns) {
  return fmt::format("{}.{:03} s", ns / 1'000'000'000, ns / 1'000'000 % 1'000);
}

std::string digest_text(const Digest& digest) {
  return fmt::format("{:016x}{:016x}", digest.high, digest.low);
}

std::vector<std::string> split_words(const std::string& text) {
  std::istringstream in(text);
  return {std::istream_iterator<std::string>(in), {}};
}

std::string_view intern(std::string_view name) {
  static std::mutex mutex;
  static std::set<std::string, std::less<>> names;
  const std::scoped_lock lock(mutex);
  const auto found = names.find(name);
  return found != names.end() ? *found : *names.emplace(name).first;
}

}  // namespace pawl::sim
