#include "sim/pawl/site/scenario.h"

#include "sim/cli/plain_program.h"
#include "sim/pawl/site/site.h"

namespace pawl::sim {

std::expected<ScenarioFile, std::string> read_site_scenario(const std::string& path) {
  return read_plain_scenario<Site>(path);
}

}  // namespace pawl::sim
