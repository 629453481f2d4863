#include "sim/linux/threads/trap_signal.h"

#include <fcntl.h>
#include <fmt/format.h>
#include <sys/syscall.h>

#include <cerrno>
#include <charconv>
#include <cstring>

namespace pawl::sim::external {
namespace {

constexpr std::uint64_t kDefaultHandler = 0;
constexpr std::uint64_t kIgnoringHandler = 1;
/// It is never called.
constexpr std::uint64_t kPlaceholderHandler = 2;
constexpr std::uint64_t kTrapBit = std::uint64_t{1} << (SIGTRAP - 1);

SignalAction guarded(SignalAction action) {
  action.handler = std::max(action.handler, kPlaceholderHandler);
  action.flags &= ~std::uint64_t{SA_RESETHAND};
  return action;
}

/// This is asked at each breakpoint, and `stat` takes a fraction of the time of `status`.
bool catches_traps(Group& group) {
  constexpr int kCaughtSignalsField = 34;
  if (!group.stat_file.is_open())
    group.stat_file =
        FileDescriptor(open(fmt::format("/proc/{0}/task/{0}/stat", group.pid).c_str(), O_RDONLY | O_CLOEXEC));
  std::array<char, 1024> buffer{};
  const ssize_t size = pread(group.stat_file.get(), buffer.data(), buffer.size(), 0);
  require_success(size > 0, "reading a program's signal handlers in /proc");
  std::string_view rest(buffer.data(), static_cast<std::size_t>(size));
  // The second field is the program's name in brackets.
  rest.remove_prefix(rest.rfind(')') + 1);
  for (int field = 2; field < kCaughtSignalsField; ++field) rest.remove_prefix(rest.find(' ') + 1);
  std::uint64_t caught = 0;
  std::from_chars(rest.data(), rest.data() + rest.size(), caught);
  return (caught & kTrapBit) != 0;
}

}  // namespace

void TrapSignal::guard(Thread& thread) {
  // Another thread may have become the main one.
  thread.group->stat_file = FileDescriptor();
  std::optional<SignalAction>& action = thread.group->trap_action;
  action = {.handler = action && action->handler == kIgnoringHandler ? kIgnoringHandler : kDefaultHandler};
  set_real_action(thread, guarded(*action));
}

void TrapSignal::set_action(Thread& thread) {
  std::optional<SignalAction>& action = thread.group->trap_action;
  if (!action) return;
  const SignalAction before = *action;
  SignalAction wanted = before;
  if (thread.argument(3) != sizeof wanted.mask) return thread.answer(-EINVAL);
  if (thread.argument(1) != 0 && !thread.read(thread.argument(1), &wanted, sizeof wanted))
    return thread.answer(-EFAULT);
  action = wanted;
  if (thread.argument(1) != 0) set_real_action(thread, guarded(wanted));
  const bool has_stored = thread.argument(2) == 0 || thread.write(thread.argument(2), &before, sizeof before);
  thread.answer(has_stored ? 0 : -EFAULT);
}

TrapSignal::Trap TrapSignal::read(const Thread& thread) {
  Trap trap{.was_blocked = !catches_traps(*thread.group)};
  ptrace(PTRACE_GETSIGINFO, thread.tid, nullptr, &trap.info);
  return trap;
}

void TrapSignal::undo(Thread& thread, const Trap& trap) {
  if (!trap.was_blocked) return;
  std::uint64_t mask = 0;
  ptrace(PTRACE_GETSIGMASK, thread.tid, sizeof mask, &mask);
  mask |= kTrapBit;
  ptrace(PTRACE_SETSIGMASK, thread.tid, sizeof mask, &mask);
  set_real_action(thread, guarded(thread.group->trap_action.value()));
  if (trap.info.si_code <= 0) thread.signals.push_back(trap.info);
}

bool TrapSignal::pass_on(Thread& thread, const Trap& trap) {
  SignalAction& action = thread.group->trap_action.value();
  // The kernel has reset the action, and the process dies as on Linux.
  if (trap.was_blocked) return true;
  if (action.handler > kIgnoringHandler) {
    if ((action.flags & SA_RESETHAND) != 0) action.handler = kDefaultHandler;
    return true;
  }
  if (action.handler == kIgnoringHandler && !trap.is_forced()) return false;
  thread.group->trap_action.reset();
  set_real_action(thread, {});
  thread.signals.push_back(trap.info);
  return false;
}

void TrapSignal::set_real_action(Thread& thread, const SignalAction& action) {
  auto& words = tracer_.shared().words;
  std::memcpy(words.data(), &action, sizeof action);
  tracer_.inject(thread, SYS_rt_sigaction, {SIGTRAP, tracer_.address_of(&words), 0, sizeof action.mask});
}

}  // namespace pawl::sim::external
