#include "real/cli/export_omissions.h"

#include <fmt/format.h>
#include <fmt/ranges.h>

#include <vector>

#include "core/base/plural.h"

namespace pawl::real::cli {
namespace {

/// Those of the Redis databases hold users' keys; pawl's other spaces do not.
bool holds_user_keys(const std::string& space) {
  return !space.starts_with("pawl.") || space.starts_with("pawl.redis.");
}

}  // namespace

std::string omissions_text(const ExportOmissions& omissions, const std::string& exported_space) {
  constexpr std::size_t kNamedMax = 10;
  std::vector<std::string> spaces;
  for (const std::string& space : omissions.spaces)
    if (space != exported_space && holds_user_keys(space)) spaces.push_back(space);
  const std::size_t count = spaces.size();
  if (count > kNamedMax) {
    spaces.resize(kNamedMax);
    spaces.emplace_back("...");
  }
  std::vector<std::string> parts;
  if (!exported_space.empty()) parts.emplace_back("the default space and all sequences");
  if (count > 0)
    parts.push_back(fmt::format("{} ({}), which --space selects", quantity(count, "other space"),
                                fmt::join(spaces, ", ")));
  if (omissions.streams > 0) parts.push_back(quantity(omissions.streams, "stream"));
  if (!omissions.is_complete) parts.emplace_back("any spaces and streams that could not be listed");
  parts.emplace_back("any locks, ephemeral keys, counters of sequential keys, users and roles");
  return fmt::format("pawl: not exported: {}\n", fmt::join(parts, "; "));
}

}  // namespace pawl::real::cli
