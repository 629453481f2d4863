#include "sim/linux/threads/futexes.h"

#include <linux/futex.h>
#include <sys/syscall.h>
#include <unistd.h>

#include <algorithm>
#include <cerrno>
#include <climits>
#include <optional>
#include <utility>

#include "sim/linux/memory/memory_map.h"

namespace pawl::sim::external {
namespace {

bool has_bits(const Thread& thread) {
  const int operation = thread.int_argument(1) & FUTEX_CMD_MASK;
  return operation == FUTEX_WAIT_BITSET || operation == FUTEX_WAKE_BITSET;
}

std::uint32_t bits_of(const Thread& thread) {
  return has_bits(thread) ? static_cast<std::uint32_t>(thread.argument(5)) : FUTEX_BITSET_MATCH_ANY;
}

FutexKey shared_key_of(const Thread& thread, std::uint64_t address) {
  const std::optional<MemoryRegion> region = region_at(thread.tid, address);
  if (!region || !region->permissions.ends_with('s')) return {.process = thread.group->id, .place = address};
  return {
      .device = region->device, .inode = region->inode, .place = region->offset + address - region->begin};
}

FutexKey key_of(const Thread& thread, std::uint64_t address) {
  if ((thread.int_argument(1) & FUTEX_PRIVATE_FLAG) == 0) return shared_key_of(thread, address);
  return {.process = thread.group->id, .place = address};
}

}  // namespace

void Futexes::abandon_robust_mutexes(const Thread& thread) {
  std::uint64_t head = 0;
  std::size_t size = 0;
  if (syscall(SYS_get_robust_list, thread.tid, &head, &size) != 0 || head == 0) return;
  const auto list = thread.load<robust_list_head>(head);
  const auto abandon = [&](std::uint64_t entry) {
    const std::uint64_t place = entry + static_cast<std::uint64_t>(list.futex_offset);
    if (const auto word = thread.load<std::uint32_t>(place); std::cmp_equal(word & FUTEX_TID_MASK, thread.id))
      thread.store(place, (word & FUTEX_WAITERS) | FUTEX_OWNER_DIED);
    wake_all(thread, place);
  };
  auto entry = reinterpret_cast<std::uint64_t>(list.list.next);
  for (int count = 0; entry != head && entry != 0 && count < ROBUST_LIST_LIMIT; ++count) {
    abandon(entry);
    entry = thread.load<std::uint64_t>(entry);
  }
  // It may have released this one without having woken anybody yet.
  if (list.list_op_pending != nullptr) abandon(reinterpret_cast<std::uint64_t>(list.list_op_pending));
}

void Futexes::wait(Thread& thread) {
  if (thread.load<int>(thread.argument(0)) != thread.int_argument(2)) return thread.answer(-EAGAIN);
  thread.futex = key_of(thread, thread.argument(0));
  thread.futex_bits = bits_of(thread);
  if (thread.argument(3) == 0) return clock_.begin_wait(thread, Wait::Futex, kForever);
  const std::int64_t time = nanoseconds_of(thread.load<timespec>(thread.argument(3)));
  if (!has_bits(thread)) return clock_.begin_wait(thread, Wait::Futex, kClockReadCost + time);
  const bool is_wall = (thread.int_argument(1) & FUTEX_CLOCK_REALTIME) != 0;
  clock_.begin_wait_until(thread, Wait::Futex, is_wall ? CLOCK_REALTIME : CLOCK_MONOTONIC, time);
}

void Futexes::wake(Thread& thread) {
  // Looking up the mapping is slow, and needless unless somebody waits in shared memory.
  const auto waits_in_shared = [](const Thread& each) {
    return each.wait == Wait::Futex && each.futex.process == 0;
  };
  const FutexKey key =
      threads_.dormant().waits_in_shared_memory() || std::ranges::any_of(threads_.alert(), waits_in_shared)
          ? key_of(thread, thread.argument(0))
          : FutexKey{.process = thread.group->id, .place = thread.argument(0)};
  thread.answer(wake_waiters(key, thread.int_argument(2), bits_of(thread)));
}

void Futexes::requeue(Thread& thread) {
  if ((thread.int_argument(1) & FUTEX_CMD_MASK) == FUTEX_CMP_REQUEUE &&
      thread.load<int>(thread.argument(0)) != thread.int_argument(5))
    return thread.answer(-EAGAIN);
  const FutexKey from = key_of(thread, thread.argument(0));
  const FutexKey to = key_of(thread, thread.argument(4));
  const int woken = wake_waiters(from, thread.int_argument(2), FUTEX_BITSET_MATCH_ANY);
  int moved = 0;
  for (Thread* other : threads_.dormant().waiting_on(from, FUTEX_BITSET_MATCH_ANY,
                                                     static_cast<std::uint32_t>(thread.int_argument(3))))
    other->rouse();
  for (Thread& other : threads_.alert()) {
    if (other.wait != Wait::Futex || other.futex != from) continue;
    if (moved == thread.int_argument(3)) break;
    other.futex = to;
    ++moved;
  }
  thread.answer(woken + moved);
}

int Futexes::wake_waiters(const FutexKey& key, int count, std::uint32_t bits) {
  for (Thread* thread :
       threads_.dormant().waiting_on(key, bits, static_cast<std::size_t>(std::max(count, 1))))
    thread->rouse();
  int woken = 0;
  for (Thread& thread : threads_.alert()) {
    if (thread.wait != Wait::Futex || thread.futex != key || (thread.futex_bits & bits) == 0) continue;
    // As in the kernel, a negative count wakes one thread.
    if (count == 0 || (woken > 0 && woken >= count)) break;
    thread.answer(0);
    ++woken;
  }
  return woken;
}

void Futexes::wake_all(const Thread& thread, std::uint64_t address) {
  wake_waiters(shared_key_of(thread, address), INT_MAX, FUTEX_BITSET_MATCH_ANY);
}

}  // namespace pawl::sim::external
