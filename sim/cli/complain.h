#pragma once
// What goes wrong with what the program was told, on standard error.

#include <string>
#include <string_view>
#include <vector>

#include "sim/base/exit_code.h"

namespace pawl::sim {

/// One line, behind the program's name.
void complain(std::string_view what);
/// Complains, and returns the code with which the command is to end.
ExitCode fail_with(ExitCode code, std::string_view what);

/// As complain(), for something that lets the command go on. Only for the main thread.
void warn(std::string what);
/// All that warn() has printed, for the result files.
const std::vector<std::string>& warnings_so_far();

}  // namespace pawl::sim
