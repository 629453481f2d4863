#include "checker/history/controls.h"

#include <fmt/format.h>

#include <iterator>

#include "checker/history/byte_source.h"

namespace pawl::checker {
namespace {

void append_escape(std::string& out, char byte) {
  fmt::format_to(std::back_inserter(out), "\\u{:04x}", static_cast<unsigned char>(byte));
}

void append_without_controls(std::string& out, std::string_view utf8, bool keeps_lines) {
  for (std::size_t i = 0; i < utf8.size(); ++i) {
    const auto byte = static_cast<unsigned char>(utf8[i]);
    // U+0080 to U+009F are controls too.
    if (byte == 0xc2 && static_cast<unsigned char>(utf8[i + 1]) < 0xa0)
      append_escape(out, utf8[++i]);
    else if (byte == 0x7f || (byte < ' ' && !(keeps_lines && byte == '\n')))
      append_escape(out, utf8[i]);
    else
      out += utf8[i];
  }
}

std::string without_controls(std::string_view text, bool keeps_lines) {
  std::string out;
  out.reserve(text.size());
  for (;;) {
    const std::size_t valid = utf8_prefix_size(text);
    append_without_controls(out, text.substr(0, valid), keeps_lines);
    if (valid == text.size()) return out;
    append_escape(out, text[valid]);
    text.remove_prefix(valid + 1);
  }
}

}  // namespace

std::string escape_controls(std::string_view text) { return without_controls(text, false); }

std::string escape_controls_in_lines(std::string_view text) { return without_controls(text, true); }

}  // namespace pawl::checker
