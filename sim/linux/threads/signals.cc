#include "sim/linux/threads/signals.h"

#include <fcntl.h>
#include <fmt/format.h>
#include <sys/ptrace.h>
#include <sys/syscall.h>
#include <sys/wait.h>

#include <algorithm>
#include <array>
#include <cerrno>
#include <charconv>
#include <climits>
#include <filesystem>
#include <fstream>
#include <string>
#include <string_view>
#include <utility>

#include "sim/linux/descriptors/descriptors.h"

namespace pawl::sim::external {
namespace {

bool blocks(const Tracee& thread, int signal) {
  std::uint64_t mask = 0;
  ptrace(PTRACE_GETSIGMASK, thread.tid, sizeof mask, &mask);
  return (mask >> (signal - 1) & 1U) != 0;
}

bool is_ignored(std::uint64_t handler, int signal) {
  constexpr std::uint64_t kDefault = 0;
  constexpr std::uint64_t kIgnore = 1;
  if (handler != kDefault) return handler == kIgnore;
  return signal == SIGCHLD || signal == SIGURG || signal == SIGWINCH || signal == SIGCONT;
}

/// Whether SA_RESTART applies to a call that waits for I/O.
bool is_restartable(std::int64_t call) {
  constexpr std::array kCalls{SYS_read,     SYS_readv,   SYS_write,   SYS_writev,  SYS_wait4,
                              SYS_recvfrom, SYS_sendto,  SYS_recvmsg, SYS_sendmsg, SYS_accept,
                              SYS_accept4,  SYS_connect, SYS_waitid,  SYS_flock,   SYS_fcntl};
  return std::ranges::count(kCalls, call) > 0;
}

/// The kernel lets one process forge only negative codes for another. So a signal travels as SI_QUEUE, with
/// its own code, plus this, in si_errno.
constexpr int kCodeBias = 0x7000;

bool is_disguised(int code, int error) {
  return code == SI_QUEUE && std::abs(error - kCodeBias) <= SI_KERNEL;
}

siginfo_t disguised(siginfo_t info) {
  if (info.si_code < 0 && info.si_code != SI_TKILL) return info;
  info.si_errno = kCodeBias + std::exchange(info.si_code, SI_QUEUE);
  return info;
}

void send_signal(const Thread& thread, const siginfo_t& info) {
  siginfo_t sent = disguised(info);
  syscall(SYS_rt_tgsigqueueinfo, thread.group->pid, thread.tid, sent.si_signo, &sent);
}

void queue_signal(Thread& thread, const siginfo_t& info) {
  constexpr int kFirstRealTimeSignal = 32;
  thread.rouse();
  if (info.si_signo >= kFirstRealTimeSignal ||
      std::ranges::count(thread.signals, info.si_signo, &siginfo_t::si_signo) == 0)
    thread.signals.push_back(info);
}

bool is_terminal_stop(int signal) { return signal == SIGTSTP || signal == SIGTTIN || signal == SIGTTOU; }

/// Linux gives process 1 only the signals that it handles, those of the CPU, and a SIGKILL from outside. Its
/// own abort() would end it by another signal, so that one is let through.
bool is_withheld_from_init(const Group& group, const siginfo_t& info) {
  const int signal = info.si_signo;
  if (group.id != ThreadTable::kInitId || (signal == SIGKILL && info.si_pid == ThreadTable::kOutsideId) ||
      (signal == SIGABRT && info.si_pid == group.id))
    return false;
  const bool is_of_cpu = info.si_code > 0 && (signal == SIGSEGV || signal == SIGBUS || signal == SIGILL ||
                                              signal == SIGFPE || signal == SIGTRAP || signal == SIGSYS);
  return !is_of_cpu && has_default_action(group, signal);
}

/// The real ID of the process whose directory in /proc this descriptor is. The process may be gone.
std::optional<int> process_of_descriptor(const Thread& thread, int descriptor) {
  constexpr std::string_view kProc = "/proc/";
  std::error_code error;
  const std::string path = std::filesystem::read_symlink(descriptor_path(thread, descriptor), error);
  if (!path.starts_with(kProc) || (flags_of(thread, descriptor) & O_PATH) != 0) return std::nullopt;
  int pid = 0;
  const std::string_view rest =
      std::from_chars(path.data() + kProc.size(), path.data() + path.size(), pid).ptr;
  if (pid == 0 || (!rest.empty() && rest != " (deleted)")) return std::nullopt;
  return pid;
}

}  // namespace

bool has_default_action(const Group& group, int signal) {
  std::ifstream status(fmt::format("/proc/{}/status", group.pid));
  for (std::string line; std::getline(status, line);)
    if ((line.starts_with("SigIgn:") || line.starts_with("SigCgt:")) &&
        (std::stoull(line.substr(7), nullptr, 16) >> (signal - 1) & 1U) != 0)
      return false;
  return true;
}

siginfo_t Signals::user_signal(int number, int sender_id, int code) const {
  siginfo_t info{};
  info.si_signo = number;
  info.si_code = code;
  info.si_pid = sender_id;
  info.si_uid = sender_id == 0 ? 0 : user_;
  return info;
}

siginfo_t Signals::child_signal(const Group& child) const {
  const int status = child.status.value_or(0);
  const auto [code, value] = WIFEXITED(status)     ? std::pair<int, int>{CLD_EXITED, WEXITSTATUS(status)}
                             : WIFSIGNALED(status) ? std::pair<int, int>{CLD_KILLED, WTERMSIG(status)}
                             : WIFSTOPPED(status)  ? std::pair<int, int>{CLD_STOPPED, WSTOPSIG(status)}
                                                   : std::pair<int, int>{CLD_CONTINUED, SIGCONT};
  siginfo_t info = user_signal(SIGCHLD, child.id, code);
  info.si_status = value;
  return info;
}

/// The signal whose number is this argument. Answers the call if there is none.
std::optional<siginfo_t> Signals::requested_signal(Thread& thread, int argument, int code) const {
  const int number = thread.int_argument(argument);
  siginfo_t info = user_signal(number, thread.group->id, code);
  if (thread.call() == SYS_rt_sigqueueinfo || thread.call() == SYS_rt_tgsigqueueinfo)
    info = thread.load<siginfo_t>(thread.argument(argument + 1));
  info.si_signo = number;
  if (number >= 0 && number < NSIG) return info;
  thread.answer(-EINVAL);
  return std::nullopt;
}

void Signals::send_to_process(Thread& thread) {
  const std::optional<siginfo_t> info = requested_signal(thread, 1, SI_USER);
  if (!info) return;
  const int id = thread.int_argument(0);
  if (id == ThreadTable::kOutsideId && info->si_signo == 0) return thread.answer(0);
  if (id == ThreadTable::kOutsideId) return thread.answer(-EPERM);
  const std::int64_t job_id = id == 0 ? thread.group->job_id : -std::int64_t{id};
  bool is_found = false;
  for (ThreadTable* const command :
       threads_.signals_other_commands ? ipc_.commands : std::vector{&threads_}) {
    const Group* const named = id > 0 ? command->process_for(thread, id) : nullptr;
    for (Group* process : command->processes()) {
      const bool is_meant = id > 0     ? process == named
                            : id == -1 ? process != thread.group && process->id != ThreadTable::kInitId
                                       : process->job_id == job_id;
      is_found = is_found || is_meant;
      if (!is_meant || info->si_signo == 0 || process->has_ended) continue;
      if (command == &threads_) {
        signal_group(*process, *info);
      } else {
        command->arrived_signals.emplace_back(process->id, *info);
        ipc_.has_passed_signals = true;
      }
    }
  }
  thread.answer(is_found ? 0 : id == ThreadTable::kInitId ? -EPERM : -ESRCH);
}

void Signals::take_arrived() {
  for (const auto& [id, info] : std::exchange(threads_.arrived_signals, {}))
    if (Group* const process = threads_.find_process(id); process != nullptr && !process->has_ended)
      signal_group(*process, info);
}

void Signals::send_to_thread(Thread& thread) {
  const int id_argument = thread.call() == SYS_tkill ? 0 : 1;
  const std::optional<siginfo_t> info = requested_signal(thread, id_argument + 1, SI_TKILL);
  if (!info) return;
  Thread* const target = threads_.find(thread.int_argument(id_argument));
  if (target == nullptr || (id_argument == 1 && target->group->id != thread.int_argument(0)))
    return thread.answer(-ESRCH);
  thread.answer(0);
  if (info->si_signo != 0) signal_thread(*target, *info);
}

void Signals::send_through_descriptor(Thread& thread) {
  if (thread.int_argument(3) != 0) return thread.decline(EINVAL, "pidfd_send_signal with flags");
  const std::optional<int> pid = process_of_descriptor(thread, thread.int_argument(0));
  if (!pid) return thread.answer(-EBADF);
  std::optional<siginfo_t> info = requested_signal(thread, 1, SI_USER);
  if (!info) return;
  if (thread.argument(2) != 0) info = thread.load<siginfo_t>(thread.argument(2));
  if (info->si_signo != thread.int_argument(1)) return thread.answer(-EINVAL);
  for (Group* process : threads_.processes()) {
    if (process->pid != *pid) continue;
    if (info->si_signo != 0 && !process->has_ended) signal_group(*process, *info);
    return thread.answer(0);
  }
  thread.answer(-ESRCH);
}

void Signals::set_child_action(Thread& thread) {
  std::array<std::uint64_t, 2> action{};
  if (thread.argument(1) != 0 && thread.read(thread.argument(1), action.data(), sizeof action))
    thread.group->child_action = {action[0] == reinterpret_cast<std::uint64_t>(SIG_IGN), action[1]};
}

/// The kernel sends SIGIO during the write that causes it, which is a repeatable point.
void Signals::set_owner(Thread& thread) {
  const int id = thread.int_argument(2);
  if (id < 0) return thread.decline(EINVAL, "fcntl(F_SETOWN) with a process group");
  Thread* const owner = threads_.find(id);
  if (id != 0 && owner == nullptr) return thread.answer(-ESRCH);
  if (owner != nullptr) owner->group->gets_io_signals = threads_.may_get_io_signals = true;
  const auto pid = static_cast<std::uint64_t>(owner == nullptr ? 0 : owner->group->pid);
  thread.answer(tracer_.inject(thread, SYS_fcntl, {thread.argument(0), F_SETOWN, pid}));
}

void Signals::get_owner(Thread& thread) {
  const std::int64_t pid = tracer_.inject(thread, SYS_fcntl, {thread.argument(0), F_GETOWN});
  if (pid < 0) return thread.answer(pid);
  const auto owner = std::ranges::find(threads_.groups(), pid, &Group::pid);
  const int id = owner == threads_.groups().end() ? 0 : owner->id;
  if (thread.int_argument(1) == F_GETOWN) return thread.answer(id);
  thread.store(thread.argument(2), f_owner_ex{F_OWNER_PID, id});
  thread.answer(0);
}

void Signals::signal_thread(Thread& thread, const siginfo_t& info) {
  const bool is_blocked = blocks(thread, info.si_signo);
  if (!is_blocked && is_withheld_from_init(*thread.group, info)) return;
  if (controls_job(*thread.group, info.si_signo, is_blocked)) return;
  if (!is_blocked) return queue_signal(thread, info);
  // It stays pending in the kernel, where sigwait and signalfd find it.
  send_signal(thread, info);
  threads_.note_signal(*thread.group);
}

void Signals::signal_group(Group& group, const siginfo_t& info) {
  const auto taker = std::ranges::find_if(group.threads, [&](const auto& each) {
    return each.second->wait != Wait::Exit && !blocks(*each.second, info.si_signo);
  });
  Thread* const oldest = taker == group.threads.end() ? nullptr : taker->second;
  if (oldest != nullptr && is_withheld_from_init(group, info)) return;
  if (controls_job(group, info.si_signo, oldest == nullptr)) return;
  if (oldest != nullptr) return queue_signal(*oldest, info);
  siginfo_t sent = disguised(info);
  syscall(SYS_rt_sigqueueinfo, group.pid, sent.si_signo, &sent);
  threads_.note_signal(group);
}

/// Kills, stops or continues the process. Returns whether the signal has nothing else to do.
bool Signals::controls_job(Group& group, int signal, bool is_blocked) {
  if (signal == SIGKILL) return group.is_killed = threads_.may_have_killed = true;
  if (signal == SIGCONT && std::exchange(group.is_stopped, false)) report_to_parent(group, __W_CONTINUED);
  if (signal != SIGSTOP && (!is_terminal_stop(signal) || is_blocked || !has_default_action(group, signal)))
    return false;
  // Linux discards the signals of a terminal if nobody could continue the process.
  if ((signal == SIGSTOP || !threads_.is_orphaned(group.job_id)) && !std::exchange(group.is_stopped, true))
    report_to_parent(group, W_STOPCODE(signal));
  return true;
}

void Signals::report_to_parent(Group& child, int status) {
  child.status = status;
  // A process that goes on must try its calls again.
  threads_.note_signal(child);
  Group* const parent = threads_.find_process(child.parent_id);
  if (parent == nullptr) return;
  threads_.note_signal(*parent);
  if (!parent->child_action.is_ignored && (parent->child_action.flags & SA_NOCLDSTOP) == 0)
    signal_group(*parent, child_signal(child));
}

void Signals::deliver(Thread& thread) {
  for (const siginfo_t& info : std::exchange(thread.signals, {})) send_signal(thread, info);
}

int Signals::on_delivery(Thread& thread, int signal) {
  // A real SIGSTOP is the supervisor's own, or comes from outside the simulation.
  if (signal == SIGSTOP || (is_terminal_stop(signal) && controls_job(*thread.group, signal, false))) return 0;
  siginfo_t info{};
  if (ptrace(PTRACE_GETSIGINFO, thread.tid, nullptr, &info) != 0) return signal;
  correct(thread, info);
  if (is_withheld_from_init(*thread.group, info)) return 0;
  ptrace(PTRACE_SETSIGINFO, thread.tid, nullptr, &info);
  return signal;
}

bool Signals::is_fatal_for(const Group& group, int signal) {
  return signal != 0 && !is_ignored(0, signal) && has_default_action(group, signal);
}

void Signals::correct(const Thread& thread, siginfo_t& info) const {
  if (is_disguised(info.si_code, info.si_errno)) info.si_code = std::exchange(info.si_errno, 0) - kCodeBias;
  // The kernel names the process itself as the sender of a SIGPIPE.
  if (info.si_code == SI_USER && info.si_pid == thread.group->pid)
    info = user_signal(info.si_signo, thread.group->id, SI_USER);
}

void Signals::correct(const Thread& thread, signalfd_siginfo& info) const {
  if (is_disguised(info.ssi_code, info.ssi_errno)) {
    info.ssi_code = std::exchange(info.ssi_errno, 0) - kCodeBias;
    info.ssi_status = std::exchange(info.ssi_int, 0);
    info.ssi_ptr = 0;
  }
  if (info.ssi_code != SI_USER || std::cmp_not_equal(info.ssi_pid, thread.group->pid)) return;
  info.ssi_pid = static_cast<std::uint32_t>(thread.group->id);
  info.ssi_uid = user_;
}

void Signals::collect_io_signal(Thread& thread) {
  if (thread.wait == Wait::None || !thread.is_at_call) return;
  thread.rouse();
  // Any injected call takes the signals that the thread does not block.
  tracer_.inject(thread, SYS_getpid, {});
  thread.may_have_signal = true;
  thread.has_pending_signal.reset();
}

void Signals::interrupt(Thread& thread) {
  if (thread.wait != Wait::Futex && thread.wait != Wait::Sleep && thread.wait != Wait::Io) return;
  // The deadline of a wait for a file lock is only the time of its next try.
  const bool has_timeout =
      thread.deadline != kNoDeadline && thread.call() != SYS_flock && thread.call() != SYS_fcntl;
  bool restarts = !has_timeout && thread.transferred == 0 &&
                  (thread.wait == Wait::Futex || (thread.wait == Wait::Io && is_restartable(thread.call())));
  for (const siginfo_t& info : std::exchange(thread.signals, {})) {
    // The kernel's sigaction starts with the handler and the flags.
    tracer_.inject(thread, SYS_rt_sigaction,
                   {static_cast<std::uint64_t>(info.si_signo), 0, tracer_.address_of(&tracer_.shared().words),
                    sizeof(std::uint64_t)});
    if (is_ignored(tracer_.shared().words[0], info.si_signo)) continue;
    restarts = restarts && (tracer_.shared().words[1] & SA_RESTART) != 0;
    thread.signals.push_back(info);
  }
  if (thread.signals.empty()) return;
  if (restarts) {
    thread.restart_call();
    thread.wait = Wait::None;
    return;
  }
  if (thread.wait == Wait::Sleep) {
    const timespec left = timespec_of(std::max<std::int64_t>(0, thread.deadline - clock_.now()));
    if (thread.call() == SYS_nanosleep)
      thread.store(thread.argument(1), left);
    else if ((thread.int_argument(1) & TIMER_ABSTIME) == 0)
      thread.store(thread.argument(3), left);
  }
  thread.answer(thread.call() == SYS_sched_yield ? 0 : -EINTR);
}

bool Signals::is_let_in(Thread& thread, std::uint64_t mask_address) {
  if (mask_address == 0) return false;
  tracer_.inject(thread, SYS_rt_sigpending,
                 {tracer_.address_of(&tracer_.shared().words), sizeof(std::uint64_t)});
  return (tracer_.shared().words[0] & ~thread.load<std::uint64_t>(mask_address)) != 0;
}

}  // namespace pawl::sim::external
