#pragma once
// Checked writes to standard output.

#include <fmt/format.h>

#include <cerrno>
#include <cstdio>
#include <cstring>
#include <string>

#include "real/base/failure.h"

namespace pawl::real::cli {

/// Returns `code`, or kExitDisk if the output fails. The result of a successful change then goes to stderr.
inline int write_out(const std::string& text, int code, bool is_change = false) {
  const std::size_t written = std::fwrite(text.data(), 1, text.size(), stdout);
  if (std::fflush(stdout) == 0 && written == text.size()) return code;
  const int why = errno;
  fmt::print(stderr, "pawl: cannot write the output: {}\n{}", std::strerror(why),
             is_change && code == 0 ? "the command succeeded; its output is\n" + text : "");
  return kExitDisk;
}

}  // namespace pawl::real::cli
