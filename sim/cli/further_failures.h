#pragma once
// A run ends at its first violation. So that one broken property hides no other, its seed runs again with
// that property disabled.

#include <cstdint>
#include <map>
#include <mutex>
#include <string>
#include <vector>

#include "sim/run/run.h"

namespace pawl::sim {

/// One of the runs of a seed.
struct SeedAttempt {
  RunResult result;
  std::string oracles_off;
};

/// What the campaign counts for the seed: its first violation that is no known failure, or else its last
/// run. It has the properties of the last run.
RunResult result_of_seed(const std::vector<SeedAttempt>& attempts);

class FurtherFailures {
 public:
  /// Its runners return result_of_seed().
  RunnerSource search(RunnerSource source);
  /// The runs behind one of those results.
  std::vector<SeedAttempt> take(RunResult result, const std::string& oracles_off);

 private:
  std::mutex mutex_;
  /// Only of seeds whose first run has a violation.
  std::map<std::uint64_t, std::vector<SeedAttempt>> attempts_;
};

}  // namespace pawl::sim
