#pragma once
// Runs a command of the user on a host, from a moment of the run on.

#include <memory>
#include <string>
#include <vector>

#include "sim/programs/inspection/inspector.h"

namespace pawl::sim::external {

/// Without any words, the command is a shell.
std::unique_ptr<Inspector> make_command_inspector(const Inspector::Request& request,
                                                  std::vector<std::string> words);

}  // namespace pawl::sim::external
