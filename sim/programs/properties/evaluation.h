#pragma once
// The lines that go to and from property_runner.py, and what an answer says about a property.

#include <cstdint>
#include <span>
#include <string>

#include "sim/programs/properties/property.h"
#include "sim/programs/properties/told_calls.h"

namespace pawl::sim::external {

struct Evaluation {
  enum class Result : std::uint8_t {
    Holds,
    /// The query has returned rows, or the command has printed evidence and nothing else.
    DoesNotHold,
    /// The command has exited with status 1 in the manner of `test` or of an assertion. A server that is down
    /// has the same effect.
    SaysNo,
    /// The command or the query has failed in another way.
    Failed,
    TimedOut,
    /// Its result depends on a body or on calls that the simulator could not read.
    Hidden,
  };
  Result result = Result::TimedOut;
  /// The rows, the output or the error.
  std::string evidence{};

  bool is_answer() const { return result < Result::Failed; }
};

/// With its line feed. `new_calls` are those that the runner has not had yet.
std::string evaluation_request(const StatedProperty& property, std::span<const ToldCall> new_calls,
                               bool has_hidden_calls);
/// Throws CannotSimulate if the line is no answer, if the command cannot be run at all, or if the query has
/// the wrong form.
Evaluation read_evaluation(const StatedProperty& property, const std::string& line);

}  // namespace pawl::sim::external
