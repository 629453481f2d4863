#pragma once
// Text files as editors on any system save them.

#include <string>
#include <string_view>

namespace pawl::real {

/// Drops a leading UTF-8 byte order mark, and turns CRLF and CR line ends into LF.
inline std::string normalize_text_file(std::string_view bytes) {
  constexpr std::string_view kByteOrderMark = "\xef\xbb\xbf";
  while (bytes.starts_with(kByteOrderMark)) bytes.remove_prefix(kByteOrderMark.size());
  std::string text;
  text.reserve(bytes.size());
  char previous = 0;
  for (const char byte : bytes) {
    if (byte != '\n' || previous != '\r') text += byte == '\r' ? '\n' : byte;
    previous = byte;
  }
  return text;
}

}  // namespace pawl::real
