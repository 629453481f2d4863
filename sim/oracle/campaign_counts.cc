#include "sim/oracle/campaign_counts.h"

#include <fmt/format.h>
#include <fmt/ranges.h>

#include <set>

#include "sim/oracle/property_counts.h"

namespace pawl::sim {
namespace {

/// A kind of call needs so many answers in a hundred calls.
constexpr std::uint64_t kAnsweredPercentMin = 5;

/// Returns a text such as "3 calls (2 read, 1 write)".
std::string counts_text(std::string_view noun, Counted what, const CountSum& counts) {
  constexpr std::size_t kCallKindsSizeMax = 300;
  const std::uint64_t total = counts.total(what);
  std::string parts;
  for (const Count& count : counts.of(what))
    if (what == Counted::AnsweredCalls && parts.size() > kCallKindsSizeMax)
      parts += parts.ends_with(" and others") ? "" : " and others";
    else if (count.total > 0 && !count.name.empty())
      parts += fmt::format("{}{} {}", parts.empty() ? "" : ", ", count.total, count.name);
  return fmt::format("{} {}{}{}", total, noun, total == 1 ? "" : "s",
                     parts.empty() ? "" : " (" + parts + ')');
}

std::string fault_warning(const CountSum& counts) {
  if (counts.total(Counted::RunsWithoutFaults) > 0)
    return "the scenario has no faults; add fault blocks, or pass --nemesis all or --each-site";
  const std::uint64_t length = counts.total(Counted::FaultMs);
  const std::uint64_t unavailable = counts.total(Counted::UnavailableMs);
  if (length == 0 || 2 * unavailable <= length) return {};
  return fmt::format(
      "the service was unavailable for {} % of the time of the faults, so little of its work was tested; "
      "make them rarer or shorter",
      100 * unavailable / length);
}

}  // namespace

std::string never_succeeded(const CountSum& counts) {
  for (const PropertyTally& property : property_tallies(counts))
    for (const Count& required : counts.of(Counted::PropertyRequired))
      if (property.is_missed && required.name == property.name)
        return fmt::format("the property \"{}\" was never reached; {}", property.name, required.example);
  for (const Count& count : counts.of(Counted::SuccessfulCalls))
    if (count.total == 0) return fmt::format("no {} call ever succeeded", count.name);
  for (const Count& count : counts.of(Counted::SuccessfulRequests))
    if (count.total == 0)
      return fmt::format("no request of a driver ever succeeded; check its addresses and its login: {}",
                         count.example);
  return {};
}

std::string never_struck(const CountSum& counts) {
  if (counts.total(Counted::RunsMeantToHaveFaults) == 0 ||
      counts.total(Counted::Faults) + counts.total(Counted::Holds) > 0)
    return {};
  const std::vector<Count> aimless = counts.of(Counted::AimlessFaults);
  return "no fault struck; " + (aimless.empty()
                                    ? "run more seeds, or make the faults more frequent or the drivers longer"
                                    : aimless.front().example + ", so choose other faults");
}

std::string rarely_answered(const CountSum& counts) {
  for (const Count& unanswered : counts.of(Counted::UnansweredCalls)) {
    const std::uint64_t answered = counts.total(Counted::AnsweredCalls, unanswered.name);
    if (100 * answered < kAnsweredPercentMin * (answered + unanswered.total))
      return fmt::format(
          "only {} of {} {} calls were answered, which is below {} %; look for their errors in a replay, or "
          "make the faults rarer or shorter",
          answered, answered + unanswered.total, unanswered.name, kAnsweredPercentMin);
  }
  return {};
}

std::string evidence_summary(const CountSum& counts) {
  // Each run of real programs counts its restarts, even if it has none.
  if (counts.of(Counted::Restarts).empty()) return {};
  const auto text = [&](std::string_view noun, Counted what) { return counts_text(noun, what, counts); };
  std::string line = "checked " + text("call", Counted::AnsweredCalls);
  if (counts.total(Counted::EndedCommands) > 0) line += " and " + text("exit code", Counted::EndedCommands);
  line += " under " + text("fault", Counted::Faults);
  if (const std::uint64_t holds = counts.total(Counted::Holds); holds > 0)
    line += fmt::format(" and {} hold{}", holds, holds == 1 ? "" : "s");
  if (counts.total(Counted::Runs) > 0) line += " in " + text("run", Counted::Runs);
  if (!counts.of(Counted::Failovers).empty()) line += "; " + text("failover", Counted::Failovers);
  if (counts.total(Counted::Restarts) > 0)
    line += fmt::format("; {} after a server's own exit", text("restart", Counted::Restarts));
  for (const Count& aimless : counts.of(Counted::AimlessFaults))
    if (counts.total(Counted::Faults, aimless.name) + counts.total(Counted::Holds, aimless.name) == 0)
      line += "; " + aimless.example;
  for (const Count& shared : counts.of(Counted::SharedDirectories))
    line += fmt::format("; {} is shared, so no disk fault or power cut affects it", shared.name);
  for (const Count& restarts : counts.of(Counted::Restarts))
    if (!restarts.example.empty()) return line + "; " + restarts.example;
  return line;
}

std::string plan_summary(const CountSum& counts) {
  const std::vector<Count> outages = counts.of(Counted::PlannedOutages);
  if (outages.empty())
    return "no long outage was planned; a larger --runs adds other moments and mixes of the same faults";
  std::set<std::string> members;
  std::set<std::string> kinds;
  std::vector<std::string> missing;
  for (const Count& outage : outages) {
    members.insert(outage.group);
    kinds.insert(outage.name);
    if (outage.total == 0) missing.push_back(fmt::format("{} {}", outage.group, outage.name));
  }
  constexpr const char* kMore = "a larger --runs adds other storms, rules and outages";
  if (missing.empty())
    return fmt::format("{} {} had each long outage ({}); {}", fmt::join(members, ", "),
                       members.size() == 1 ? "has" : "have", fmt::join(kinds, ", "), kMore);
  return fmt::format(
      "{} of {} long outages lasted to their end; the drivers or the seeds ended before these did: {}; {}",
      outages.size() - missing.size(), outages.size(), fmt::join(missing, ", "), kMore);
}

std::vector<std::string> campaign_warnings(const CountSum& counts) {
  std::vector<std::string> warnings;
  if (const std::string warning = fault_warning(counts); !warning.empty()) warnings.push_back(warning);
  for (const Count& driver : counts.of(Counted::UnfinishedDrivers))
    warnings.push_back(
        fmt::format("{} was stopped before its end in {} of the runs; give its block a larger `timeout_ms`, "
                    "or `endless: true` if it is only load",
                    driver.name, driver.total));
  for (const Count& shown : counts.of(Counted::ShownLeaders))
    if (shown.total == 0)
      warnings.push_back(
          fmt::format("no server in the block of {} ever showed its `leader` sign, so no fault was aimed by "
                      "it; compare the sign with the logs that --keep saves",
                      shown.name));
  for (const Count& shown : counts.of(Counted::ShownLines))
    if (shown.total == 0)
      warnings.push_back(
          fmt::format("no line of a log fitted at_log {:?} during the faults, so that fault never struck; "
                      "compare it with the logs that --keep saves",
                      shown.name));
  return warnings;
}

}  // namespace pawl::sim
