#include "core/node/group/blocked_reads.h"

#include <algorithm>
#include <iterator>

#include "core/machine/commit/ledger.h"

namespace pawl::node {

void BlockedReads::wait_for_hold(std::uint64_t hold, Read read) {
  next_deadline_ = std::min(next_deadline_, read.deadline);
  by_hold_[hold].push_back(std::move(read));
  ++held_count_;
}

std::vector<BlockedReads::Read> BlockedReads::take_released(const commit::Ledger& ledger) {
  std::vector<Read> released;
  for (auto it = by_hold_.begin(); it != by_hold_.end();) {
    if (ledger.holds().contains(it->first)) {
      ++it;
      continue;
    }
    std::ranges::move(it->second, std::back_inserter(released));
    it = by_hold_.erase(it);
  }
  held_count_ -= released.size();
  if (by_hold_.empty()) next_deadline_ = kNever;
  return released;
}

std::vector<BlockedReads::Read> BlockedReads::take_expired(Instant now) {
  std::vector<Read> expired;
  if (now < next_deadline_) return expired;
  next_deadline_ = kNever;
  held_count_ = 0;
  // Reads that expire close together share one pass over all of them.
  const Instant soon = now + milliseconds(10);
  for (auto& [hold, reads] : std::exchange(by_hold_, {}))
    for (Read& read : reads)
      read.deadline <= soon ? expired.push_back(std::move(read)) : wait_for_hold(hold, std::move(read));
  return expired;
}

std::vector<BlockedReads::Read> BlockedReads::take_all() {
  BlockedReads all = std::exchange(*this, {});
  for (auto& [hold, reads] : all.by_hold_) std::ranges::move(reads, std::back_inserter(all.deferred_));
  return std::move(all.deferred_);
}

Instant BlockedReads::wake_at(Instant now) const {
  return deferred_.empty() ? next_deadline_ : now + microseconds(1);
}

}  // namespace pawl::node
