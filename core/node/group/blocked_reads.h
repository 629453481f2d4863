#pragma once
// Reads whose barrier is confirmed, and which wait in the leader's memory: for the hold that they met, or for
// a step that has work to spare. Any later state gives a linearizable response.

#include <cstdint>
#include <map>
#include <utility>
#include <vector>

#include "core/node/group/waiting.h"

namespace pawl::node {

class BlockedReads {
 public:
  struct Read {
    WaitingQuery query;
    Instant deadline;
    /// How many holds it has waited for.
    std::uint32_t holds = 0;
  };

  void wait_for_hold(std::uint64_t hold, Read read);
  void wait_for_step(Read read) { deferred_.push_back(std::move(read)); }

  bool waits_for_holds() const { return !by_hold_.empty(); }
  /// Those whose holds are gone.
  std::vector<Read> take_released(const commit::Ledger& ledger);
  std::vector<Read> take_deferred() { return std::exchange(deferred_, {}); }
  std::vector<Read> take_expired(Instant now);
  std::vector<Read> take_all();

  Instant wake_at(Instant now) const;
  std::uint64_t count() const { return held_count_ + deferred_.size(); }

 private:
  std::map<std::uint64_t, std::vector<Read>> by_hold_;
  std::uint64_t held_count_ = 0;
  /// No deadline in by_hold_ is earlier.
  Instant next_deadline_ = kNever;
  std::vector<Read> deferred_;
};

}  // namespace pawl::node
