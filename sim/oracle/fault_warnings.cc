#include "sim/oracle/fault_warnings.h"

#include <fmt/format.h>

#include <algorithm>

namespace pawl::sim {
namespace {

constexpr std::string_view kFaultlessCount = "runs of a scenario without faults";
constexpr std::string_view kFaultTimeCount = "ms of faults";
constexpr std::string_view kUnavailableCount = "ms of faults without service";

std::uint64_t whole_ms(Duration duration) {
  return static_cast<std::uint64_t>(duration.ns / milliseconds(1).ns);
}

}  // namespace

std::vector<Floor> fault_counts(const FaultTime& time) {
  if (!time.has_faults) return {{kFaultlessCount, 1, 0}};
  return {{kFaultTimeCount, whole_ms(time.length), 0}, {kUnavailableCount, whole_ms(time.unavailable), 0}};
}

std::string fault_warning(const std::vector<Floor>& totals) {
  const auto total = [&](std::string_view what) {
    const auto found = std::ranges::find(totals, what, &Floor::what);
    return found == totals.end() ? 0 : found->is;
  };
  if (total(kFaultlessCount) > 0)
    return "the scenario has no faults; add fault blocks, or pass --nemesis all or --each-site";
  const std::uint64_t length = total(kFaultTimeCount);
  const std::uint64_t unavailable = total(kUnavailableCount);
  if (length == 0 || 2 * unavailable <= length) return {};
  return fmt::format(
      "the service was unavailable for {} % of the time of the faults, so little of its work was tested; "
      "make "
      "them rarer or shorter",
      100 * unavailable / length);
}

}  // namespace pawl::sim
