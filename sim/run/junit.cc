#include "sim/run/junit.h"

#include <fmt/format.h>

#include <string_view>

#include "sim/base/strings.h"
#include "sim/oracle/campaign_counts.h"
#include "sim/oracle/property_counts.h"

namespace pawl::sim {
namespace {

std::string junit_case(const CampaignReport& report, const std::string& name, const std::string& body) {
  return fmt::format("    <testcase classname=\"{}\" name=\"{}\">{}</testcase>\n",
                     markup_text(report.invocation.scenario), markup_text(name), body);
}

std::string junit_element(std::string_view tag, std::string_view type, std::string_view message,
                          std::string_view text) {
  return fmt::format(R"(<{0} type="{1}" message="{2}">{3}</{0}>)", tag, markup_text(type),
                     markup_text(message), markup_text(text));
}

std::string junit_output(std::string_view text) {
  return text.empty() ? "" : fmt::format("<system-out>{}</system-out>", markup_text(text));
}

std::string junit_skipped(std::string_view message) {
  return fmt::format(R"(<skipped message="{}"/>)", markup_text(message));
}

std::string replay_line(const BadRun& run, const CampaignReport& report) {
  return "replay: " + replay_command(invocation_of(run, report.invocation), run.seed);
}

std::string junit_of(const BadRun& run, const CampaignReport& report) {
  const std::string command = replay_line(run, report);
  return junit_case(
      report, fmt::format("seed {}{}", run.seed, run.at_site.empty() ? "" : ' ' + run.at_site),
      run.violation ? junit_element("failure", run.violation->oracle, message_of(*run.violation), command)
      : !run.unknown.empty() ? junit_element("error", "unknown", run.unknown, command)
                             : junit_output(fmt::format("too little activity: {}; {}", run.thin, command)));
}

struct JunitSuite {
  std::string cases;
  std::uint64_t tests = 0;
  std::uint64_t failures = 0;
  std::uint64_t errors = 0;
};

void add_property_case(const PropertyTally& tally, const CampaignReport& report, JunitSuite& suite) {
  const std::string runs = property_runs_text(tally, report.sum.runs);
  const std::vector<const BadRun*> failures = failures_of_property(report, tally.name);
  std::string body = junit_output(runs);
  if (!failures.empty()) {
    const BadRun& first = *failures.front();
    const Violation& violation = first.violation.value();
    const std::string text = fmt::format("{}\n{}{}", runs, replay_line(first, report),
                                         first.evidence.empty() ? "" : "\nevidence: " + first.evidence);
    body = tally.is_known ? junit_skipped("known failure: " + message_of(violation)) + junit_output(text)
                          : junit_element("failure", violation.oracle, message_of(violation), text);
    suite.failures += tally.is_known ? 0 : 1;
  } else if (tally.is_missed) {
    body = junit_element("error", "unknown", "it was never reached", runs);
    ++suite.errors;
  } else if (tally.failed > 0 || tally.held == 0) {
    body = junit_skipped(runs);
  }
  suite.cases += junit_case(report, "property: " + tally.name, body);
  ++suite.tests;
}

std::string junit_of(const CampaignReport& report) {
  const CampaignSum& sum = report.sum;
  const std::string error = report.incomplete.empty() ? sum.doubt() : report.incomplete;
  std::string output = evidence_summary(sum.counts);
  for (const std::string& warning : warnings_of(report))
    output += (output.empty() ? "WARNING: " : "\nWARNING: ") + warning;
  const std::string error_element =
      error.empty() ? ""
                    : junit_element("error", report.incomplete.empty() ? "floors" : "incomplete", error, "");
  JunitSuite suite{
      junit_case(report,
                 fmt::format("all of {} runs, seeds {} to {}", sum.runs, sum.first_seed, sum.last_seed),
                 error_element + junit_output(output)),
      1, sum.violations, sum.unknown + (error.empty() ? 0 : 1)};
  for (const PropertyTally& tally : property_tallies(sum.counts)) add_property_case(tally, report, suite);
  const BadRun* last = nullptr;
  for (const BadRun& run : report.bad_runs) {
    if (run.is_known() || (last != nullptr && last->seed == run.seed && last->at_site == run.at_site))
      continue;
    last = &run;
    suite.cases += junit_of(run, report);
    ++suite.tests;
  }
  return fmt::format(
      "  <testsuite name=\"{}\" tests=\"{}\" failures=\"{}\" errors=\"{}\" time=\"{:.3f}\">\n{}  "
      "</testsuite>\n",
      markup_text(report.invocation.scenario), suite.tests, suite.failures, suite.errors,
      std::chrono::duration<double>(report.cost.wall).count(), suite.cases);
}

}  // namespace

std::string junit_text(const std::vector<CampaignReport>& reports) {
  std::string text = "<?xml version=\"1.0\" encoding=\"UTF-8\"?>\n<testsuites>\n";
  for (const CampaignReport& report : reports) text += junit_of(report);
  return text + "</testsuites>\n";
}

}  // namespace pawl::sim
