#include "sim/run/report.h"

#include <fmt/format.h>
#include <unistd.h>

#include <algorithm>
#include <cstdio>

#include "sim/base/strings.h"
#include "sim/oracle/builtin.h"
#include "sim/oracle/campaign_counts.h"
#include "sim/oracle/property_counts.h"
#include "sim/run/coverage_report.h"
#include "sim/run/site_faults.h"

namespace pawl::sim {
namespace {

constexpr std::chrono::milliseconds kRedrawEvery{100};

std::string with_commas(std::uint64_t number) {
  std::string text = fmt::format("{}", number);
  for (std::size_t end = text.size(); end > 3; end -= 3) text.insert(end - 3, 1, ',');
  return text;
}

std::string command_with(std::string_view verb, const Invocation& invocation, std::string_view options) {
  const std::string scenario = invocation.arguments.empty() ? " " + shell_word(invocation.scenario) : "";
  return fmt::format("{} {}{} {}{}{}", shell_word(invocation.program), verb, scenario, options,
                     invocation.arguments.empty() ? "" : " ", invocation.arguments);
}

std::string command_for(std::string_view verb, const Invocation& invocation, std::uint64_t seed) {
  if (!invocation.origin.evidence.empty())
    return fmt::format("{} {} {}", shell_word(invocation.program), verb,
                       shell_word(invocation.origin.evidence));
  std::string options = fmt::format("--seed {}", seed);
  if (!invocation.choices.empty()) options += " --choices " + shell_word(invocation.choices);
  if (!invocation.oracles_off.empty()) options += " --oracles-off " + shell_word(invocation.oracles_off);
  if (!invocation.at_site.empty()) options += " --at-site " + shell_word(invocation.at_site);
  if (!invocation.expected.empty()) options += " --expect " + shell_word(invocation.expected);
  return command_with(verb, invocation, options);
}

std::string explanation_lines(const Invocation& invocation, std::uint64_t seed, const Violation& violation) {
  std::string lines = violation.rule.empty() ? "" : fmt::format("  rule: {}\n", violation.rule);
  if (!violation.last_fault.empty()) lines += fmt::format("  fault: {}\n", single_line(violation.last_fault));
  // A list of choices is what the minimiser leaves, and it cannot shrink a run that does not repeat.
  if (violation.is_known || !invocation.choices.empty() ||
      invocation.origin.evidence.ends_with(kMinimalSuffix) || violation.oracle == kDeterminismRule.name)
    return lines;
  return lines + fmt::format("  next: shrink it with `{}`\n", command_for("minimize", invocation, seed));
}

}  // namespace

std::string replay_command(const Invocation& invocation, std::uint64_t seed) {
  return command_for("replay", invocation, seed);
}

RunSettings settings_for(const Invocation& invocation, std::uint64_t seed, const ChoiceList* choices) {
  RunSettings settings;
  settings.seed = seed;
  settings.oracles_off = invocation.oracles_off;
  settings.choices = choices;
  return settings;
}

std::string campaign_command(const Invocation& invocation) {
  return command_with("run", invocation, invocation.at_site.empty() ? "--runs 100" : "--each-site");
}

Invocation expecting(Invocation invocation, const std::optional<Violation>& violation) {
  if (const auto expected = violation ? expectation_of(*violation, invocation.origin) : std::nullopt)
    invocation.expected = expected->text();
  return invocation;
}

std::string brief_message_of(Violation violation) {
  constexpr std::size_t kOutputSizeMax = 500;
  if (violation.output.size() > kOutputSizeMax) violation.output = "; its last output is in the evidence";
  if (!violation.gaps.empty()) violation.gaps = "; the evidence lists what the simulator did not provide";
  return message_of(violation);
}

bool is_good(const RunResult& result) {
  return !result.violation && result.unknown.empty() && below(result.floors).empty();
}

std::string verdict_text(const Invocation& asked, const RunResult& result, bool is_brief) {
  if (is_good(result)) return {};
  const Invocation invocation = expecting(asked, result.violation);
  const std::string command = fmt::format("  replay: {}\n", replay_command(invocation, result.seed));
  if (!result.violation && !result.unknown.empty())
    return fmt::format("UNKNOWN   seed {}: {}\n{}", result.seed, result.unknown, command);
  if (!result.violation)
    return fmt::format("LOW       seed {}: too little activity: {}\n{}", result.seed, below(result.floors),
                       command);
  const Violation& violation = *result.violation;
  return fmt::format("{} seed {}: {} at step {} ({}): {}\n{}{}",
                     violation.is_known ? "KNOWN    " : "VIOLATION", result.seed, violation.oracle,
                     violation.step, seconds_text(violation.at.ns),
                     printable_text(is_brief ? brief_message_of(violation) : message_of(violation)), command,
                     explanation_lines(invocation, result.seed, violation));
}

std::string summary_text(const std::string& scenario_path, const CampaignSum& sum, Cost cost) {
  if (sum.runs == 0) return fmt::format("{}: 0 runs, 0 violations, 0 unknown: too short\n", scenario_path);
  const double wall = static_cast<double>(cost.wall.count()) / 1e9;
  const double processor = std::max(static_cast<double>(cost.processor.count()) / 1e9, 1e-3);
  const std::string seeds = sum.first_seed == sum.last_seed
                                ? fmt::format("seed {}", sum.first_seed)
                                : fmt::format("seeds {} to {}", sum.first_seed, sum.last_seed);
  const std::string floors = sum.doubt();
  const std::string evidence = sum.violations == 0 ? evidence_summary(sum.counts) : "";
  std::string warnings;
  for (const std::string& warning : campaign_warnings(sum.counts))
    warnings += fmt::format("WARNING   {}: {}\n", scenario_path, warning);
  const std::string sites = site_summary(sum.counts);
  // A driver with a command of its own makes requests that this figure does not count.
  const std::string acknowledged =
      sum.acknowledged == 0 ? "" : with_commas(sum.acknowledged) + " requests acknowledged, ";
  return fmt::format(
             "{}: {} runs, {} violations, {} unknown, {} low-activity, {}, {} s simulated in {:.1f} s "
             "({:.1f} s of processor), {}{} events, {} events per second, "
             "{} times real time\n",
             scenario_path, with_commas(sum.runs), with_commas(sum.violations), with_commas(sum.unknown),
             with_commas(sum.floors.thin_runs()), seeds,
             with_commas(static_cast<std::uint64_t>(sum.simulated_ms / 1000)), wall, processor, acknowledged,
             with_commas(sum.events),
             with_commas(static_cast<std::uint64_t>(static_cast<double>(sum.events) / processor)),
             with_commas(
                 static_cast<std::uint64_t>(static_cast<double>(sum.simulated_ms) / 1000.0 / processor))) +
         performance_text(sum.performance) +
         (sites.empty() ? "" : fmt::format("{}: {}\n", scenario_path, sites)) +
         (evidence.empty() ? "" : fmt::format("{}: {}\n", scenario_path, evidence)) +
         property_table(sum.counts, sum.runs) + coverage_summary(scenario_path, sum.counts) + warnings +
         (floors.empty() ? "" : fmt::format("UNKNOWN   {}: {}\n", scenario_path, floors));
}

std::string figures_text(const RunResult& result) {
  constexpr std::size_t kWidth = 110;
  std::string text;
  std::size_t width = 0;
  for (const Figure& figure : result.figures) {
    const std::string one = fmt::format("{} {}", figure.name, figure.value);
    const bool fits = width + one.size() + 2 <= kWidth;
    if (!text.empty()) text += fits ? ", " : ",\n";
    width = (fits ? width + 2 : 0) + one.size();
    text += one;
  }
  text += '\n';
  if (!result.violation) text += fmt::format("served again after {} ms, ", result.recovery.ns / 1'000'000);
  return text +
         fmt::format("events {}, simulated {} ms, hash {}\n", result.events, result.simulated.ns / 1'000'000,
                     digest_text(result.hash)) +
         performance_text(result.performance);
}

ProgressBar::ProgressBar(Extent extent)
    : extent_(extent),
      is_shown_(isatty(STDERR_FILENO) == 1),
      began_(std::chrono::steady_clock::now()),
      drawn_(began_ - kRedrawEvery) {}

ProgressBar::~ProgressBar() { clear(); }

double ProgressBar::share(std::uint64_t done, std::chrono::steady_clock::time_point now) const {
  double share = extent_.count == 0 ? 0 : static_cast<double>(done) / static_cast<double>(extent_.count);
  if (extent_.time) share = std::max(share, (now - began_) / std::chrono::duration<double>(*extent_.time));
  return std::clamp(share, 0.0, 1.0);
}

void ProgressBar::show(std::uint64_t done, const std::string& words) {
  const auto now = std::chrono::steady_clock::now();
  if (!is_shown_ || (now - drawn_ < kRedrawEvery && done != extent_.count)) return;
  drawn_ = now;
  constexpr std::size_t kWidth = 40;
  const auto filled = static_cast<std::size_t>(share(done, now) * kWidth);
  const std::string bar = std::string(filled, '#') + std::string(kWidth - filled, '.');
  fmt::print(stderr, "\r[{}] {}\033[K", bar, words);
  std::fflush(stderr);
}

void ProgressBar::clear() {
  if (!is_shown_) return;
  fmt::print(stderr, "\r\033[K");
  std::fflush(stderr);
}

std::string progress_words(const CampaignSum& sum) {
  return fmt::format("{} runs  violations {}  unknown {}  low-activity {}", sum.runs, sum.violations,
                     sum.unknown, sum.floors.thin_runs());
}

}  // namespace pawl::sim
