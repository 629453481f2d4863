#include "sim/oracle/campaign_counts.h"

#include <fmt/format.h>

#include <algorithm>
#include <array>

#include "sim/base/strings.h"

namespace pawl::sim {
namespace {

/// A kind of call needs so many answers in a hundred calls.
constexpr std::uint64_t kAnsweredPercentMin = 5;

/// The names identify these counts, also in the result files of shards.
std::string_view prefix_of(Counted what) {
  constexpr std::array kPrefixes{
      "answered calls: ", "unanswered calls: ",   "ended commands: ", "faults that struck: ",
      "restarts: ",       "unfinished drivers: ", "failovers: ",      "shown leaders: ",
      "aimless faults: ", "runs of the kind: "};
  return kPrefixes[static_cast<std::size_t>(what)];
}

/// Such as "3 calls (2 read, 1 write)".
std::string counts_text(std::string_view noun, const std::vector<NamedCount>& counts) {
  std::uint64_t total = 0;
  std::string parts;
  for (const auto& [name, count] : counts) {
    total += count;
    parts += fmt::format("{}{} {}", parts.empty() ? "" : ", ", count, name);
  }
  return fmt::format("{} {}{}{}", total, noun, total == 1 ? "" : "s",
                     parts.empty() ? "" : " (" + parts + ')');
}

std::string failover_text(const std::vector<Floor>& totals) {
  if (!is_counted(Counted::Failovers, totals)) return {};
  std::uint64_t total = 0;
  for (const NamedCount& each : counts_of(Counted::Failovers, totals)) total += each.count;
  return fmt::format("; {} failover{}", total, total == 1 ? "" : "s");
}

/// Leaves out the kinds that have struck in other runs.
std::string aimless_text(const std::vector<Floor>& totals) {
  const std::vector<NamedCount> struck = counts_of(Counted::Faults, totals);
  std::string text;
  for (const auto& [name, count] : counts_of(Counted::AimlessFaults, totals)) {
    const std::size_t colon = name.find(": ");
    if (colon != std::string_view::npos &&
        std::ranges::count(struck, name.substr(0, colon), &NamedCount::name) == 0)
      text += fmt::format("; {}", name.substr(colon + 2));
  }
  return text;
}

}  // namespace

Floor campaign_count(Counted what, std::string_view name, std::uint64_t count) {
  return {intern(fmt::format("{}{}", prefix_of(what), single_line(name))), count, 0};
}

bool is_counted(Counted what, const std::vector<Floor>& totals) {
  return std::ranges::any_of(totals,
                             [&](const Floor& floor) { return floor.what.starts_with(prefix_of(what)); });
}

std::vector<NamedCount> counts_of(Counted what, const std::vector<Floor>& totals) {
  std::vector<NamedCount> counts;
  for (const Floor& floor : totals)
    if (floor.is > 0 && floor.what.starts_with(prefix_of(what)))
      counts.push_back({floor.what.substr(prefix_of(what).size()), floor.is});
  return counts;
}

std::vector<std::string_view> names_at_zero(Counted what, const std::vector<Floor>& totals) {
  std::vector<std::string_view> names;
  for (const Floor& floor : totals)
    if (floor.is == 0 && floor.what.starts_with(prefix_of(what)))
      names.push_back(floor.what.substr(prefix_of(what).size()));
  return names;
}

std::string rarely_answered(const std::vector<Floor>& totals) {
  const std::vector<NamedCount> answers = counts_of(Counted::AnsweredCalls, totals);
  for (const auto& [kind, unanswered] : counts_of(Counted::UnansweredCalls, totals)) {
    const auto found = std::ranges::find(answers, kind, &NamedCount::name);
    const std::uint64_t answered = found == answers.end() ? 0 : found->count;
    if (100 * answered < kAnsweredPercentMin * (answered + unanswered))
      return fmt::format(
          "only {} of {} {} calls were answered, which is below {} %; look for their errors in a replay, or "
          "make "
          "the faults rarer or shorter",
          answered, answered + unanswered, kind, kAnsweredPercentMin);
  }
  return {};
}

std::string evidence_summary(const std::vector<Floor>& totals) {
  const auto calls = counts_of(Counted::AnsweredCalls, totals);
  const auto commands = counts_of(Counted::EndedCommands, totals);
  const auto restarts = counts_of(Counted::Restarts, totals);
  const auto runs = counts_of(Counted::Runs, totals);
  // Each run of real programs counts its restarts, even if it has none.
  if (!is_counted(Counted::Restarts, totals)) return {};
  return fmt::format(
      "checked {}{} under {}{}{}{}{}", counts_text("call", calls),
      commands.empty() ? "" : " and " + counts_text("exit code", commands),
      counts_text("fault", counts_of(Counted::Faults, totals)),
      runs.empty() ? "" : " in " + counts_text("run", runs), failover_text(totals),
      restarts.empty() ? "" : fmt::format("; {} after a server's own exit", counts_text("restart", restarts)),
      aimless_text(totals));
}

}  // namespace pawl::sim
