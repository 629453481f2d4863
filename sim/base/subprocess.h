#pragma once
// Runs a tool of the real machine, such as gdb or skopeo.

#include <optional>
#include <string>
#include <vector>

namespace pawl::sim {

struct ToolOutput {
  bool has_succeeded = false;
  std::string output;
  std::string errors;
};

/// The first word is looked up in PATH. Waits for the tool's end. Nothing if it cannot be started.
std::optional<ToolOutput> run_tool(std::vector<std::string> words);

}  // namespace pawl::sim
