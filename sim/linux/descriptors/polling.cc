#include "sim/linux/descriptors/polling.h"

#include <fmt/format.h>
#include <sys/epoll.h>
#include <sys/syscall.h>

#include <algorithm>
#include <array>
#include <cerrno>
#include <fstream>

namespace pawl::sim::external {
namespace {

/// Of one process.
constexpr int kDescriptorsMax = 4096;

/// What select asks for in each of its three sets, and what it then reports as ready.
constexpr std::array<short, 3> kSelectAsks{POLLIN, POLLOUT, POLLPRI};
constexpr std::array<short, 3> kSelectReports{POLLIN | POLLHUP | POLLERR, POLLOUT | POLLERR, POLLPRI};

bool is_select(const Tracee& thread) { return thread.call() == SYS_select || thread.call() == SYS_pselect6; }

std::vector<std::uint64_t> empty_select_set(const Tracee& thread) {
  return std::vector<std::uint64_t>(
      static_cast<std::size_t>(std::clamp(thread.int_argument(0), 0, kDescriptorsMax) + 63) / 64);
}

template <class Time>
std::int64_t timeout_at(const Tracee& thread, int argument) {
  const std::uint64_t address = thread.argument(argument);
  return address == 0 ? kForever : nanoseconds_of(thread.load<Time>(address));
}

/// Of the signal mask that applies during the call; 0 if there is none.
std::uint64_t mask_address_of(const Tracee& thread) {
  switch (thread.call()) {
    case SYS_rt_sigsuspend: return thread.argument(0);
    case SYS_ppoll: return thread.argument(3);
    case SYS_epoll_pwait: return thread.argument(4);
    case SYS_pselect6: return thread.argument(5) == 0 ? 0 : thread.load<std::uint64_t>(thread.argument(5));
    default: return 0;
  }
}

std::int64_t timeout_of(const Tracee& thread) {
  switch (thread.call()) {
    case SYS_poll: return thread.int_argument(2) * kMillisecond;
    case SYS_epoll_wait:
    case SYS_epoll_pwait: return thread.int_argument(3) * kMillisecond;
    case SYS_ppoll:
    case SYS_rt_sigtimedwait: return timeout_at<timespec>(thread, 2);
    case SYS_select: return timeout_at<timeval>(thread, 4);
    case SYS_pselect6: return timeout_at<timespec>(thread, 4);
    default: return kForever;
  }
}

}  // namespace

void Polling::wait(Thread& thread) { waits_.begin(thread, *this, timeout_of(thread)); }

void Polling::try_call(Thread& thread) {
  if (signals_.is_let_in(thread, mask_address_of(thread))) {
    // The kernel returns from the call at once, and runs the handler under the call's mask.
    thread.wait = Wait::None;
    return;
  }
  std::int64_t result = 0;
  switch (thread.call()) {
    case SYS_pause:
    case SYS_rt_sigsuspend: return;
    case SYS_sched_yield: break;
    case SYS_epoll_wait:
    case SYS_epoll_pwait:
      result = try_epoll(thread);
      if (result == 0) return;
      break;
    case SYS_rt_sigtimedwait:
      tracer_.shared().words = {};
      result = tracer_.inject(
          thread, SYS_rt_sigtimedwait,
          {thread.argument(0), thread.argument(1), tracer_.address_of(&tracer_.shared().words)});
      if (result == -EAGAIN) return;
      if (result > 0 && thread.argument(1) != 0) {
        auto info = thread.load<siginfo_t>(thread.argument(1));
        signals_.correct(thread, info);
        thread.store(thread.argument(1), info);
      }
      break;
    default: return try_poll(thread);
  }
  thread.answer(result);
}

std::optional<std::vector<pollfd>> Polling::awaited(Thread& thread) {
  switch (thread.call()) {
    case SYS_pause:
    case SYS_rt_sigsuspend:
    case SYS_rt_sigtimedwait: return std::vector<pollfd>{};
    case SYS_epoll_wait:
    case SYS_epoll_pwait: return std::vector<pollfd>{{thread.int_argument(0), POLLIN, 0}};
    default: break;
  }
  std::vector<pollfd> files = polled_files(thread);
  if (is_only_input(thread, files)) return std::nullopt;
  return files;
}

/// The supervisor can take the events itself, because they hold nothing but the program's own data.
std::int64_t Polling::try_epoll(Thread& thread) {
  const int copy = waits_.copy_of(thread, thread.int_argument(0));
  if (copy < 0)
    return tracer_.inject(thread, SYS_epoll_wait,
                          {thread.argument(0), thread.argument(1), thread.argument(2), 0});
  std::array<epoll_event, kDescriptorsMax> events;
  const int count = epoll_wait(copy, events.data(), std::min(thread.int_argument(2), kDescriptorsMax), 0);
  if (count <= 0) return count == 0 ? 0 : -errno;
  const std::size_t size = static_cast<std::size_t>(count) * sizeof(epoll_event);
  return thread.write(thread.argument(1), events.data(), size) ? count : -EFAULT;
}

bool Polling::is_only_input(Thread& thread, const std::vector<pollfd>& files) {
  return std::ranges::all_of(files, [&](const pollfd& file) {
    return descriptors_.find(thread, file.fd).kind == OpenFile::Kind::Input;
  });
}

bool Polling::awaits_input(Thread& thread) {
  if (thread.wait != Wait::Io || thread.waiter != this) return false;
  std::vector<pollfd> files;
  if (thread.call() == SYS_epoll_wait || thread.call() == SYS_epoll_pwait) {
    std::ifstream entries(fmt::format("/proc/{}/fdinfo/{}", thread.tid, thread.int_argument(0)));
    for (std::string word; entries >> word;)
      if (word == "tfd:") entries >> files.emplace_back().fd;
  } else if (is_select(thread) || thread.call() == SYS_poll || thread.call() == SYS_ppoll) {
    files = polled_files(thread);
  }
  return std::ranges::any_of(files, [&](const pollfd& file) { return is_only_input(thread, {file}); });
}

void Polling::time_out(Thread& thread) {
  switch (thread.call()) {
    case SYS_poll:
    case SYS_ppoll:
    case SYS_select:
    case SYS_pselect6: {
      std::vector<pollfd> files = polled_files(thread);
      if (!thread.held_files.empty()) poll_now(thread, files);
      return finish_poll(thread, files);
    }
    case SYS_epoll_wait:
    case SYS_epoll_pwait:
    case SYS_sched_yield: return thread.answer(0);
    default: return thread.answer(-EAGAIN);
  }
}

std::vector<pollfd> Polling::polled_files(const Thread& thread) const {
  std::vector<pollfd> files;
  if (!is_select(thread)) {
    if (thread.argument(1) > tracer_.shared().polls.size()) thread.refuse("too many descriptors");
    files.resize(thread.argument(1));
    thread.read(thread.argument(0), files.data(), files.size() * sizeof(pollfd));
    for (pollfd& file : files) file.revents = 0;
    return files;
  }
  for (std::size_t set = 0; set < kSelectAsks.size(); ++set) {
    const std::uint64_t address = thread.argument(static_cast<int>(set) + 1);
    std::vector<std::uint64_t> bits = empty_select_set(thread);
    if (address == 0 || !thread.read(address, bits.data(), bits.size() * sizeof(std::uint64_t))) continue;
    for (std::size_t number = 0; number < std::min(bits.size() * 64, thread.argument(0)); ++number)
      if ((bits[number / 64] >> number % 64 & 1U) != 0)
        files.push_back({static_cast<int>(number), kSelectAsks[set], 0});
  }
  if (files.size() > tracer_.shared().polls.size()) thread.refuse("too many descriptors");
  return files;
}

/// Returns whether any of the files has an event.
bool Polling::poll_now(Thread& thread, std::vector<pollfd>& files) {
  std::vector<pollfd> copies = files;
  const auto find_copy = [&](pollfd& file) {
    return file.fd < 0 || (file.fd = waits_.copy_of(thread, file.fd)) >= 0;
  };
  // Any call inside the program takes the signals that are due, even if it names no descriptor.
  if (!thread.may_have_signal && std::ranges::all_of(copies, find_copy) &&
      poll(copies.data(), copies.size(), 0) >= 0) {
    for (std::size_t i = 0; i < files.size(); ++i) files[i].revents = copies[i].revents;
  } else {
    std::ranges::copy(files, tracer_.shared().polls.begin());
    tracer_.inject(thread, SYS_poll, {tracer_.address_of(&tracer_.shared().polls), files.size(), 0});
    std::copy_n(tracer_.shared().polls.begin(), files.size(), files.begin());
  }
  return std::ranges::any_of(files, [](const pollfd& file) { return file.revents != 0; });
}

void Polling::try_poll(Thread& thread) {
  // Only the files that it began with wake it. Then it looks at what the numbers mean by now.
  if (!thread.held_files.empty())
    if (auto awaited = thread.awaited; awaited && !poll_now(thread, *awaited)) return;
  std::vector<pollfd> files = polled_files(thread);
  if (is_only_input(thread, files)) {
    // This common case needs no call inside the program.
    if (!streams_.has_input()) return;
    for (pollfd& file : files) file.revents = static_cast<short>(file.events & (POLLIN | POLLRDNORM));
  } else {
    poll_now(thread, files);
  }
  if (std::ranges::all_of(files, [](const pollfd& file) { return file.revents == 0; })) return;
  finish_poll(thread, files);
}

void Polling::finish_poll(Thread& thread, const std::vector<pollfd>& files) {
  if (!is_select(thread)) {
    thread.write(thread.argument(0), files.data(), files.size() * sizeof(pollfd));
    return thread.answer(std::ranges::count_if(files, [](const pollfd& file) { return file.revents != 0; }));
  }
  // A descriptor that was closed during the wait counts as ready.
  if (thread.held_files.empty() &&
      std::ranges::any_of(files, [](const pollfd& file) { return (file.revents & POLLNVAL) != 0; }))
    return thread.answer(-EBADF);
  std::int64_t ready = 0;
  for (std::size_t set = 0; set < kSelectAsks.size(); ++set) {
    std::vector<std::uint64_t> bits = empty_select_set(thread);
    for (const pollfd& file : files) {
      if (file.events != kSelectAsks[set] || (file.revents & (kSelectReports[set] | POLLNVAL)) == 0) continue;
      const auto number = static_cast<std::size_t>(file.fd);
      bits[number / 64] |= std::uint64_t{1} << number % 64;
      ++ready;
    }
    if (const std::uint64_t address = thread.argument(static_cast<int>(set) + 1); address != 0)
      thread.write(address, bits.data(), bits.size() * sizeof(std::uint64_t));
  }
  // Linux reports the time that is left. A poll that was put to sleep had none.
  const std::int64_t left =
      thread.idle_polls > 0 ? 0 : std::max<std::int64_t>(0, thread.deadline - clock_.now());
  if (thread.call() == SYS_select)
    thread.store(thread.argument(4), timeval_of(left));
  else
    thread.store(thread.argument(4), timespec_of(left));
  thread.answer(ready);
}

}  // namespace pawl::sim::external
