#include "core/recovery/kept_log.h"

#include <algorithm>
#include <utility>

namespace pawl::recovery {
namespace {

/// Each archiver that is getting entries reports several times in this period.
constexpr Duration kReportPeriod = seconds(3);

}  // namespace

void KeptLog::add_report(std::span<const std::uint64_t> indexes, Instant now) {
  if (now >= period_ends_ || present_.size() != indexes.size()) {
    period_ends_ = now + kReportPeriod;
    previous_ = std::exchange(present_, {indexes.begin(), indexes.end()});
  }
  for (std::size_t group = 0; group < indexes.size(); ++group)
    present_[group] = std::min(present_[group], indexes[group]);
}

LogIndex KeptLog::needed_after(GroupId group) const {
  if (group.value >= std::min(present_.size(), previous_.size())) return {};
  return {std::min(present_[group.value], previous_[group.value])};
}

}  // namespace pawl::recovery
