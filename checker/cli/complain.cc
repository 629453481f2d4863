#include "checker/cli/complain.h"

#include <fmt/format.h>

#include "checker/history/controls.h"

namespace pawl::checker {

void complain(std::string_view line) { fmt::print(stderr, "{}\n", escape_controls(line)); }

}  // namespace pawl::checker
