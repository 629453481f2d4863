#pragma once
// What the runs of real programs say about their properties.

#include <cstdint>
#include <optional>
#include <string>
#include <string_view>
#include <vector>

#include "sim/oracle/counts.h"

namespace pawl::sim {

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
  /// How often its command or query gave an answer. Other properties have no value.
  std::optional<std::uint64_t> answers{};
};
/// The user's properties come first.
std::vector<PropertyTally> property_tallies(const CountSum& counts);

/// Such as "FAILED", or "held". A property that is disabled has no violations.
std::string_view property_status(const PropertyTally& tally);
/// Such as "held in 17 runs, failed in 2, not reached in 1".
std::string property_runs_text(const PropertyTally& tally, std::uint64_t runs);
/// A line for each property. Empty if the user has named none.
std::string property_table(const CountSum& counts, std::uint64_t runs);

}  // namespace pawl::sim
