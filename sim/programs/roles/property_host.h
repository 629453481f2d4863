#pragma once
// The host that evaluates the stated properties, with the program that runs their commands and queries.

#include <cstdint>
#include <optional>
#include <string>

#include "sim/programs/properties/property_schedule.h"
#include "sim/programs/run/phases.h"

namespace pawl::sim::external {

/// Members throw CannotSimulate.
class PropertyHost {
 public:
  PropertyHost(ClusterRun& run, HostProgress& progress, Host& host)
      : run_(run), progress_(progress), host_(host) {}

  /// In each step, before the programs run.
  void direct();
  /// The runner has printed this line.
  void on_answer(const std::string& line);
  [[noreturn]] void on_runner_end(const ProcessOutput& output) const;

 private:
  void end_evaluation(const Evaluation& evaluation);

  ClusterRun& run_;
  HostProgress& progress_;
  Host& host_;
  /// From the start of the drivers.
  std::optional<PropertySchedule> schedule_;
  /// How many of ClusterRun::told_calls the runner has had since its start.
  std::size_t sent_calls_ = 0;
};

}  // namespace pawl::sim::external
