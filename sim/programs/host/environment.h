#pragma once
// The variables of a program.

#include <array>
#include <string>
#include <string_view>
#include <vector>

namespace pawl::sim::external {

/// What runtimes need in order to repeat their runs.
inline constexpr std::array kRuntimeVariables{
    // With more, Go's sweeper may spin without a system call until a thread that is not running has finished.
    "GOMAXPROCS=1",
    // The JVM would share a file in /tmp between runs, and .NET would listen on a socket.
    "JAVA_TOOL_OPTIONS=-XX:-UsePerfData", "DOTNET_EnableDiagnostics=0",
    // LeakSanitizer stops threads with ptrace, which fails in a traced process and changes its exit status.
    "LSAN_OPTIONS=detect_leaks=0"};

/// `setting` is NAME=VALUE, and replaces any other of its name.
inline void set_variable(std::vector<std::string>& environment, const std::string& setting) {
  const std::string_view name(setting.data(), setting.find('=') + 1);
  std::erase_if(environment,
                [&](const std::string& each) { return !name.empty() && each.starts_with(name); });
  environment.push_back(setting);
}

}  // namespace pawl::sim::external
