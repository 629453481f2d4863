#pragma once
// So that one broken property hides no other, a run of a campaign goes on with that property disabled. Each
// of its violations is then reported as the run that ends at it.

#include <cstdint>
#include <string>
#include <vector>

#include "sim/run/run.h"

namespace pawl::sim {

/// A program could make up a new name for each failure.
inline constexpr std::uint32_t kPassedViolationsMax = 31;

struct SeedFailure {
  /// It has only one violation.
  RunResult result;
  /// These make it the first violation of its seed.
  std::string oracles_off;
};

/// `oracles_off` are those of the run.
std::vector<SeedFailure> failures_of(const RunResult& result, const std::string& oracles_off);

/// What the campaign counts for the seed: its first violation that is no known failure, or else none.
RunResult result_of_seed(RunResult result);

/// Lets the evidence of all failures of a seed come from one run.
class SharedRun {
 public:
  /// The first run of the returned runner is made with `runner`, and kept.
  Runner keeping(const Runner& runner);
  /// The first run of the returned runner is the kept one, up to its violation with this index.
  Runner up_to(std::size_t violation, const Runner& runner) const;

 private:
  struct Step {
    RunProgress progress;
    /// How many lines of the trace came before it.
    std::size_t line_count = 0;
  };

  RunResult result_;
  std::vector<std::string> lines_;
  std::vector<Step> steps_;
  Recording choices_;
  Story story_;
};

}  // namespace pawl::sim
