#pragma once
// Runs the `post_start` and `pre_stop` commands of a Compose service, one after the other.

#include <optional>
#include <string>
#include <vector>

#include "sim/programs/host/host.h"
#include "sim/programs/run/run_parts.h"

namespace pawl::sim::external {

class ServiceHooks {
 public:
  ServiceHooks(RunParts& run, std::uint32_t index, Host& host)
      : run_(run), state_(run.hosts[index]), host_(host) {}

  // Each of these starts the next command, and returns true once none is left. The service must be running.
  /// Compose runs these after its own start of a service, and nobody does after a crash.
  bool complete_start();
  bool prepare_stop();
  /// Returns false if the slot has no hook.
  bool on_end(Host::Slot slot, const ProcessOutput& output);

 private:
  bool run_all(const std::vector<std::string>& commands);

  RunParts& run_;
  HostState& state_;
  Host& host_;
  /// The list that is being worked through, for the start of the service with this number.
  const std::vector<std::string>* commands_ = nullptr;
  std::uint32_t start_count_ = 0;
  std::size_t ended_count_ = 0;
  std::optional<Host::Exec> running_;
  std::int64_t retry_at_ = 0;
};

}  // namespace pawl::sim::external
