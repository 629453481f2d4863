#include "sim/cli/totals.h"

#include <fmt/format.h>

#include "sim/base/strings.h"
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

std::string result_line(const std::vector<CampaignReport>& reports) {
  const ExitCode code = exit_code(reports);
  std::uint64_t runs = 0;
  for (const CampaignReport& report : reports) runs += report.sum.runs;
  if (code == kWell) return fmt::format("PASS: {} run{}\n", runs, runs == 1 ? "" : "s");
  for (const CampaignReport& report : reports) {
    const std::string place = reports.size() > 1 ? report.invocation.scenario + ", " : "";
    for (const BadRun& run : report.bad_runs) {
      if (code == kViolation && run.violation && !run.is_known())
        return fmt::format("FAIL: {}seed {}, {}: {}\n", place, run.seed, run.violation->oracle,
                           single_line(run.evidence.empty() ? message_of(*run.violation)
                                                            : brief_message_of(*run.violation)));
      if (code == kUnknown && !run.unknown.empty())
        return fmt::format("UNKNOWN: {}seed {}: {}\n", place, run.seed, single_line(run.unknown));
    }
    if (const std::string reason = report.incomplete.empty() ? report.sum.doubt() : report.incomplete;
        code == kUnknown && !reason.empty())
      return fmt::format("UNKNOWN: {}{}\n", place, reason);
  }
  if (code == kViolation)
    return "FAIL: the list of failed runs has only known failures; run fewer seeds to see the others\n";
  return code == kUnknown ? "UNKNOWN: some runs could not be judged\n"
                          : fmt::format("UNKNOWN: interrupted after {} runs without a violation\n", runs);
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
