// The rows of call_table.h for processes and threads.

#include <asm/prctl.h>
#include <linux/filter.h>
#include <linux/futex.h>
#include <linux/seccomp.h>
#include <sys/prctl.h>

#include <cerrno>

#include "sim/linux/call_table.h"
#include "sim/linux/kernel.h"
#include "sim/linux/machine/user_ids.h"

namespace pawl::sim::external {
namespace {

void get_process_id(Kernel&, Thread& thread) { thread.answer(thread.group->id); }
void get_parent_id(Kernel&, Thread& thread) { thread.answer(shown_parent_of(*thread.group)); }
void get_thread_id(Kernel&, Thread& thread) { thread.answer(thread.id); }

void execute_program(Kernel& kernel, Thread& thread) {
  kernel.paths.translate_program(thread);
  Processes::execute(thread);
}

void exchange_resource_limit(Kernel& kernel, Thread& thread) { exchange_limit(kernel.threads, thread); }

void set_parent_death_signal(Kernel&, Thread& thread) {
  if (thread.argument(1) >= NSIG) return thread.answer(-EINVAL);
  thread.group->parent_death_signal = thread.int_argument(1);
  thread.answer(0);
}

void set_subreaper(Kernel&, Thread& thread) {
  thread.group->adopts_orphans = thread.argument(1) != 0;
  thread.answer(0);
}

/// Programs count the capabilities by asking until this fails.
void read_bounding_set(Kernel&, Thread& thread) {
  constexpr std::uint64_t kLastCapability = 40;
  if (thread.argument(1) > kLastCapability) return thread.answer(-EINVAL);
  thread.answer(static_cast<std::int64_t>(possible_capabilities(*thread.group) >> thread.argument(1) & 1U));
}

template <auto member>
void get_process_setting(Kernel&, Thread& thread) {
  thread.store(thread.argument(1), int{thread.group->*member});
  thread.answer(0);
}

/// The kernel keeps the name too, for PR_GET_NAME.
void set_thread_name(Kernel&, Thread& thread) {
  constexpr std::size_t kNameSizeMax = 15;
  thread.name = thread.read_path(thread.argument(1)).value_or("").substr(0, kNameSizeMax);
}

/// Entry points use `chroot --userspec=USER /` to become another user.
void change_root(Kernel& kernel, Thread& thread) {
  const std::optional<CallPath> path = Paths::path_of(thread, 0);
  if (!path) return thread.answer(-Paths::error_of_path(thread, 0));
  const auto target = kernel.paths.status_of(thread, {AT_FDCWD, kernel.paths.resolve(thread, *path)}, 0);
  if (!target || !S_ISDIR(target->st_mode)) return thread.answer(target ? -ENOTDIR : -target.error());
  if (thread.group->user.effective().user != 0) return thread.answer(-EPERM);
  const auto root = kernel.paths.status_of(thread, {AT_FDCWD, "/"}, 0);
  if (root && root->st_dev == target->st_dev && root->st_ino == target->st_ino) return thread.answer(0);
  thread.decline(EPERM, "chroot to another directory than /");
}

/// Programs pass invalid arguments on purpose, to learn whether the kernel has seccomp.
void accept_seccomp_filter(Kernel&, Thread& thread) {
  constexpr std::uint64_t kHarmlessFlags =
      SECCOMP_FILTER_FLAG_TSYNC | SECCOMP_FILTER_FLAG_LOG | SECCOMP_FILTER_FLAG_SPEC_ALLOW;
  const bool is_valid = thread.call() == SYS_prctl ? thread.argument(1) == SECCOMP_MODE_FILTER
                                                   : (thread.argument(1) & ~kHarmlessFlags) == 0;
  if (!is_valid) return thread.answer(-EINVAL);
  sock_fprog filter{};
  if (!thread.read(thread.argument(2), &filter, sizeof filter)) return thread.answer(-EFAULT);
  thread.answer(filter.len == 0 || filter.len > BPF_MAXINSNS ? -EINVAL : 0);
}

CallSelector futex_operation(std::string_view name, std::uint32_t value) {
  return {"futex", name, {{1, value, static_cast<std::uint32_t>(FUTEX_CMD_MASK)}}};
}
CallSelector prctl_option(std::string_view name, std::uint32_t value) {
  return {"prctl", name, {{0, value}}};
}
CallSelector arch_option(std::string_view name, std::uint32_t value) {
  return {"arch_prctl", name, {{0, value}}};
}

constexpr std::string_view kUnenforcedFilter =
    "The filter is accepted and not enforced, because it would also apply to the supervisor's calls.";
constexpr std::string_view kOwnThread = "Concerns only the calling thread.";

}  // namespace

CallSection process_rows() {
  return {
      "Processes and threads",
      {
          simulated({"getpid"}, get_process_id, "children",
                    "IDs are simulated, and differ between hosts and starts. The entry point of an image has "
                    "the ID 1."),
          simulated({"getppid"}, get_parent_id, "orphans",
                    "The parent of an orphan is 1, or the nearest subreaper."),
          simulated({"gettid"}, get_thread_id, "thread_ids", "As `getpid`."),
          simulated({"set_tid_address"}, handler<&Processes::set_tid_address>, "children",
                    "Returns the simulated ID."),
          passed_on({"set_robust_list"}, "robust_mutex",
                    "The next owner learns that a mutex's holder has died."),
          simulated({"clone fork vfork"}, handler<&Processes::clone>, "children thread_ids fork_call",
                    "The seed decides which thread runs. Namespaces and `CLONE_PIDFD` are refused."),
          replaced({"clone3"}, ENOSYS, "The C library uses `clone`."),
          replaced({"rseq"}, ENOSYS, "The C library uses `getcpu`."),
          simulated({"execve execveat"}, execute_program, "children execute_beside_threads",
                    "The new program is simulated too."),
          simulated({"exit"}, handler<&Processes::exit_thread>, "thread_ids",
                    "Wakes the threads that join this one."),
          simulated({"exit_group"}, handler<&Processes::exit_process>, "children",
                    "When the first process of a command ends, all its others are killed."),
          simulated({"wait4 waitid"}, handler<&Family::wait>, "children stop_and_continue waiting_for_groups",
                    "Waits in simulated time."),
          simulated({"getpgrp getpgid"}, handler<&Family::get_process_group>, "process_groups",
                    "Each command starts in a process group and session of its own."),
          simulated({"setpgid"}, handler<&Family::set_process_group>, "process_groups",
                    "Decides whom `kill` and `wait4` reach."),
          simulated({"getsid"}, handler<&Family::get_session>, "sessions", "As `getpgid`."),
          simulated({"setsid"}, handler<&Family::create_session>, "sessions",
                    "As `setpgid`. It also succeeds in the first process of a command."),
          refused({"pidfd_open"}, ENOSYS, "Programs fall back to `wait4` and `kill`, as before Linux 5.3."),
          refused({"unshare setns ptrace"}, EPERM, "As in a container without privileges."),
          simulated({"chroot"}, change_root, "change_of_root",
                    "Root may name `/`, which changes nothing. Other directories are refused."),
          simulated({"seccomp", "SECCOMP_SET_MODE_FILTER", {{0, SECCOMP_SET_MODE_FILTER}}},
                    accept_seccomp_filter, "seccomp_filters", kUnenforcedFilter),
          refused({"seccomp"}, EINVAL, "As on a kernel without the operation."),
          simulated(prctl_option("PR_SET_SECCOMP", PR_SET_SECCOMP), accept_seccomp_filter, "seccomp_filters",
                    kUnenforcedFilter),
          passed_on(prctl_option("PR_GET_SECCOMP", PR_GET_SECCOMP), "seccomp_filters",
                    "Says that there is a filter from the start, as in Docker."),
          simulated({"getrlimit setrlimit prlimit64"}, exchange_resource_limit, "limits initial_limits",
                    "Limits start the same on every machine, with 4,096 descriptors, or 1,048,576 in a "
                    "container. Those on descriptors, "
                    "file sizes and memory are enforced."),
          passed_on({"personality", "query", {{0, UINT32_MAX}}}, "thread_settings",
                    "Address randomisation is always off."),

          simulated(futex_operation("FUTEX_WAIT", FUTEX_WAIT), handler<&Futexes::wait>, "futexes",
                    "Waits in simulated time, also in memory that processes share."),
          simulated(
              futex_operation("FUTEX_WAIT_BITSET", FUTEX_WAIT_BITSET), handler<&Futexes::wait>,
              "futex_queues shared_semaphore",
              "As `FUTEX_WAIT`. With `FUTEX_CLOCK_REALTIME`, the wait follows jumps of the wall clock."),
          simulated(futex_operation("FUTEX_WAKE", FUTEX_WAKE), handler<&Futexes::wake>, "futexes",
                    "Wakes the threads that have waited longest."),
          simulated(futex_operation("FUTEX_WAKE_BITSET", FUTEX_WAKE_BITSET), handler<&Futexes::wake>,
                    "futex_queues", "As `FUTEX_WAKE`."),
          simulated(futex_operation("FUTEX_REQUEUE", FUTEX_REQUEUE), handler<&Futexes::requeue>,
                    "futex_queues", "As `FUTEX_WAKE`."),
          simulated(futex_operation("FUTEX_CMP_REQUEUE", FUTEX_CMP_REQUEUE), handler<&Futexes::requeue>,
                    "futex_queues", "As `FUTEX_WAKE`."),
          unsupported({"futex"}, "priority inheritance and FUTEX_WAKE_OP are not simulated"),
          refused({"futex_waitv"}, ENOSYS, "Programs fall back to `futex`, as before Linux 5.16."),

          simulated(prctl_option("PR_SET_PDEATHSIG", PR_SET_PDEATHSIG), set_parent_death_signal,
                    "parent_death_signal", "The signal comes when the parent process ends."),
          simulated(prctl_option("PR_GET_PDEATHSIG", PR_GET_PDEATHSIG),
                    get_process_setting<&Group::parent_death_signal>, "parent_death_signal",
                    "Gives what was set."),
          simulated(prctl_option("PR_SET_CHILD_SUBREAPER", PR_SET_CHILD_SUBREAPER), set_subreaper,
                    "subreaper", "The process adopts the orphans below it."),
          simulated(prctl_option("PR_GET_CHILD_SUBREAPER", PR_GET_CHILD_SUBREAPER),
                    get_process_setting<&Group::adopts_orphans>, "subreaper", "Gives what was set."),
          simulated(prctl_option("PR_SET_NAME", PR_SET_NAME), set_thread_name, "thread_settings",
                    "A step timeout gives this name."),
          passed_on(prctl_option("PR_GET_NAME", PR_GET_NAME), "thread_settings", kOwnThread),
          passed_on(prctl_option("PR_SET_NO_NEW_PRIVS", PR_SET_NO_NEW_PRIVS), "thread_settings",
                    "It is set from the start."),
          passed_on(prctl_option("PR_GET_NO_NEW_PRIVS", PR_GET_NO_NEW_PRIVS), "thread_settings", kOwnThread),
          passed_on(prctl_option("PR_SET_KEEPCAPS", PR_SET_KEEPCAPS), "thread_settings", kOwnThread),
          passed_on(prctl_option("PR_GET_KEEPCAPS", PR_GET_KEEPCAPS), "thread_settings", kOwnThread),
          passed_on(prctl_option("PR_GET_DUMPABLE", PR_GET_DUMPABLE), "thread_settings", kOwnThread),
          ignored(prctl_option("PR_SET_DUMPABLE", PR_SET_DUMPABLE), "hints",
                  "No core is dumped anyway, and the supervisor must be able to read the program's memory."),
          ignored(prctl_option("PR_SET_PTRACER", PR_SET_PTRACER), "hints", "No debugger can attach anyway."),
          ignored(prctl_option("PR_SET_TIMERSLACK", PR_SET_TIMERSLACK), "hints",
                  "A sleep always has the default slack of 50 µs, as it may on a busy machine."),
          ignored(prctl_option("PR_SET_THP_DISABLE", PR_SET_THP_DISABLE), "hints",
                  "The size of pages changes only speed."),
          ignored(prctl_option("PR_GET_THP_DISABLE", PR_GET_THP_DISABLE), "hints",
                  "Says that huge pages are not disabled."),
          ignored(prctl_option("PR_SET_VMA", PR_SET_VMA), "hints", "Only names a mapping for debuggers."),
          simulated(prctl_option("PR_CAPBSET_READ", PR_CAPBSET_READ), read_bounding_set, "last_capability",
                    "As `capget` says for root. There are 41."),
          ignored(prctl_option("PR_CAPBSET_DROP", PR_CAPBSET_DROP), "hints", "Capabilities decide nothing."),
          ignored(prctl_option("PR_CAP_AMBIENT", PR_CAP_AMBIENT), "hints", "Capabilities decide nothing."),
          ignored(prctl_option("PR_GET_SECUREBITS", PR_GET_SECUREBITS), "hints", "Says that none is set."),
          refused({"prctl"}, EINVAL, "As on a kernel without the option."),

          passed_on(arch_option("ARCH_SET_FS", ARCH_SET_FS), "children", kOwnThread),
          passed_on(arch_option("ARCH_GET_FS", ARCH_GET_FS), "thread_settings", kOwnThread),
          passed_on(arch_option("ARCH_SET_GS", ARCH_SET_GS), "thread_settings", kOwnThread),
          passed_on(arch_option("ARCH_GET_GS", ARCH_GET_GS), "thread_settings", kOwnThread),
          replaced(arch_option("ARCH_CET_STATUS", 0x3001), EINVAL,
                   "The C library does without shadow stacks."),
          refused({"arch_prctl"}, EINVAL, "As on a kernel without the option."),
      }};
}

}  // namespace pawl::sim::external
