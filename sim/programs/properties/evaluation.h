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
    DoesNotHold,
    /// The command or the query has failed, as it may while a server is down.
    NoAnswer,
  };
  Result result = Result::NoAnswer;
  /// The rows, the output or the error.
  std::string evidence{};
};

/// With its line feed. `new_calls` are those that the runner has not had yet.
std::string evaluation_request(const StatedProperty& property, std::span<const ToldCall> new_calls);
/// Throws CannotSimulate if the line is no answer, or if the command cannot be run at all.
Evaluation read_evaluation(const StatedProperty& property, const std::string& line);

}  // namespace pawl::sim::external
