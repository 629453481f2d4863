#include "sim/linux/tracing/dormant_threads.h"

#include <fcntl.h>
#include <sys/epoll.h>

#include "sim/linux/tracing/thread_table.h"

namespace pawl::sim::external {

bool DormantThreads::add(Thread& thread, std::span<const pollfd> copies) {
  if (!copies.empty() && !poller_.is_open()) poller_ = FileDescriptor(epoll_create1(EPOLL_CLOEXEC));
  for (const pollfd& copy : copies) {
    FileDescriptor own(fcntl(copy.fd, F_DUPFD_CLOEXEC, 0));
    epoll_event event{static_cast<std::uint16_t>(copy.events), {.ptr = &thread}};
    if (!is_affordable(own) || epoll_ctl(poller_.get(), EPOLL_CTL_ADD, own.get(), &event) != 0) {
      remove(thread);
      return false;
    }
    watched_.emplace(thread.turn, std::move(own));
  }
  by_deadline_[{thread.deadline, thread.turn}] = &thread;
  if (thread.wait == Wait::Futex) by_futex_[{thread.futex, thread.turn}] = &thread;
  return true;
}

void DormantThreads::remove(const Thread& thread) {
  by_deadline_.erase({thread.deadline, thread.turn});
  by_futex_.erase({thread.futex, thread.turn});
  for (auto [file, end] = watched_.equal_range(thread.turn); file != end; file = watched_.erase(file))
    epoll_ctl(poller_.get(), EPOLL_CTL_DEL, file->second.get(), nullptr);
}

std::vector<Thread*> DormantThreads::ready() const {
  if (watched_.empty()) return {};
  thread_local std::vector<epoll_event> events;
  if (events.size() < watched_.size()) events.resize(watched_.size());
  const int count = epoll_wait(poller_.get(), events.data(), static_cast<int>(events.size()), 0);
  require_success(count >= 0, "epoll_wait");
  std::vector<Thread*> threads;
  for (const epoll_event& event : std::span(events).first(static_cast<std::size_t>(count)))
    threads.push_back(static_cast<Thread*>(event.data.ptr));
  return threads;
}

std::vector<Thread*> DormantThreads::waiting_on(const FutexKey& key, std::uint32_t bits,
                                                std::size_t count) const {
  std::vector<Thread*> threads;
  for (auto at = by_futex_.lower_bound({key, 0});
       at != by_futex_.end() && at->first.first == key && threads.size() < count; ++at)
    if ((at->second->futex_bits & bits) != 0) threads.push_back(at->second);
  return threads;
}

}  // namespace pawl::sim::external
