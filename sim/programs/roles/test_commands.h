#pragma once
// Runs the commands that the TestComposer gives to one host, beside the host's own command.

#include <array>

#include "sim/programs/host/host.h"
#include "sim/programs/run/run_parts.h"

namespace pawl::sim::external {

class TestCommands {
 public:
  TestCommands(RunParts& run, std::uint32_t index, Host& host) : run_(run), index_(index), host_(host) {}
  ~TestCommands() { forget_all(); }
  TestCommands(const TestCommands&) = delete;
  TestCommands& operator=(const TestCommands&) = delete;

  /// Starts and kills commands. They live only while the host's own command does, as in a container.
  void direct();
  void on_end(Host::Slot slot, const ProcessOutput& output);

 private:
  void forget_all();
  const TestCommand*& command_in(Host::Slot slot) { return commands_[slot - HostMachine::kFirstTestSlot]; }

  RunParts& run_;
  std::uint32_t index_;
  Host& host_;
  /// Null where none runs.
  std::array<const TestCommand*, HostMachine::kTestSlotCount> commands_{};
};

}  // namespace pawl::sim::external
