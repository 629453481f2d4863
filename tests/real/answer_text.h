#pragma once
// Answers of the Redis protocol as one line that people can read, for tests and the fuzzer.

#include <charconv>
#include <optional>
#include <string>
#include <string_view>
#include <vector>

namespace pawl::real {

/// All answers with a blank between them: arrays in [], maps in {}, pushes in <>, bulk strings as they are,
/// nil as nil, and others with their first byte. Nothing if the bytes are not whole answers.
inline std::optional<std::string> answer_text(std::string_view bytes) {
  struct Open {
    std::int64_t missing;
    char close;
  };
  std::vector<Open> open;
  std::string text;
  while (!bytes.empty()) {
    const std::size_t end = bytes.find("\r\n");
    if (end == std::string_view::npos || end == 0) return std::nullopt;
    const std::string_view line = bytes.substr(0, end);
    bytes.remove_prefix(end + 2);
    std::int64_t count = 0;
    std::from_chars(line.data() + 1, line.data() + end, count);
    if (!open.empty()) --open.back().missing;
    const std::size_t kind = std::string_view("*%>$").find(line[0]);
    if (line == "_" || (kind != std::string_view::npos && count == -1)) {
      text += "nil";
    } else if (kind < 3) {
      text += "[{<"[kind];
      open.push_back({line[0] == '%' ? 2 * count : count, "]}>"[kind]});
      if (count > 0) continue;
    } else if (kind == 3) {
      const auto size = static_cast<std::size_t>(count);
      if (size > bytes.size() || bytes.substr(size, 2) != "\r\n") return std::nullopt;
      text += bytes.substr(0, size);
      bytes.remove_prefix(size + 2);
    } else if (std::string_view("+-:").contains(line[0])) {
      text += line;
    } else {
      return std::nullopt;
    }
    for (; !open.empty() && open.back().missing == 0; open.pop_back()) text += open.back().close;
    if (!bytes.empty()) text += ' ';
  }
  return open.empty() ? std::optional(text) : std::nullopt;
}

}  // namespace pawl::real
