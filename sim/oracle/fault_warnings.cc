#include "sim/oracle/fault_warnings.h"

#include <fmt/format.h>

#include <algorithm>
#include <utility>

#include "sim/oracle/campaign_counts.h"

namespace pawl::sim {
namespace {

constexpr std::string_view kFaultlessCount = "runs of a scenario without faults";
constexpr std::string_view kFaultTimeCount = "ms of faults";
constexpr std::string_view kUnavailableCount = "ms of faults without service";

std::uint64_t whole_ms(Duration duration) {
  return static_cast<std::uint64_t>(duration.ns / milliseconds(1).ns);
}

std::string fault_warning(const std::vector<Floor>& totals) {
  const auto total = [&](std::string_view what) {
    const auto found = std::ranges::find(totals, what, &Floor::what);
    return found == totals.end() ? 0 : found->is;
  };
  if (total(kFaultlessCount) > 0)
    return "the scenario has no faults; add fault blocks, or pass --nemesis all or --each-site";
  const std::uint64_t length = total(kFaultTimeCount);
  if (length > 0 && is_counted(Counted::Faults, totals) && counts_of(Counted::Faults, totals).empty())
    return "no fault struck; run more seeds, or make the faults more frequent or the drivers longer";
  const std::uint64_t unavailable = total(kUnavailableCount);
  if (length == 0 || 2 * unavailable <= length) return {};
  return fmt::format(
      "the service was unavailable for {} % of the time of the faults, so little of its work was tested; "
      "make "
      "them rarer or shorter",
      100 * unavailable / length);
}

}  // namespace

std::vector<Floor> fault_counts(const FaultTime& time) {
  if (!time.has_faults) return {{kFaultlessCount, 1, 0}};
  return {{kFaultTimeCount, whole_ms(time.length), 0}, {kUnavailableCount, whole_ms(time.unavailable), 0}};
}

std::vector<std::string> campaign_warnings(const std::vector<Floor>& totals) {
  std::vector<std::string> warnings;
  if (std::string warning = fault_warning(totals); !warning.empty()) warnings.push_back(std::move(warning));
  for (const auto& [driver, count] : counts_of(Counted::UnfinishedDrivers, totals))
    warnings.push_back(
        fmt::format("{} was stopped before its end in {} of the runs; give its block a larger `timeout_ms`, "
                    "or `endless: true` if it is only load",
                    driver, count));
  for (const std::string_view host : names_at_zero(Counted::ShownLeaders, totals))
    warnings.push_back(
        fmt::format("no server in the block of {} ever showed its `leader` sign, so no fault was aimed by "
                    "it; compare the sign with the logs that --keep saves",
                    host));
  return warnings;
}

}  // namespace pawl::sim
