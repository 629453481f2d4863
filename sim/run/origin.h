#pragma once
// What a run depends on beside its seed, so that a later command can tell what has changed since a failure.

#include <cstdint>
#include <functional>
#include <map>
#include <optional>
#include <string>
#include <string_view>

#include "sim/oracle/findings.h"

namespace pawl::sim {

/// The digest of each file or image by its name, or the value of a setting of the machine.
using RunInputs = std::map<std::string, std::string>;

struct RunOrigin {
  /// What has become of the failure that the command line names.
  enum class Failure : std::uint8_t {
    NotNamed,
    /// Its inputs and its run are the same as in its evidence.
    Unchanged,
    /// Its run, or one close to it, violates the same rule.
    Found,
    Lost,
  };

  /// Programs are large, so this reads them only once a run has failed. It may be empty.
  std::function<RunInputs()> inputs{};
  /// The directory of the run's evidence. Commands name it in place of the scenario and the flags.
  std::string evidence{};
  /// The run makes other choices than its scenario and its seed would.
  bool has_own_choices = false;
  Failure failure = Failure::NotNamed;
};

/// For RunOrigin::inputs: this program, the scenario's file, and what `more` returns. All are read only once.
std::function<RunInputs()> inputs_of_scenario(const std::string& path, std::function<RunInputs()> more = {});

/// The value of `--expect`, which is ORACLE/KIND/INPUTS.
struct ExpectedFailure {
  std::string oracle;
  /// The digests of Violation::about and of the RunInputs.
  std::string kind;
  std::string inputs;

  bool matches(const Violation& violation) const;
  std::string text() const;
};

/// Nothing for a run that does not repeat.
std::optional<ExpectedFailure> expectation_of(const Violation& violation, const RunOrigin& origin);
std::optional<ExpectedFailure> parse_expectation(std::string_view text);
std::string digest_of_inputs(const RunInputs& inputs);

}  // namespace pawl::sim
