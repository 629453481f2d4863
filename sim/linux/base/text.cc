#include "sim/linux/base/text.h"

#include <algorithm>
#include <fstream>
#include <sstream>

#include "sim/base/strings.h"

namespace pawl::sim::external {

std::string excerpt(std::string_view text, std::size_t size_max) {
  if (text.size() <= size_max) return single_line(text);
  // Do not cut a character in two.
  for (int i = 0; i < 3 && (static_cast<unsigned char>(text[size_max]) & 0xc0U) == 0x80U; ++i) --size_max;
  return single_line(text.substr(0, size_max)) + "...";
}

std::string read_whole_file(const std::string& path) {
  std::ostringstream content;
  content << std::ifstream(path, std::ios::binary).rdbuf();
  return std::move(content).str();
}

std::string without_numbers(std::string_view text) {
  constexpr std::string_view kWordLetters = "0123456789abcdefghijklmnopqrstuvwxyzABCDEFGHIJKLMNOPQRSTUVWXYZ";
  constexpr std::string_view kDigits = kWordLetters.substr(0, 10);
  constexpr std::string_view kHexDigits = kWordLetters.substr(0, 16);
  std::string pattern;
  while (!text.empty()) {
    const std::string_view word =
        text.substr(0, std::max<std::size_t>(1, text.find_first_not_of(kWordLetters)));
    text.remove_prefix(word.size());
    const std::size_t digit = word.find_first_of(kDigits);
    if (digit == std::string_view::npos) {
      pattern += word;
      continue;
    }
    if (word.find_first_not_of(kDigits, digit) == std::string_view::npos &&
        word.find_first_not_of(kHexDigits) != std::string_view::npos)
      pattern += word.substr(0, digit);
    pattern += '#';
  }
  return pattern;
}

std::vector<std::string> take_lines(std::string& buffer) {
  std::vector<std::string> lines;
  std::size_t begin = 0;
  for (std::size_t end = 0; (end = buffer.find('\n', begin)) != std::string::npos; begin = end + 1) {
    std::string_view line = std::string_view(buffer).substr(begin, end - begin);
    if (line.ends_with('\r')) line.remove_suffix(1);
    if (!line.empty()) lines.emplace_back(line);
  }
  buffer.erase(0, begin);
  return lines;
}

}  // namespace pawl::sim::external
