#include "real/edges/etcd/auto_compaction.h"

#include <algorithm>

#include "real/base/clock.h"

namespace pawl::real::etcd {

bool AutoCompaction::is_due(Instant now) const {
  if (retention_.time == Duration{} && retention_.revisions == 0) return false;
  return now - ran_at_ >= std::clamp(nanoseconds(retention_.time.ns / 10), seconds(1), seconds(60));
}

std::uint64_t AutoCompaction::oldest_needed(const Sample& latest) {
  const auto is_old = [&](const Sample& sample) { return latest.at - sample.at >= retention_.time; };
  if (samples_.empty() || samples_.back().revision != latest.revision) samples_.push_back(latest);
  while (samples_.size() > 1 && is_old(samples_[1])) samples_.pop_front();
  if (!is_old(samples_.front()) || latest.revision <= retention_.revisions) return 0;
  return std::min(samples_.front().revision, latest.revision - retention_.revisions);
}

Task<Status> AutoCompaction::run(Backend& backend) {
  ran_at_ = read_monotonic();
  Context context(backend);
  store::SpaceReply space;
  if (Status status = co_await context.read_space(space); !status.ok()) co_return status;
  const store::CompactRequest compaction{.space = kSpace,
                                         .revision = oldest_needed({read_monotonic(), space.revision})};
  // Revision 1 is the empty space.
  if (compaction.revision <= std::max<std::uint64_t>(space.first_revision, 1)) co_return kOk;
  co_return status_of(co_await context.run(compaction));
}

}  // namespace pawl::real::etcd
