#include "sim/oracle/counts.h"

#include <array>

#include "sim/base/strings.h"

namespace pawl::sim {

void CountSum::add(std::span<const Count> counts) {
  for (const Count& count : counts) {
    const Count zero{count.what, single_line(count.name), 0, {}, single_line(count.group)};
    Count& sum = counts_.try_emplace({zero.what, zero.group, zero.name}, zero).first->second;
    sum.total += count.total;
    if (sum.example.empty()) sum.example = single_line(count.example);
  }
}

std::vector<Count> CountSum::all() const {
  std::vector<Count> counts;
  for (const auto& [key, count] : counts_) counts.push_back(count);
  return counts;
}

std::vector<Count> CountSum::of(Counted what) const {
  std::vector<Count> counts = all();
  std::erase_if(counts, [&](const Count& count) { return count.what != what; });
  return counts;
}

std::uint64_t CountSum::total(Counted what) const {
  std::uint64_t total = 0;
  for (const auto& [key, count] : counts_) total += count.what == what ? count.total : 0;
  return total;
}

std::uint64_t CountSum::total(Counted what, const std::string& name) const {
  const auto found = counts_.find({what, "", name});
  return found == counts_.end() ? 0 : found->second.total;
}

std::span<const std::string_view> counted_names() {
  // clang-format off
  static constexpr auto kNames = std::to_array<std::string_view>({
      "successful_calls", "answered_calls", "unanswered_calls", "successful_requests", "ended_commands",
      "faults", "holds", "restarts",
      "unfinished_drivers", "failovers", "shown_leaders", "shown_lines",
      "aimless_faults", "shared_directories", "runs",
      "planned_outages", "site_faults", "functions",
      "runs_without_faults", "runs_meant_to_have_faults", "fault_ms", "unavailable_ms", "property_held",
      "property_failed", "property_required", "property_named", "property_known", "property_answers"});
  // clang-format on
  static_assert(kNames.size() == static_cast<std::size_t>(Counted::PropertyAnswers) + 1);
  return kNames;
}

}  // namespace pawl::sim
