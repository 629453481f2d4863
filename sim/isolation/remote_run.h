#pragma once
// One run as a worker's job: the request, its execution, and the output. Internal.

#include <optional>
#include <string>
#include <string_view>
#include <vector>

#include "sim/isolation/worker.h"
#include "sim/run/run.h"

namespace pawl::sim::isolation {

std::string encode_request(const RunSettings& settings, const std::vector<std::string>& remedies = {});

/// Makes the requested run. Progress, trace and choices are written as they happen, to survive a crash.
void execute_request(const Runner& runner, std::string_view request, SharedLog& output, Heartbeat& heartbeat);

struct RunOutput {
  /// Absent if the worker died.
  std::optional<RunResult> result;
  /// How far the run got.
  std::uint64_t events = 0;
  RunProgress last;
  std::vector<Violation> passed_violations;
};

/// Delivers the output to the callbacks and pointers of `settings`.
RunOutput decode_output(std::string_view bytes, const RunSettings& settings);

}  // namespace pawl::sim::isolation
