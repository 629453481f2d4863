#pragma once
// Runs the commands that the TestComposer gives to one host, beside the host's own command.

#include <vector>

#include "sim/programs/host/host.h"
#include "sim/programs/run/run_parts.h"

namespace pawl::sim::external {

class TestCommands {
 public:
  TestCommands(RunParts& run, std::uint32_t index, Host& host) : run_(run), index_(index), host_(host) {}
  ~TestCommands();
  TestCommands(const TestCommands&) = delete;
  TestCommands& operator=(const TestCommands&) = delete;

  /// Starts and kills commands.
  void direct();
  void on_end(Host::Slot slot, const ProcessOutput& output);

 private:
  struct Started {
    const TestCommand* command = nullptr;
    Host::Exec exec;
  };

  RunParts& run_;
  std::uint32_t index_;
  Host& host_;
  std::vector<Started> started_;
};

}  // namespace pawl::sim::external
