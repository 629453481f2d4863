#include "sim/linux/tracing/tracer.h"

#include <fcntl.h>
#include <fmt/format.h>
#include <linux/seccomp.h>
#include <sys/personality.h>
#include <sys/prctl.h>
#include <sys/ptrace.h>
#include <sys/resource.h>
#include <sys/stat.h>
#include <sys/syscall.h>
#include <sys/uio.h>
#include <sys/wait.h>

#include <algorithm>
#include <array>
#include <cerrno>
#include <climits>
#include <cstring>
#include <system_error>
#include <utility>

#include "sim/linux/machine/resource_limits.h"
#include "sim/linux/tracing/call_filter.h"
#include "sim/linux/tracing/container_entry.h"

namespace pawl::sim::external {
namespace {

constexpr std::array kArgumentRegisters{&user_regs_struct::rdi, &user_regs_struct::rsi,
                                        &user_regs_struct::rdx, &user_regs_struct::r10,
                                        &user_regs_struct::r8,  &user_regs_struct::r9};

enum LaunchStage : std::int32_t { kNotFailed, kPreparing, kMounting, kTracing, kFiltering, kExecuting };

std::vector<char*> pointers_to(const std::vector<std::string>& words) {
  std::vector<char*> pointers;
  for (const std::string& word : words) pointers.push_back(const_cast<char*>(word.c_str()));
  pointers.push_back(nullptr);
  return pointers;
}

/// Everything is prepared before the fork, because the child must not allocate.
struct Launch {
  const ProcessSetup& setup;
  StandardStreams streams;
  SharedData& shared;
  std::vector<char*> arguments = pointers_to(setup.program.arguments);
  std::vector<char*> environment = pointers_to(setup.program.environment);
  const std::vector<sock_filter>& filter =
      call_filter(setup.host != nullptr ? FilterKind::Networked : FilterKind::Plain);
  std::string directory = setup.container() != nullptr
                              ? setup.program.directory
                              : setup.directory + (setup.host != nullptr ? setup.host->mounts.front() : "");
  std::optional<ContainerEntry> container =
      setup.container() != nullptr ? std::optional(ContainerEntry(*setup.container(), setup.program))
                                   : std::nullopt;
  pid_t parent = getpid();

  void require(bool is_ok, LaunchStage stage) const {
    if (is_ok) return;
    shared.failed_errno = errno;
    shared.failed_stage = stage;
    _exit(127);
  }

  /// So that the program starts in the same state wherever the simulator was started.
  static void reset_inherited_state() {
    for (int signal = 1; signal < NSIG; ++signal) std::signal(signal, SIG_DFL);
    sigset_t none;
    sigemptyset(&none);
    sigprocmask(SIG_SETMASK, &none, nullptr);
    umask(022);
    rlimit files{};
    getrlimit(RLIMIT_NOFILE, &files);
    if (syscall(SYS_close_range, 3, ~0U, 0) != 0)
      for (rlim_t number = 3; number < std::min<rlim_t>(files.rlim_cur, 65'536); ++number)
        close(static_cast<int>(number));
    apply_initial_limits();
    const rlimit no_core_files{0, 0};
    setrlimit(RLIMIT_CORE, &no_core_files);
    personality(ADDR_NO_RANDOMIZE);
  }

  [[noreturn]] void become_program() {
    // This covers the time until PTRACE_O_EXITKILL is set.
    require(prctl(PR_SET_PDEATHSIG, SIGKILL) == 0 && getppid() == parent, kPreparing);
    if (container) {
      if (!setup.container()->settings.has_input && !setup.program.is_of_user)
        streams.input = open("/dev/null", O_RDONLY);
      require(container->enter(), kMounting);
    }
    require(setpgid(0, 0) == 0 && chdir(directory.c_str()) == 0, kPreparing);
    const char* const path = container ? container->find_program() : setup.program.path.c_str();
    require(dup2(streams.input, 0) == 0 && dup2(streams.output, 1) == 1 && dup2(streams.error, 2) == 2,
            kPreparing);
    reset_inherited_state();
    require(ptrace(PTRACE_TRACEME, 0, nullptr, nullptr) == 0, kTracing);
    kill(getpid(), SIGSTOP);
    require(prctl(PR_SET_TSC, PR_TSC_SIGSEGV) == 0, kPreparing);
    const sock_fprog code{static_cast<unsigned short>(filter.size()),
                          const_cast<sock_filter*>(filter.data())};
    require(
        prctl(PR_SET_NO_NEW_PRIVS, 1, 0, 0, 0) == 0 && prctl(PR_SET_SECCOMP, SECCOMP_MODE_FILTER, &code) == 0,
        kFiltering);
    execve(path, arguments.data(), environment.data());
    require(false, kExecuting);
    _exit(127);
  }
};

CannotSimulate ptrace_refused(const std::string& reason) {
  return CannotSimulate(fmt::format(
      "ptrace is refused ({}); external nodes need it: do not run under a debugger or strace -f, and check "
      "kernel.yama.ptrace_scope and the container's seccomp profile",
      reason));
}

}  // namespace

CannotSimulate killed_from_outside() {
  return CannotSimulate(
      "a program was killed from outside the simulation, probably for lack of memory; use fewer --jobs, "
      "raise "
      "the machine's limit, or set TMPDIR to a directory on a disk");
}

bool can_fix_addresses() {
  const int before = personality(0xffffffff);
  if (before < 0 || personality(ADDR_NO_RANDOMIZE) < 0) return false;
  personality(static_cast<unsigned long>(before));
  return true;
}

std::uint64_t Tracee::argument(int index) const {
  return registers.*kArgumentRegisters[static_cast<std::size_t>(index)];
}

void Tracee::set_argument(int index, std::uint64_t value) {
  registers.*kArgumentRegisters[static_cast<std::size_t>(index)] = value;
  are_registers_changed = true;
}

std::optional<std::string> Tracee::read_path(std::uint64_t address) const {
  // Aligned pieces never reach into a page that may not be mapped.
  std::array<char, 256> piece{};
  for (std::string path; path.size() < PATH_MAX;) {
    const std::size_t size = piece.size() - (address + path.size()) % piece.size();
    if (!read(address + path.size(), piece.data(), size)) break;
    const std::size_t length = strnlen(piece.data(), size);
    path.append(piece.data(), length);
    if (length < size) return path;
  }
  return std::nullopt;
}

void Tracee::set_result(std::int64_t result) {
  registers.orig_rax = ~0ULL;
  registers.rax = static_cast<std::uint64_t>(result);
  are_registers_changed = true;
}

void Tracee::restart_call() {
  set_result(call());
  registers.rip -= kSyscallInstructionSize;
}

bool Tracee::read(std::uint64_t address, void* data, std::size_t size) const {
  const iovec here{data, size};
  const iovec there{reinterpret_cast<void*>(address), size};
  const ssize_t count = process_vm_readv(tid, &here, 1, &there, 1, 0);
  require_success(count >= 0 || errno == EFAULT || errno == ESRCH, "process_vm_readv");
  return count == static_cast<ssize_t>(size);
}

bool Tracee::write(std::uint64_t address, const void* data, std::size_t size) const {
  const iovec here{const_cast<void*>(data), size};
  const iovec there{reinterpret_cast<void*>(address), size};
  const ssize_t count = process_vm_writev(tid, &here, 1, &there, 1, 0);
  require_success(count >= 0 || errno == EFAULT || errno == ESRCH, "process_vm_writev");
  return count == static_cast<ssize_t>(size);
}

Tracer::Tracer(const ProcessSetup& setup, const StandardStreams& streams, const SharedImage& image)
    : image_(image), program_path_(setup.program.path) {
  Launch launch{setup, streams, image.data()};
  first_ = fork();
  require_success(first_ >= 0, "fork");
  if (first_ == 0) launch.become_program();
  int status = 0;
  while (waitpid(first_, &status, __WALL) < 0 && errno == EINTR) {
  }
  if (!WIFSTOPPED(status)) {
    check_launch();
    throw ptrace_refused("the process was killed when it asked to be traced");
  }
  constexpr long kOptions = PTRACE_O_EXITKILL | PTRACE_O_TRACESECCOMP | PTRACE_O_TRACESYSGOOD |
                            PTRACE_O_TRACEEXEC | PTRACE_O_TRACECLONE | PTRACE_O_TRACEFORK |
                            PTRACE_O_TRACEVFORK;
  if (ptrace(PTRACE_SETOPTIONS, first_, nullptr, kOptions) == 0) return;
  const std::string reason = std::generic_category().message(errno);
  kill_all();
  throw ptrace_refused(reason);
}

void Tracer::check_launch() const {
  const SharedData& shared = image_.data();
  if (shared.failed_stage == kNotFailed) return;
  const std::string reason = std::generic_category().message(shared.failed_errno);
  if (shared.failed_stage == kTracing) throw ptrace_refused(reason);
  if (shared.failed_stage == kMounting)
    throw CannotSimulate(fmt::format("cannot mount the volumes for {}: {}", program_path_, reason));
  if (shared.failed_stage == kFiltering)
    throw CannotSimulate(fmt::format("seccomp filters are refused ({}); external nodes need them", reason));
  const bool is_about_format =
      shared.failed_stage == kExecuting && (shared.failed_errno == ENOENT || shared.failed_errno == ENOEXEC);
  throw CannotSimulate(
      fmt::format("cannot run {}: {}{}", program_path_, reason,
                  is_about_format ? "; check its #! line, or name its interpreter first" : ""));
}

void Tracer::kill_all() {
  if (std::exchange(is_over_, true)) return;
  kill(-first_, SIGKILL);
  while (waitpid(-first_, nullptr, __WALL) > 0 || errno == EINTR) {
  }
}

int Tracer::wait_for(Tracee& thread) {
  if (const auto early = early_statuses_.extract(thread.tid)) return early.mapped();
  // Waiting for any thread makes the kernel look at those of all hosts. But a main thread's death is reported
  // only after its other threads are reaped.
  const pid_t wanted = thread.leads_threads || thread.next_tid != 0 ? -first_ : thread.tid;
  while (true) {
    int status = 0;
    const pid_t found = waitpid(wanted, &status, __WALL);
    if (found == thread.next_tid && event_of(status) == PTRACE_EVENT_EXEC) thread.tid = found;
    if (found == thread.tid) return status;
    require_success(found > 0 || errno == EINTR, "waitpid");
    if (found > 0) early_statuses_[found] = status;
  }
}

void Tracer::await_start(Tracee& thread) {
  wait_for(thread);
  ptrace(PTRACE_GETREGS, thread.tid, nullptr, &thread.registers);
}

void Tracer::reap(Tracee& thread) {
  while (WIFSTOPPED(wait_for(thread))) {
  }
}

int Tracer::restart(Tracee& thread, __ptrace_request request, int signal) {
  // These calls fail only for a thread that has been killed, which the wait then reports.
  if (std::exchange(thread.are_registers_changed, false))
    ptrace(PTRACE_SETREGS, thread.tid, nullptr, &thread.registers);
  ptrace(request, thread.tid, nullptr, static_cast<long>(signal));
  const int status = wait_for(thread);
  thread.is_at_call = WIFSTOPPED(status) && event_of(status) == PTRACE_EVENT_SECCOMP;
  if (WIFSTOPPED(status)) ptrace(PTRACE_GETREGS, thread.tid, nullptr, &thread.registers);
  return status;
}

int Tracer::resume(Tracee& thread, int signal) { return restart(thread, PTRACE_CONT, signal); }

int Tracer::single_step(Tracee& thread) { return restart(thread, PTRACE_SINGLESTEP, 0); }

int Tracer::finish_call(Tracee& thread) { return restart(thread, PTRACE_SYSCALL, 0); }

std::int64_t Tracer::inject(Tracee& thread, std::int64_t call, std::initializer_list<std::uint64_t> arguments,
                            std::uint64_t stub) {
  const user_regs_struct saved = thread.registers;
  const bool was_at_call = thread.is_at_call;
  (was_at_call ? thread.registers.orig_rax : thread.registers.rax) = static_cast<std::uint64_t>(call);
  thread.registers.rip = stub + (was_at_call ? kSyscallInstructionSize : 0);
  std::size_t index = 0;
  for (const std::uint64_t argument : arguments) thread.registers.*kArgumentRegisters[index++] = argument;
  thread.are_registers_changed = true;
  do {
    const int status = resume(thread);
    if (!WIFSTOPPED(status) || WSTOPSIG(status) == SIGSEGV) throw killed_from_outside();
    // A real SIGSTOP is the supervisor's own, or comes from outside the simulation.
    if (event_of(status) == 0 && WSTOPSIG(status) != SIGSTOP)
      ptrace(PTRACE_GETSIGINFO, thread.tid, nullptr, &thread.signals.emplace_back());
  } while (!thread.is_at_call || thread.call() != kReportCall);
  const auto result = static_cast<std::int64_t>(thread.argument(0));
  thread.registers = saved;
  thread.is_at_call = was_at_call;
  thread.are_registers_changed = true;
  return result;
}

std::int64_t Tracer::perform(Tracee& thread) { return inject(thread, thread.call(), {}); }

std::int64_t Tracer::open_own_file(Tracee& thread, int descriptor, int flags) {
  auto& words = shared().words;
  const std::string path = fmt::format("/proc/{}/fd/{}", getpid(), descriptor);
  std::memcpy(words.data(), path.c_str(), path.size() + 1);
  const std::int64_t result =
      inject(thread, SYS_open, {address_of(&words), static_cast<std::uint64_t>(flags)});
  // The path differs between runs, so it must not stay in the program's memory.
  words = {};
  return result;
}

}  // namespace pawl::sim::external
