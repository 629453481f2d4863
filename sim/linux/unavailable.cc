// Stands in for the supervisor on other architectures.

#include "sim/linux/debugger.h"
#include "sim/linux/process.h"

namespace pawl::sim::external {

std::unique_ptr<Process> start_process(const ProcessSetup&, ProcessHost&, ProcessDisk&) {
  throw CannotSimulate("external nodes can be simulated only on Linux x86-64");
}

std::unique_ptr<HostHolds> make_host_holds(HoldSettings) {
  throw CannotSimulate("external nodes can be simulated only on Linux x86-64");
}

std::unique_ptr<Coverage> make_coverage() { return nullptr; }

std::unique_ptr<Debugger> make_debugger(DebuggerHost&, std::string) {
  throw CannotSimulate("external nodes can be simulated only on Linux x86-64");
}

bool can_fix_addresses() { return true; }

}  // namespace pawl::sim::external
