#pragma once
// What the runs of real programs say about their properties. The counts travel as floors that promise
// nothing, so shards add them up.

#include <cstdint>
#include <string>
#include <string_view>
#include <vector>

#include "sim/oracle/floors.h"

namespace pawl::sim {

/// Each counts runs.
enum class PropertyCount : std::uint8_t {
  Held,
  Failed,
  /// Only of a property that some run of the campaign must reach.
  Reached,
  /// The user has named it, in the scenario or in a program.
  Named,
  /// The scenario marks it as a known failure.
  Known,
  /// Its failure is the violation of the run.
  Violated,
  /// That violation has ended the run before other properties were decided.
  Hides,
};

Floor property_count(PropertyCount what, std::string_view name, std::uint64_t runs);
bool is_property_count(const Floor& floor);

/// The names with this prefix are oracles too, so that --oracles-off can disable one property.
inline constexpr std::string_view kPropertyOraclePrefix = "property:";
/// Such as `property:stock-adds-up`.
std::string property_oracle(std::string_view name);

struct PropertyTally {
  std::string name;
  std::uint64_t held = 0;
  std::uint64_t failed = 0;
  bool is_named = false;
  bool is_known = false;
  /// It must be reached, and no run has.
  bool is_missed = false;
  // Of a single run.
  bool is_violated = false;
  bool hides_others = false;
};
/// Of one run, or of the totals of a campaign. The user's properties come first.
std::vector<PropertyTally> property_tallies(const std::vector<Floor>& floors);
/// The property whose failure is the violation of this run. Its name is empty if there is none.
PropertyTally violated_property(const std::vector<Floor>& floors_of_run);

/// Such as "FAILED", or "held". A property that is disabled has no violations.
std::string_view property_status(const PropertyTally& tally);
/// Such as "held in 17 runs, failed in 2, not reached in 1".
std::string property_runs_text(const PropertyTally& tally, std::uint64_t runs);
/// A line for each property. Empty if the user has named none.
std::string property_table(const std::vector<Floor>& totals, std::uint64_t runs);

}  // namespace pawl::sim
