#pragma once
// The verdict of a run, as a pure function of its record. An obligation is held only on evidence, so whatever
// the record does not show is not judged.

#include <cstdint>
#include <map>
#include <optional>
#include <string>
#include <vector>

#include "sim/oracle/counts.h"
#include "sim/programs/verdict/events.h"

namespace pawl::sim::external {

struct Judgement {
  enum class Status : std::uint8_t { NotJudged, Held, Broken };
  Status status = Status::NotJudged;
  /// Why it is not judged.
  std::string reason{};
  /// The run should have judged it, so the run is unknown unless it has a violation.
  bool is_missing = false;
};

struct Verdict {
  std::map<Obligation, Judgement> judgements{};
  /// At most one of these two is set. A run with neither has passed.
  std::optional<Violation> violation{};
  std::string unknown{};
  /// The programs cannot be simulated, for the reason in `unknown`.
  bool is_unsupported = false;
  /// The run's counts of properties and faults.
  std::vector<Count> counts{};
};

Verdict verdict_of(const RunEvents& run);

/// How a command that is not a server has ended.
struct CommandEnd {
  int exit_code = 0;
  /// The run has sent it SIGTERM.
  bool was_terminated = false;
  /// A fault, or the end of its time, explains a failure.
  bool was_disturbed = false;
};
enum class ExitStatus : std::uint8_t { Succeeded, Failed, Excused };
ExitStatus status_of(const CommandEnd& end);

}  // namespace pawl::sim::external
