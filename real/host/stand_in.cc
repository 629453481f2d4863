#include "real/host/stand_in.h"

#include <utility>

namespace pawl::real {

StandIn::StandIn(std::function<bool()> turn, std::function<void()> wake)
    : turn_(std::move(turn)), wake_(std::move(wake)), thread_([this] { watch(); }) {}

StandIn::~StandIn() {
  {
    const std::lock_guard lock(mutex_);
    is_stopped_ = true;
  }
  changed_.notify_one();
  thread_.join();
}

void StandIn::leave_for(const std::function<void()>& errand) {
  owned_.unlock();
  {
    const std::lock_guard lock(mutex_);
    ++moves_;
    if (std::exchange(is_asleep_, false)) changed_.notify_one();
  }
  errand();
  ++moves_;
  if (owned_.try_lock()) return;
  wake_();
  owned_.lock();
}

void StandIn::watch() {
  std::unique_lock lock(mutex_);
  while (true) {
    changed_.wait(lock, [&] { return !is_asleep_ || is_stopped_; });
    const std::uint64_t before = moves_;
    if (changed_.wait_for(lock, kPatience, [&] { return is_stopped_; })) return;
    if (moves_ != before) continue;
    is_asleep_ = before % 2 == 0;
    if (is_asleep_) continue;
    lock.unlock();
    step_in(before);
    lock.lock();
  }
}

void StandIn::step_in(std::uint64_t absence) {
  // The owner may have come back just now.
  const std::unique_lock owned(loop_, std::try_to_lock);
  while (owned && moves_ == absence && turn_()) {
  }
}

}  // namespace pawl::real
