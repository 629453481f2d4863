// The callbacks of requests that came through submit(). Part of Host (real/host/host.h).

#include <utility>

#include "real/host/host.h"

namespace pawl::real {

std::uint64_t Host::Submitted::keep(std::function<void(Answered)> done) {
  if (free_.empty()) {
    slots_.push_back(std::move(done));
    return slots_.size() - 1;
  }
  const std::uint64_t slot = free_.back();
  free_.pop_back();
  slots_[slot] = std::move(done);
  return slot;
}

void Host::Submitted::answered(std::uint64_t token, machine::Outcome&& outcome, NodeId leader) {
  const std::function<void(Answered)> done = std::exchange(slots_[token], nullptr);
  free_.push_back(token);
  done({std::move(outcome), leader, host_.client_addresses(leader), host_.group_count(), false,
        host_.highest_level()});
}

}  // namespace pawl::real
