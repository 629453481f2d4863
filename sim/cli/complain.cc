#include "sim/cli/complain.h"

#include <errno.h>
#include <fmt/format.h>

#include <cstdio>
#include <utility>

namespace pawl::sim {
namespace {

std::vector<std::string> g_warnings;

}  // namespace

void complain(std::string_view what) { fmt::print(stderr, "{}: {}\n", program_invocation_short_name, what); }

ExitCode fail_with(ExitCode code, std::string_view what) {
  complain(what);
  return code;
}

void warn(std::string what) {
  complain("warning: " + what);
  g_warnings.push_back(std::move(what));
}

const std::vector<std::string>& warnings_so_far() { return g_warnings; }

}  // namespace pawl::sim
