#include "core/recovery/data_age.h"

#include <algorithm>
#include <utility>
#include <variant>

#include "core/base/marks.h"
#include "core/machine/sequences/sequence.h"

namespace pawl::recovery {
namespace {

/// A backup records its start in whole seconds, and its instant comes a little later.
constexpr Duration kTakenAtPrecision = seconds(2);
constexpr Duration kLostMargin = seconds(1);
constexpr Duration kLostIfUnknown = seconds(3600);

}  // namespace

std::uint64_t DataAge::upper_bound(std::uint64_t counter) const {
  if (std::cmp_less(counter, machine::microsecond_of(std::min(now, taken_at + kTakenAtPrecision)))) return 0;
  PAWL_SOMETIMES("restore.counter-is-ahead-of-the-clock");
  // The bound keeps pace with the clock, so that a second restore of the same data starts above the first.
  const Duration lost = now - taken_at + kLostMargin + (may_be_older ? kLostIfUnknown : Duration{});
  return counter + static_cast<std::uint64_t>(lost.ns / microseconds(1).ns);
}

DataAge age_of(std::span<const GroupState> states, WallTime now, std::optional<WallTime> taken_at,
               bool is_backup, bool has_copies) {
  if (!taken_at || *taken_at > now) return {now, now, true};
  for (const GroupState& state : states)
    for (const machine::Row& row : state.rows)
      if (const auto* head = std::get_if<machine::MachineHead>(&row);
          head != nullptr && !is_backup && head->last_written() <= now)
        taken_at = std::max(*taken_at, head->last_written());
  return {now, *taken_at, has_copies};
}

}  // namespace pawl::recovery
