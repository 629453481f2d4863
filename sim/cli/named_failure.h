#pragma once
// The failure that the command line names, by the directory of its evidence or by `--expect`. Every verb that
// takes a scenario takes these too. A process performs one command, so it has at most one.

#include <cstdint>
#include <functional>
#include <optional>
#include <string>

#include "sim/cli/verb.h"
#include "sim/evidence/failure_record.h"

namespace pawl::sim {

struct NamedFailure {
  /// With `--expect` alone, it has only the seed and the expectation.
  FailureRecord record;
  /// Empty if there is none, or if the options ask for other runs of its scenario.
  std::string directory;
};

/// It is empty if the command names no failure.
const NamedFailure& named_failure();

/// Adds `--expect` to a verb that takes a scenario.
void accept_failures(Verb& verb);

/// What the parser knows of the command line. Options are named as in `--seed`.
struct GivenOptions {
  std::function<bool(const std::string& name)> is_given;
  /// Acts as if the option had been given with this value. Returns what is wrong with it.
  std::function<std::string(const std::string& name, const std::string& value)> give;
};

/// If the verb's scenario is the directory of a failure, this puts the recorded scenario in its place, and
/// gives the recorded options that the user has not. Returns what is wrong.
std::string open_named_failure(const Verb& verb, const GivenOptions& options);

}  // namespace pawl::sim
