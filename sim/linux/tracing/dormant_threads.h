#pragma once
// Threads that have waited for long, by what can end their waits. The supervisor does not look at them until
// then, so a step costs the same however many there are. Whether a thread is dormant never shows in a run.

#include <poll.h>

#include <cstdint>
#include <map>
#include <span>
#include <utility>
#include <vector>

#include "sim/linux/base/file_descriptor.h"

namespace pawl::sim::external {

struct Thread;

/// Equal for all mappings of one futex.
struct FutexKey {
  /// The ID of a process, or 0 in memory that processes share.
  int process = 0;
  /// Of shared memory.
  std::uint64_t device = 0;
  std::uint64_t inode = 0;
  /// An address, or an offset in shared memory.
  std::uint64_t place = 0;
  auto operator<=>(const FutexKey&) const = default;
};

/// A thread's wait, deadline and turn must not change while it is here.
class DormantThreads {
 public:
  /// `copies` are the supervisor's own descriptors for those that it awaits. False if they cannot be watched.
  bool add(Thread& thread, std::span<const pollfd> copies);
  void remove(const Thread& thread);

  /// The one with the earliest deadline; null if there is none.
  Thread* first_due() const { return by_deadline_.empty() ? nullptr : by_deadline_.begin()->second; }
  /// Those with a descriptor that polls as ready. A thread may come twice.
  std::vector<Thread*> ready() const;
  /// At most so many that wait on this futex for one of these bits, the longest waiting first.
  std::vector<Thread*> waiting_on(const FutexKey& key, std::uint32_t bits, std::size_t count) const;
  bool waits_in_shared_memory() const {
    return !by_futex_.empty() && by_futex_.begin()->first.first.process == 0;
  }

 private:
  // The second part of each key is Thread::turn.
  std::map<std::pair<std::int64_t, std::uint64_t>, Thread*> by_deadline_;
  std::map<std::pair<FutexKey, std::uint64_t>, Thread*> by_futex_;
  FileDescriptor poller_;
  /// By Thread::turn. Several threads may await one file, so each has its own duplicates.
  std::multimap<std::uint64_t, FileDescriptor> watched_;
};

}  // namespace pawl::sim::external
