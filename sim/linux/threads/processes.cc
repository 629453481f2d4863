#include "sim/linux/threads/processes.h"

#include <fmt/format.h>
#include <sched.h>
#include <sys/ptrace.h>
#include <sys/syscall.h>
#include <sys/wait.h>

#include <algorithm>
#include <cerrno>
#include <cstring>
#include <filesystem>
#include <fstream>
#include <ranges>
#include <utility>

#include "core/base/check.h"

namespace pawl::sim::external {
namespace {

constexpr std::size_t kThreadsMax = 2'000;

/// These would take the child out of the simulation, or show it real IDs.
constexpr std::uint64_t kRefusedCloneFlags = CLONE_UNTRACED | CLONE_PIDFD | CLONE_NEWNS | CLONE_NEWCGROUP |
                                             CLONE_NEWUTS | CLONE_NEWIPC | CLONE_NEWUSER | CLONE_NEWPID |
                                             CLONE_NEWNET;

std::uint64_t clone_flags(const Tracee& thread) {
  if (thread.call() == SYS_clone) return thread.argument(0);
  return thread.call() == SYS_vfork ? CLONE_VM | CLONE_VFORK | SIGCHLD : SIGCHLD;
}

/// Undoes Processes::clone. The C library keeps the return address of vfork in one of these registers.
void restore_fork_call(Tracee& thread, const user_regs_struct& before) {
  thread.registers.orig_rax = before.orig_rax;
  thread.set_argument(0, before.rdi);
  thread.set_argument(1, before.rsi);
}

void inherit(Group& child, const Group& parent, std::uint64_t flags) {
  child.job_id = parent.job_id;
  child.session_id = parent.session_id;
  child.program = parent.program;
  child.exit_signal = (flags & CSIGNAL) < NSIG ? static_cast<int>(flags & CSIGNAL) : 0;
  child.child_action = parent.child_action;
  child.trap_action = parent.trap_action;
  child.limits = parent.limits;
  child.user = parent.user;
  child.container = parent.container;
}

std::string end_text(int status) {
  if (WIFEXITED(status)) return fmt::format("exited with status {}", WEXITSTATUS(status));
  const char* name = sigabbrev_np(WTERMSIG(status));
  return name != nullptr ? fmt::format("was killed by SIG{}", name)
                         : fmt::format("was killed by signal {}", WTERMSIG(status));
}

}  // namespace

void Processes::set_tid_address(Thread& thread) {
  parts_.tracer.perform(thread);
  thread.exit_futex = thread.argument(0);
  thread.answer(thread.id);
}

void Processes::clone(Thread& thread) {
  const std::uint64_t flags = clone_flags(thread);
  if ((flags & CLONE_THREAD) == 0 && !parts_.may_fork && parts_.streams.has_written_output())
    thread.refuse("child processes are simulated only while a wrapper script starts the node");
  if (parts_.threads.size() >= kThreadsMax)
    thread.refuse(fmt::format("a node may have at most {} threads", kThreadsMax));
  if ((flags & kRefusedCloneFlags) != 0)
    return thread.decline(EINVAL, fmt::format("clone with the flags {:#x}", flags & kRefusedCloneFlags));
  if ((flags & CLONE_THREAD) != 0) return;
  // The supervisor becomes the real parent. See family.h.
  thread.before_fork = thread.registers;
  if (thread.call() != SYS_clone) thread.set_argument(1, 0);
  thread.set_argument(0, flags | CLONE_PARENT);
  thread.registers.orig_rax = SYS_clone;
}

void Processes::execute(Thread& thread) {
  if (thread.tid != thread.group->pid) thread.next_tid = thread.group->pid;
}

void Processes::prepare_end(const Group* group) {
  if (group == nullptr)
    for (const Group& each : parts_.threads.groups()) prepare_end(&each);
  else
    for (const auto& [id, thread] : group->threads) parts_.futexes.abandon_robust_mutexes(*thread);
}

void Processes::exit_thread(Thread& thread) {
  parts_.futexes.abandon_robust_mutexes(thread);
  // The kernel would not report the end of a main thread before that of the others.
  if (thread.tid == thread.group->pid && thread.group->threads.size() > 1)
    parts_.clock.begin_wait(thread, Wait::Exit, kForever);
}

void Processes::on_clone(Thread& parent) {
  unsigned long message = 0;
  ptrace(PTRACE_GETEVENTMSG, parent.tid, nullptr, &message);
  const auto tid = static_cast<pid_t>(message);
  const std::optional<user_regs_struct> before = std::exchange(parent.before_fork, std::nullopt);
  if (before) restore_fork_call(parent, *before);
  const std::uint64_t flags = clone_flags(parent);
  Group& group = *parent.group;
  // By default the parent continues first, as on Linux.
  Thread& child =
      before ? parts_.threads.add_process(tid, (flags & CLONE_PARENT) != 0 ? group.parent_id : group.id)
             : parts_.threads.add_thread(tid, group);
  if (!before && parent.tid == group.pid) parent.leads_threads = true;
  parts_.tracer.await_start(child);
  child.scheduling = parent.scheduling;
  if (before) {
    restore_fork_call(child, *before);
    inherit(*child.group, group, flags);
    child.group->started_at = parts_.clock.now();
  }
  if ((flags & CLONE_PARENT_SETTID) != 0) parent.store(parent.argument(2), child.id);
  if ((flags & CLONE_CHILD_SETTID) != 0) child.store(parent.argument(3), child.id);
  if ((flags & CLONE_CHILD_CLEARTID) != 0) child.exit_futex = parent.argument(3);
  parent.new_child_id = child.id;
  if ((flags & CLONE_VFORK) != 0) parts_.clock.begin_wait(parent, Wait::Vfork, kForever);
}

void Processes::on_failed_fork(Thread& thread) {
  const auto error = static_cast<int>(-static_cast<std::int64_t>(thread.registers.rax));
  if (thread.before_fork && (error == ENOMEM || error == EAGAIN))
    throw CannotSimulate(
        fmt::format("this machine has no memory or process ID left for a child of {}; use fewer --jobs, or "
                    "raise its limits",
                    thread.group->program));
  if (const auto before = std::exchange(thread.before_fork, std::nullopt)) restore_fork_call(thread, *before);
}

void Processes::release_vfork_parent(const Group& child) {
  // Such a wait is never dormant.
  for (Thread& thread : parts_.threads.alert())
    if (thread.wait == Wait::Vfork && thread.new_child_id == child.id) thread.wait = Wait::None;
}

void Processes::on_exec(Thread& thread) {
  // The kernel has ended the other threads. It reports that for all but the main one.
  for (const auto& [id, other] : thread.group->threads)
    if (other != &thread && other->tid != thread.group->pid) parts_.tracer.reap(*other);
  parts_.threads.leave_alone(thread);
  thread.next_tid = 0;
  thread.leads_threads = false;
  thread.name.clear();
  thread.debug_registers = {};
  thread.group->has_executed = true;
  for (Credentials::Ids* const ids : {&thread.group->user.users, &thread.group->user.groups})
    (*ids)[2] = (*ids)[1];
  thread.group->child_action.flags = 0;
  if (thread.group->id == first_id_) ++first_exec_count_;
  std::getline(std::ifstream(fmt::format("/proc/{}/comm", thread.tid)), thread.group->program);
  thread.group->files.clear();
  thread.group->copies.forget(0, UINT32_MAX);
  std::erase_if(thread.group->unreported_errors, [&](int descriptor) {
    return !std::filesystem::is_symlink(fmt::format("/proc/{}/fd/{}", thread.tid, descriptor));
  });
  parts_.timers.on_exec(*thread.group);
  release_vfork_parent(*thread.group);
  parts_.threads.note_io();
  parts_.loader.prepare(thread);
}

void Processes::on_death(Thread& thread, int status) {
  Group& group = *thread.group;
  // A simulated SIGKILL goes through end_killed().
  if (WIFSIGNALED(status) && WTERMSIG(status) == SIGKILL) throw killed_from_outside();
  parts_.threads.note_io();
  if (thread.call() == SYS_exit && WIFEXITED(status) && thread.tid != group.pid) {
    Thread& main_thread = *group.threads.at(group.id);
    if (thread.exit_futex != 0) parts_.futexes.wake_all(main_thread, thread.exit_futex);
    parts_.threads.remove_thread(thread);
    if (main_thread.wait == Wait::Exit && group.threads.size() == 1) main_thread.wait = Wait::None;
    return;
  }
  end_process(group, status, &thread);
}

void Processes::end_killed() {
  std::list<Group>& groups = parts_.threads.groups();
  for (auto group = groups.begin();
       (group = std::ranges::find_if(groups, &Group::is_killed)) != groups.end();) {
    prepare_end(&*group);
    kill(group->pid, SIGKILL);
    end_process(*group, SIGKILL, nullptr);
  }
}

/// The process is dying, and the kernel has reported the end of `reaped`, which may be null.
void Processes::end_process(Group& group, int status, const Thread* reaped) {
  // Whether there is a core dump depends on the real machine.
  status &= ~WCOREFLAG;
  if (group.id == first_id_ && !awaits_all_) {
    if (!parts_.keeps_background || parts_.threads.groups().size() == 1) return finish(status);
    set_end(status);
  }
  if (group.id == first_id_) first_status_ = status;
  if (awaits_all_ && group.creator_id == first_id_ && first_exec_count_ == 1) child_status_ = status;
  // The main thread comes last, because the kernel reports its end only after those of the others.
  for (const auto& [id, thread] : std::views::reverse(group.threads))
    if (thread != reaped) parts_.tracer.reap(*thread);
  release_vfork_parent(group);
  parts_.timers.on_exit(group);
  parts_.threads.end_process(group);
  parts_.family.on_end(group, status);
  if (parts_.threads.size() > 0) return;
  PAWL_CHECK(first_status_.has_value());
  finish(WIFSIGNALED(*first_status_) ? child_status_.value_or(*first_status_) : *first_status_);
}

void Processes::set_end(int status) {
  end_ = end_text(status);
  was_killed_ = !WIFEXITED(status);
  exit_code_ = WIFEXITED(status) ? WEXITSTATUS(status) : 128 + WTERMSIG(status);
}

void Processes::finish(int status) {
  prepare_end(nullptr);
  parts_.tracer.kill_all();
  parts_.tracer.check_launch();
  set_end(status);
  while (!parts_.threads.groups().empty()) {
    parts_.timers.on_exit(parts_.threads.groups().front());
    parts_.threads.end_process(parts_.threads.groups().front());
  }
}

}  // namespace pawl::sim::external
