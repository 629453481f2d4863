#include "sim/cli/totals.h"

#include <fmt/format.h>

#include "sim/cli/interrupt.h"

namespace pawl::sim {

ExitCode exit_code(const std::vector<CampaignReport>& reports) {
  bool is_unknown = false;
  for (const CampaignReport& report : reports) {
    if (report.sum.violations != 0) return kViolation;
    is_unknown =
        is_unknown || report.sum.unknown != 0 || !report.sum.doubt().empty() || !report.incomplete.empty();
  }
  if (is_interrupted()) return interrupted_code();
  return is_unknown ? kUnknown : kWell;
}

std::string total_text(const std::vector<CampaignReport>& reports) {
  std::uint64_t runs = 0;
  std::uint64_t violations = 0;
  std::uint64_t unknown = 0;
  std::uint64_t below_floors = 0;
  for (const CampaignReport& report : reports) {
    runs += report.sum.runs;
    violations += report.sum.violations;
    unknown += report.sum.unknown;
    below_floors += report.sum.doubt().empty() ? 0 : 1;
  }
  return fmt::format(
      "{} scenarios: {} runs, {} violations, {} unknown, {} campaigns with too little activity\n",
      reports.size(), runs, violations, unknown, below_floors);
}

}  // namespace pawl::sim
