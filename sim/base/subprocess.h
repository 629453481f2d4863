#pragma once
// Runs a tool of the real machine, such as gdb or skopeo.

#include <functional>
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
/// The tool is killed as soon as `should_stop` is true.
std::optional<ToolOutput> run_tool(std::vector<std::string> words,
                                   const std::function<bool()>& should_stop = {});

}  // namespace pawl::sim
