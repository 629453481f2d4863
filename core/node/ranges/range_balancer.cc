#include "core/node/ranges/range_balancer.h"

#include <algorithm>
#include <utility>

#include "core/base/marks.h"
#include "core/machine/ranges/range_table.h"
#include "core/machine/ranges/routing.h"

namespace pawl::node {
namespace {

/// Among equals, the first from `own` on, so that spaces start on different groups.
std::uint32_t group_with_fewest(const std::vector<store::RangeInfo>& all, GroupId own, std::uint64_t groups) {
  std::vector<std::size_t> counts(groups);
  for (const store::RangeInfo& range : all)
    ++counts[(range.moving_to.value_or(*range.group) + groups - own.value) % groups];
  const auto distance = static_cast<std::uint64_t>(std::ranges::min_element(counts) - counts.begin());
  return static_cast<std::uint32_t>((own.value + distance) % groups);
}

}  // namespace

std::vector<RangeBalancer::Job> RangeBalancer::inspect(const store::KeyTable& keys, const Options& options) {
  std::vector<Job> jobs;
  for (const std::string& space : keys.ranged_spaces()) {
    Progress& progress = spaces_[space];
    progress.measured_bytes = std::min(progress.measured_bytes, keys.space(space).payload_bytes());
    if (progress.is_busy) continue;
    std::optional<Job> job = next_move(keys, space, options.groups);
    if (!job) job = next_split(keys, space, options);
    if (!job) continue;
    progress.is_busy = true;
    jobs.push_back(*std::move(job));
  }
  return jobs;
}

std::optional<RangeBalancer::Job> RangeBalancer::next_move(const store::KeyTable& keys,
                                                           const std::string& space, std::uint64_t groups) {
  if (home_of_space(space, groups) != group_) return std::nullopt;
  std::vector<store::RangeInfo> pending = ranges::RangeTable(keys, space).directory();
  std::erase_if(pending, [](const store::RangeInfo& it) { return !it.moving_to; });
  if (pending.empty()) return std::nullopt;
  const store::RangeInfo& range = pending[spaces_[space].failures % pending.size()];
  const auto source = range.group.value_or(static_cast<std::uint32_t>(group_.value));
  if (source == range.moving_to || std::max(source, *range.moving_to) >= groups)
    return Job{space, machine::Request{
                          {}, store::operation({store::MoveRangeRequest{space, range.start, {}, true}})}};
  return Job{space, commit::RangeTransfer{space, range.start, range.end, source, *range.moving_to}};
}

std::optional<RangeBalancer::Job> RangeBalancer::next_split(const store::KeyTable& keys,
                                                            const std::string& space,
                                                            const Options& options) {
  Progress& progress = spaces_[space];
  constexpr std::uint64_t kTicksMin = 100;
  // A split that the quota refuses is repeated until its measurement is old.
  if (progress.oversized && progress.stale_ticks++ > kTicksMin) progress.oversized.reset();
  if (const auto& found = progress.oversized) {
    PAWL_SOMETIMES("ranges.range-outgrows-the-limit");
    store::SplitRangeRequest split{space, found->middle,
                                   group_with_fewest(found->ranges, group_, options.groups)};
    if (split.group == group_.value) split.group.reset();
    return Job{space, machine::Request{{}, store::operation({std::move(split)})}};
  }
  // Measuring visits every key, so it waits for substantial growth. Deletions in one range can hide the
  // growth of another, so it is also repeated at an interval in proportion to its cost.
  constexpr std::uint64_t kKeysPerTick = 100;
  const std::uint64_t bytes = keys.space(space).payload_bytes();
  if (bytes <= options.range_bytes) return std::nullopt;
  if (keys.clock() != progress.measured_clock) ++progress.stale_ticks;
  const bool is_stale = progress.stale_ticks > kTicksMin + keys.space(space).key_count() / kKeysPerTick;
  if (!is_stale && bytes <= progress.measured_bytes + options.range_bytes / 8) return std::nullopt;
  progress.measured_clock = keys.clock();
  progress.stale_ticks = 0;
  progress.measured_bytes = bytes;
  return Job{space,
             RangeListing({space}, options.groups, RangeListing::SizeLimit{group_, options.range_bytes})};
}

void RangeBalancer::on_finished(const std::string& space, const machine::Outcome& outcome) {
  Progress& progress = spaces_[space];
  progress.is_busy = false;
  if (outcome || outcome.error().code != ErrorCode::QuotaExceeded) progress.oversized.reset();
  if (!outcome) {
    ++progress.failures;
    // A quota lasts, so the next measurement waits for the interval. It can end without a write to this
    // group.
    (outcome.error().code == ErrorCode::QuotaExceeded ? progress.measured_clock : progress.measured_bytes) =
        0;
  } else if (const auto* listing = store::reply_as<store::ListRangesReply>(*outcome)) {
    if (!listing->middle.empty() && !ranges::kRangesMax.is_reached_by(listing->ranges.size()))
      progress.oversized = *listing;
  } else if (store::reply_as<store::RangeChangeReply>(*outcome) != nullptr) {
    progress.measured_bytes = 0;
  }
}

}  // namespace pawl::node
