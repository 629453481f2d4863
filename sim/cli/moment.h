#pragma once
// A moment of a run, as the user names it: a time, a step, or the violation.

#include <cstdint>
#include <expected>
#include <optional>
#include <string>

#include "sim/cli/verb.h"
#include "sim/run/run.h"

namespace pawl::sim {

/// The option --at. `purpose` begins its help text.
Option moment_option(std::string& moment, const std::string& purpose);

/// Finds the step after which a run is at the moment.
class MomentFinder {
 public:
  /// The text must have passed the check of moment_option(). If it is empty, it names the violation.
  explicit MomentFinder(const std::string& moment);

  /// This must get all progress of the run. It forgets a run that starts again.
  void note(const RunProgress& progress);
  bool is_violation() const { return !step_ && !time_; }
  /// The error says why the run has no such moment.
  std::expected<std::uint64_t, std::string> step_in(const RunResult& result) const;

 private:
  std::optional<std::uint64_t> step_;
  std::optional<SimTime> time_;
  std::uint64_t steps_in_time_ = 0;
};

/// Makes the run, without its trace, for MomentFinder::step_in().
std::expected<std::uint64_t, std::string> find_moment(const std::string& moment, const Runner& runner,
                                                      RunSettings settings);

/// Ends the run after this step, without a verdict. Its next event stays in the queue, and its time stays.
void stop_after_step(RunSettings& settings, std::uint64_t step);
/// Whether stop_after_step() has been applied. The runs that only gather evidence stop in another way.
bool stops_at_moment(const RunSettings& settings);

/// Such as "step 12 (0.345 s)".
std::string moment_text(std::uint64_t step, SimTime at);

}  // namespace pawl::sim
