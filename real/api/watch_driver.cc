#include "real/api/watch_driver.h"

namespace pawl::real::api {

client::WatchHub& WatchDriver::hub() {
  if (!std::exchange(is_flush_scheduled_, true)) loop_.post([this] { flush(); });
  return hub_;
}

void WatchDriver::flush() {
  is_flush_scheduled_ = false;
  const Instant now = loop_.monotonic();
  client::WatchOutput output = hub_.take(now);
  for (client::WatchBatch& batch : output.batches) on_batch_(std::move(batch));
  for (const client::WatchEnd& end : output.ends) on_end_(end);
  for (client::WatchPoll& poll : output.polls) {
    const auto done = [this, id = poll.id](Answered answered) {
      loop_.post([this, id, outcome = std::move(answered.outcome)] {
        hub().polled(id, outcome, loop_.monotonic());
      });
    };
    const auto way = poll.may_be_stale ? node::WhenNotLeader::ReadStale : node::WhenNotLeader::Forward;
    gateway_.submit_unchecked({std::move(poll.query), way}, done);
  }
  if (hub_.wake_at() >= timer_at_) return;
  timer_at_ = hub_.wake_at();
  loop_.post_after(timer_at_ - now, [this, due = timer_at_] {
    if (timer_at_ != due) return;
    timer_at_ = kNever;
    flush();
  });
}

}  // namespace pawl::real::api
