#pragma once
// The names that Maelstrom's --consistency-models takes, and the checker's level for each.

#include <expected>
#include <string>
#include <vector>

namespace pawl::sim::external {

struct LevelToCheck {
  /// As for pawl-check --level.
  std::string name;
  /// A model that asks for more than this level, and that the checker does not have. Empty if there is none.
  std::string unchecked_model{};
};

/// The level that implies those of all other models.
std::expected<LevelToCheck, std::string> strongest_level(const std::vector<std::string>& models);

}  // namespace pawl::sim::external
