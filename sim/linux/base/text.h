#pragma once
// The text that programs print.

#include <string>
#include <string_view>
#include <vector>

namespace pawl::sim::external {

/// At most about so many bytes of a program's text, as one printable line.
std::string excerpt(std::string_view text, std::size_t size_max);

/// Replaces each word with a digit by `#`, as a counter, a hash or a random name. Of one like "log12", the
/// letters stay.
std::string without_numbers(std::string_view text);

/// Removes the complete lines from `buffer`, and returns those that are not empty.
std::vector<std::string> take_lines(std::string& buffer);

/// Whether the path is the directory, or lies below it. Only the texts count.
inline bool lies_in(std::string_view path, std::string_view directory) {
  return path.starts_with(directory) && (path.size() == directory.size() || path[directory.size()] == '/');
}

/// Empty if it cannot be read.
std::string read_whole_file(const std::string& path);

/// No line of a program is kept whole beyond this size.
inline constexpr std::size_t kLineSizeMax = 16U << 20U;

}  // namespace pawl::sim::external
