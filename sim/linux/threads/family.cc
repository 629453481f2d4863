#include "sim/linux/threads/family.h"

#include <sys/syscall.h>
#include <sys/wait.h>

#include <algorithm>
#include <cerrno>
#include <climits>
#include <set>

#include "sim/linux/time/cpu_clocks.h"

namespace pawl::sim::external {
namespace {

/// The arguments of wait4, or of waitid, in the terms of waitid.
struct WaitRequest {
  int kind = P_ALL;
  int id = 0;
  int options = 0;

  bool covers(const Group& child) const {
    return kind == P_ALL || id == (kind == P_PID ? child.id : child.job_id);
  }
  bool wants(int status) const {
    return (options & (WIFSTOPPED(status) ? WSTOPPED : WIFCONTINUED(status) ? WCONTINUED : WEXITED)) != 0;
  }
};

WaitRequest wait_request(const Thread& thread) {
  const int first = thread.int_argument(0);
  WaitRequest request{first, thread.int_argument(1), thread.int_argument(3)};
  if (thread.call() == SYS_wait4) {
    const int kind = first == -1 ? P_ALL : first > 0 ? P_PID : P_PGID;
    request = {kind, std::abs(std::max(first, -INT_MAX)), thread.int_argument(2) | WEXITED};
  }
  if (request.kind == P_PGID && request.id == 0) request.id = thread.group->job_id;
  return request;
}

bool is_valid_wait(const Thread& thread) {
  constexpr unsigned kCommon = WNOHANG | WSTOPPED | WCONTINUED | __WNOTHREAD | __WALL | __WCLONE;
  if (thread.call() == SYS_wait4) return (static_cast<unsigned>(thread.argument(2)) & ~kCommon) == 0;
  const WaitRequest request = wait_request(thread);
  return (static_cast<unsigned>(request.options) & ~(kCommon | WEXITED | WNOWAIT)) == 0 &&
         (request.options & (WEXITED | WSTOPPED | WCONTINUED)) != 0 &&
         (request.kind == P_ALL || ((request.kind == P_PID || request.kind == P_PGID) && request.id > 0));
}

}  // namespace

void Family::get_process_group(Thread& thread) {
  const Group* process =
      threads_.process_for(thread, thread.call() == SYS_getpgrp ? 0 : thread.int_argument(0));
  thread.answer(process == nullptr ? -ESRCH : process->job_id);
}

void Family::get_session(Thread& thread) {
  const Group* process = threads_.process_for(thread, thread.int_argument(0));
  thread.answer(process == nullptr ? -ESRCH : process->session_id);
}

void Family::set_process_group(Thread& thread) {
  const Group& caller = *thread.group;
  if (thread.int_argument(1) < 0) return thread.answer(-EINVAL);
  Group* const process = threads_.process_for(thread, thread.int_argument(0));
  if (process == nullptr || (process != &caller && process->parent_id != caller.id))
    return thread.answer(-ESRCH);
  if (process->session_id != caller.session_id) return thread.answer(-EPERM);
  if (process != &caller && process->has_executed) return thread.answer(-EACCES);
  const int job_id = thread.int_argument(1) == 0 ? process->id : thread.int_argument(1);
  // A command must be able to do what it could if a shell had started it.
  if (process->parent_id == ThreadTable::kOutsideId && job_id == process->id) return thread.answer(0);
  const auto is_member = [&](const Group* each) {
    return each->job_id == job_id && each->session_id == caller.session_id;
  };
  if (process->session_id == process->id ||
      (job_id != process->id && std::ranges::none_of(threads_.processes(), is_member)))
    return thread.answer(-EPERM);
  process->job_id = job_id;
  thread.answer(0);
}

void Family::create_session(Thread& thread) {
  Group& caller = *thread.group;
  // The first process leads a session from the start.
  if (caller.parent_id != ThreadTable::kOutsideId &&
      std::ranges::count(threads_.processes(), caller.id, &Group::job_id) > 0)
    return thread.answer(-EPERM);
  thread.answer(caller.session_id = caller.job_id = caller.id);
}

void Family::wait(Thread& thread) {
  if (!is_valid_wait(thread)) return thread.answer(-EINVAL);
  waits_.begin(thread, *this, kForever);
}

void Family::try_call(Thread& thread) {
  const WaitRequest request = wait_request(thread);
  bool may_report = false;
  for (Group* child : threads_.processes()) {
    if (child->parent_id != thread.group->id || !request.covers(*child)) continue;
    if (child->status && request.wants(*child->status)) return report_child(thread, *child);
    may_report = may_report || !child->has_ended;
  }
  if (!may_report) return thread.answer(-ECHILD);
  if ((request.options & WNOHANG) == 0) return;
  if (thread.call() == SYS_waitid) thread.store(thread.argument(2), siginfo_t{});
  thread.answer(0);
}

void Family::report_child(Thread& thread, Group& child) {
  const bool is_waitid = thread.call() == SYS_waitid;
  const bool only_looks = (wait_request(thread).options & WNOWAIT) != 0;
  const std::int64_t cpu_time = child.cpu_time + child.children_cpu_time;
  if (is_waitid)
    thread.store(thread.argument(2), signals_.child_signal(child));
  else
    thread.store(thread.argument(1), child.status.value_or(0));
  thread.store(thread.argument(is_waitid ? 4 : 3), usage_of(cpu_time));
  thread.answer(is_waitid ? 0 : child.id);
  if (only_looks) return;
  child.status.reset();
  if (!child.has_ended) return;
  thread.group->children_cpu_time += cpu_time;
  threads_.remove_zombie(child);
}

void Family::on_end(Group& process, int status) {
  process.status = status;
  const int adopter = adopter_for(process);
  // Only the process groups that this process has tied to their session can become orphans.
  std::set<int> jobs;
  const auto note_tie = [&](const Group* parent, const Group& child) {
    if (parent != nullptr && parent->session_id == child.session_id && parent->job_id != child.job_id)
      jobs.insert(child.job_id);
  };
  note_tie(threads_.find_process(process.parent_id), process);
  for (Group* child : threads_.processes()) {
    if (child->parent_id != process.id) continue;
    note_tie(&process, *child);
    child->parent_id = adopter;
    child->exit_signal = SIGCHLD;
    if (child->has_ended)
      notify_parent(*child);
    else if (child->parent_death_signal != 0)
      signals_.signal_group(*child, signals_.user_signal(child->parent_death_signal, process.id, SI_USER));
  }
  notify_parent(process);
  for (const int job_id : jobs) hang_up_if_orphaned(job_id);
  // Its descriptors have closed.
  threads_.note_io();
}

int Family::adopter_for(const Group& process) {
  const Group* ancestor = threads_.find_process(process.parent_id);
  while (ancestor != nullptr && !ancestor->adopts_orphans)
    ancestor = threads_.find_process(ancestor->parent_id);
  return ancestor == nullptr ? ThreadTable::kInitId : ancestor->id;
}

void Family::notify_parent(Group& zombie) {
  Group* const parent = threads_.find_process(zombie.parent_id);
  if (parent != nullptr) threads_.note_signal(*parent);
  if (parent != nullptr && zombie.exit_signal != 0 && !parent->child_action.is_ignored) {
    siginfo_t info = signals_.child_signal(zombie);
    info.si_signo = zombie.exit_signal;
    signals_.signal_group(*parent, info);
  }
  if (parent == nullptr || parent->child_action.is_ignored ||
      (parent->child_action.flags & SA_NOCLDWAIT) != 0)
    threads_.remove_zombie(zombie);
}

/// Nobody would be left to continue its stopped processes.
void Family::hang_up_if_orphaned(int job_id) {
  const auto is_stopped = [&](const Group& each) { return each.job_id == job_id && each.is_stopped; };
  if (!threads_.is_orphaned(job_id) || std::ranges::none_of(threads_.groups(), is_stopped)) return;
  for (Group& member : threads_.groups())
    for (const int signal : {SIGHUP, SIGCONT})
      if (member.job_id == job_id) signals_.signal_group(member, signals_.user_signal(signal, 0, SI_KERNEL));
}

}  // namespace pawl::sim::external
