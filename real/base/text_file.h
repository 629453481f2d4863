#pragma once
// Text files as editors on any system save them.

#include <string>
#include <string_view>

namespace pawl::real {

/// One line without its line feed, less the carriage return of a CRLF and a UTF-8 byte order mark. Any line
/// can have the mark, because files get concatenated.
inline std::string_view trim_text_line(std::string_view line) {
  constexpr std::string_view kByteOrderMark = "\xef\xbb\xbf";
  if (line.starts_with(kByteOrderMark)) line.remove_prefix(kByteOrderMark.size());
  if (line.ends_with('\r')) line.remove_suffix(1);
  return line;
}

/// Whether the bytes begin with a byte order mark of UTF-16 or UTF-32, as the output of Windows PowerShell
/// does.
inline bool is_wide_text(std::string_view bytes) {
  return bytes.starts_with("\xff\xfe") || bytes.starts_with("\xfe\xff") ||
         bytes.starts_with(std::string_view("\0\0\xfe\xff", 4));
}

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
