#include "real/cli/output.h"

#include <unistd.h>

#include "real/cli/store_render.h"

namespace pawl::real::cli {

int write_out(const std::string& text, int code, bool is_change) {
  static const bool is_terminal = ::isatty(STDOUT_FILENO) != 0;
  const std::string escaped = is_terminal ? without_controls(text) : "";
  const std::string& bytes = is_terminal ? escaped : text;
  const std::size_t written = std::fwrite(bytes.data(), 1, bytes.size(), stdout);
  if (std::fflush(stdout) == 0 && written == bytes.size()) return code;
  const int why = errno;
  write_error(fmt::format("pawl: cannot write the output: {}\n{}", std::strerror(why),
                          is_change && code == 0 ? "the command succeeded; its output is\n" + text : ""));
  return kExitDisk;
}

void write_error(std::string_view text) { std::fputs(without_controls(text).c_str(), stderr); }

std::string without_controls(std::string_view text) {
  // JSON leaves U+007F to U+009F unescaped, and has no \xNN.
  std::string marked;
  for (std::size_t at = 0; at < text.size(); ++at) {
    const std::string_view pair = text.substr(at, 2);
    const bool is_c1 = pair >= "\xC2\x80" && pair <= "\xC2\x9F";
    if (is_c1) ++at;
    if (is_c1 || text[at] == '\x7f')
      marked += fmt::format("\\u{:04x}", static_cast<unsigned char>(text[at]));
    else
      marked += text[at];
  }
  return escape_for_terminal(marked);
}

}  // namespace pawl::real::cli
