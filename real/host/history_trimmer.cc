#include "real/host/history_trimmer.h"

#include "core/machine/commit/operations.h"

namespace pawl::real {
namespace {

/// Less is not worth waking a group.
constexpr std::uint64_t kTrimmedBytesMin = 64U << 10U;
constexpr Duration kIdleBeforeTrim = seconds(5);

}  // namespace

HistoryTrimmer::HistoryTrimmer(Host& host, const machine::Retention& retention)
    : host_(host), retention_(retention) {
  host.add(*this);
}

void HistoryTrimmer::after_step(Instant now) {
  if (now < check_at_) return;
  check_at_ = now + milliseconds(500);
  groups_.resize(host_.group_count());
  const auto bytes_of = [&](GroupId id) { return host_.group(id).machine().store_usage().history_bytes; };
  std::uint64_t total = 0;
  for (GroupId id; id.value < groups_.size(); id = id.next()) total += bytes_of(id);
  for (GroupId id; id.value < groups_.size(); id = id.next()) {
    History& history = groups_[id.value];
    const std::uint64_t bytes = bytes_of(id);
    // One entry drops a limited number of changes.
    const bool may_shrink_further = history.was_trimmed && bytes < history.bytes;
    if (bytes != history.bytes) history.active_at = now;
    const Duration idle = now - history.active_at;
    const bool is_too_large =
        total > retention_.history_bytes && bytes > retention_.history_bytes / groups_.size();
    history.bytes = bytes;
    history.was_trimmed =
        bytes > kTrimmedBytesMin && host_.group(id).raft().is_leader() &&
        (may_shrink_further || (idle > kIdleBeforeTrim && (is_too_large || idle > retention_.history_time)));
    if (!history.was_trimmed) continue;
    history.active_at = now;
    host_.submit(commit::request(id, {commit::Forget{}}), node::WhenNotLeader::Refuse, kNever, nullptr,
                 [](const Answered&) {});
  }
}

}  // namespace pawl::real
