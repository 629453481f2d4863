#pragma once
// Which addresses open connections faster than a port takes them. Only what is accepted can be counted; but
// who fills a queue is most of what comes out of it.

#include <cstddef>
#include <cstdint>
#include <map>
#include <vector>

#include "core/base/time.h"

namespace pawl::real {

/// Where a connection comes from, in the 32 bits that the kernel can compare (`sender_of`, queues.h).
using Sender = std::uint32_t;

/// A connection that was accepted.
struct Arrival {
  Sender sender = 0;
  /// It stood in a queue of the crowds, not in the common one.
  bool was_apart = false;
  /// How many still wait there; the crowds' queues count as one.
  std::size_t behind = 0;
};

class Crowds {
 public:
  /// A pool that an application opens at its start stays below.
  static constexpr std::size_t kLongQueue = 64;
  /// So many connections make a crowd of their sender, if the common queue was long all the while and no
  /// known crowd had as many in it.
  static constexpr std::size_t kMany = 16;
  /// It remains one while in each period kMany of its connections leave a long queue, and no other crowd has
  /// kLouder times as many.
  static constexpr Duration kPeriod = seconds(10);
  static constexpr std::size_t kLouder = 16;
  /// Further ones stay in the common queue: the kernel compares every new connection with each.
  static constexpr std::size_t kCrowdsMax = 200;

  /// True if the kernel is to be told senders(): there is a new one, or a period with some has ended.
  bool came(const Arrival& arrival, Instant now);

  bool has(Sender sender) const { return crowds_.contains(sender); }
  std::vector<Sender> senders() const;

 private:
  bool count_in_common(const Arrival& arrival);
  void end_period(Instant now);

  /// Connections since the common queue was short.
  std::map<Sender, std::size_t> in_common_;
  /// Connections in this period.
  std::map<Sender, std::size_t> crowds_;
  Instant period_ends_;
};

}  // namespace pawl::real
