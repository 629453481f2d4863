#pragma once
// Starts gdb in the main process at a moment of the run, and connects it to a host in the worker.

#include <filesystem>
#include <memory>
#include <string>
#include <vector>

#include "sim/programs/inspection/inspector.h"

namespace pawl::sim::external {

struct GdbRequest {
  /// As for make_debugger().
  std::string process;
  /// gdb gets these after those that connect it.
  std::vector<std::string> arguments;
  /// The directory of the socket goes below this.
  std::filesystem::path scratch;
};

/// Throws CannotSimulate.
std::unique_ptr<Inspector> make_gdb_inspector(const Inspector::Request& request, GdbRequest gdb);

}  // namespace pawl::sim::external
