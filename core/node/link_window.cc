#include "core/node/link_window.h"

#include <algorithm>

#include "core/base/check.h"
#include "core/base/marks.h"
#include "core/base/tunable.h"

namespace pawl::node {
namespace {

const tunable::Limit kLinkWindowBytesMin({"limit.least-link-window", 32U << 10U, 1, 2000});
/// After a pause of this many election timeouts, the links may be slower than they were.
constexpr std::int64_t kWindowIdleTimeouts = 10;
constexpr std::int64_t kHistoryStepsPerInterval = 4;

}  // namespace

std::uint64_t LinkWindow::recently_completed(Instant now) const {
  const auto first =
      std::ranges::find_if(history_, [&](const auto& it) { return now - it.first <= interval_; });
  return first == history_.end() ? 0 : completed_ - first->second;
}

std::uint64_t LinkWindow::size(Instant now) const {
  const bool is_idle = now - last_large_at_ > timeout_ * kWindowIdleTimeouts;
  const std::uint64_t bytes = now < congested_until_ ? recently_completed(now) : is_idle ? 0 : grown_;
  return std::max(bytes, kLinkWindowBytesMin.value());
}

bool LinkWindow::has_room_for(std::uint64_t bytes, Instant now) const {
  if (completed_ >= last_large_ends_) return true;
  kLinkWindowBytesMin.note_use(sent_ - completed_ + bytes);
  // Without congestion, what is in flight waits for a disk or a quorum, which other groups may not need.
  return sent_ - completed_ + bytes <= size(now) || now >= stalled_at();
}

void LinkWindow::send_large(std::uint64_t bytes, Instant now) {
  if (now >= congested_until_) grown_ = size(now);
  last_large_ends_ = sent_ += bytes;
  last_large_at_ = now;
}

void LinkWindow::correct(std::uint64_t reported, std::uint64_t in_flight) {
  PAWL_CHECK(reported <= sent_ - completed_);
  sent_ = sent_ - reported + in_flight;
  last_large_ends_ = std::min(last_large_ends_, sent_);
}

void LinkWindow::complete(std::uint64_t reported, std::uint64_t in_flight, Instant now) {
  if (in_flight >= reported) return correct(reported, in_flight);
  const std::uint64_t bytes = reported - in_flight;
  const std::uint64_t total = sent_ - completed_;
  PAWL_CHECK(bytes <= total);
  while (!history_.empty() && now - history_.front().first > interval_) history_.pop_front();
  if (history_.empty() || (now - history_.back().first) * kHistoryStepsPerInterval > interval_)
    history_.emplace_back(now, completed_);
  completed_ += bytes;
  PAWL_SOMETIMES("node.congested-link-shrinks-the-window", now < congested_until_ && !queues_.empty());
  grown_ = now < congested_until_ ? recently_completed(now)
                                  : std::max(grown_, std::min(grown_ + bytes, 2 * total));
}

void LinkWindow::leave(GroupId group) {
  std::erase_if(queues_, [&](const Queue& it) { return it.group == group; });
}

std::optional<GroupId> LinkWindow::ready_group(Instant now) const {
  if (queues_.empty() || !has_room_for(queues_.front().bytes, now)) return std::nullopt;
  return queues_.front().group;
}

}  // namespace pawl::node
