#include "sim/linux/debugger/run_control.h"

#include <sys/syscall.h>
#include <sys/wait.h>

#include <algorithm>
#include <array>
#include <ranges>

#include "sim/linux/debugger/gdb_connection.h"
#include "sim/linux/memory/memory_map.h"

namespace pawl::sim::external {
namespace {

constexpr char kTrapInstruction = '\xcc';

/// The first bytes at the address. There are fewer where the mapping ends.
std::string code_at(const FileDescriptor& memory, std::uint64_t address) {
  std::array<char, 8> code{};
  const ssize_t count = pread(memory.get(), code.data(), code.size(), static_cast<off_t>(address));
  return {code.data(), static_cast<std::size_t>(std::max<ssize_t>(count, 0))};
}

bool put_code_byte(const FileDescriptor& memory, std::uint64_t address, char byte) {
  return pwrite(memory.get(), &byte, 1, static_cast<off_t>(address)) == 1;
}

/// Returns nothing if the thread has stopped for something other than a trap of the CPU.
std::optional<TrapSignal::Trap> forced_trap_of(const Thread& thread, std::optional<int> status) {
  if (!status || !WIFSTOPPED(*status) || event_of(*status) != 0 || WSTOPSIG(*status) != SIGTRAP)
    return std::nullopt;
  const TrapSignal::Trap trap = TrapSignal::read(thread);
  return trap.is_forced() ? std::optional(trap) : std::nullopt;
}

/// Some CPUs report a debug register of the next instruction together with the trap that ends this one. The
/// kernel then suppresses it once. Only gdb sees that trap, so the register must fire again.
void rearm_next_instruction(Thread& thread) {
  if (!thread.debug_registers.breaks_at(thread.registers.rip)) return;
  thread.registers.eflags &= ~kResumeFlag;
  thread.are_registers_changed = true;
}

}  // namespace

bool RunControl::add_breakpoint(const Thread& thread, std::uint64_t address) {
  const FileDescriptor memory = open_memory_of(thread.tid);
  std::string code = code_at(memory, address);
  if (code.empty() || !put_code_byte(memory, address, code.front())) return false;
  breakpoints_[address] = std::move(code);
  return true;
}

/// Each action is a letter, perhaps a signal, and perhaps a colon and a thread. The program gets its own
/// signals whatever gdb says.
bool RunControl::set_actions(std::string_view actions) {
  std::set<int> named;
  std::optional<Step> step;
  bool resumes_all = false;
  for (const auto part : std::views::split(actions, ';')) {
    const std::string_view action(part.data(), part.size());
    if (action.find_first_of("cCsS") != 0) return false;
    const bool steps = action.front() == 's' || action.front() == 'S';
    const std::size_t colon = action.find(':');
    if (!steps && (colon == std::string_view::npos || action.ends_with(":-1"))) {
      resumes_all = true;
      continue;
    }
    const std::vector<std::uint64_t> id = parse_hex_numbers(action.substr(colon + 1), 1);
    if (id.empty() || id.front() > INT32_MAX) return false;
    named.insert(static_cast<int>(id.front()));
    if (steps) step = Step{static_cast<int>(id.front())};
  }
  if (!resumes_all && named.empty()) return false;
  resumed_ = resumes_all ? std::set<int>() : std::move(named);
  step_ = step;
  return true;
}

RunControl::Stop RunControl::run(Kernel& kernel, SpinLoops& spins, Thread& thread, int signal) {
  // A process that is no longer guarded is dying of SIGTRAP.
  if (!is_resumed(thread) || !thread.group->trap_action) return {.status = spins.resume(thread, signal)};
  watchpoints_.arm(thread);
  const Stop stop = step_or_run(kernel, spins, thread, signal);
  const std::optional<std::uint64_t> used = watchpoints_.disarm(thread);
  if (!used) return stop;
  if (stop.cause == Stop::Cause::Program) {
    const std::optional<TrapSignal::Trap> trap = forced_trap_of(thread, stop.status);
    if (!trap || trap->info.si_code != TRAP_HWBKPT) return stop;
    rearm_next_instruction(thread);
    kernel.trap_signal.undo(thread, *trap);
  }
  return {.cause = Stop::Cause::Watchpoint, .address = *used};
}

RunControl::Stop RunControl::step_or_run(Kernel& kernel, SpinLoops& spins, Thread& thread, int signal) {
  if (!step_ || step_->thread != thread.id) return run_to_breakpoint(kernel, spins, thread, signal, {});
  while (true) {
    plan_step(thread, signal);
    if (!step_->until) return single_step(kernel, thread);
    const Stop stop = run_to_breakpoint(kernel, spins, thread, std::exchange(signal, 0), step_->until);
    if (stop.cause != Stop::Cause::Step || thread.registers.rip != step_->from) return stop;
    // It has only come back from a call or from a signal handler.
    step_->until.reset();
  }
}

/// The CPU's single step would enter a signal handler, would be lost in a call, and would show in the flags
/// that `syscall` and `pushf` store. A breakpoint takes its place there.
void RunControl::plan_step(const Thread& thread, int signal) {
  const std::uint64_t here = thread.registers.rip;
  if (!step_->from) step_->from = here;
  if (step_->until) return;
  const auto code = thread.load<std::array<std::uint8_t, 2>>(here);
  // A thread that has moved on has had its instruction emulated.
  if (signal != 0 || thread.is_at_call || thread.call() >= 0 || here != step_->from ||
      breakpoints_.contains(here))
    step_->until = here;
  else if (code[0] == 0x0f && code[1] == 0x05 && thread.registers.rax != SYS_rt_sigreturn)
    step_->until = here + kSyscallInstructionSize;
  else if (code[0] == 0x9c || code[0] == 0x9d)
    step_->until = here + 1;
}

RunControl::Stop RunControl::single_step(Kernel& kernel, Thread& thread) {
  // An injected call leaves the thread in the kernel, from where a step would only return to the program.
  siginfo_t last_stop{};
  ptrace(PTRACE_GETSIGINFO, thread.tid, nullptr, &last_stop);
  if (last_stop.si_code == (SIGTRAP | PTRACE_EVENT_SECCOMP << 8))
    if (const int status = kernel.tracer.finish_call(thread); !WIFSTOPPED(status)) return {.status = status};
  const int status = kernel.tracer.single_step(thread);
  const std::optional<TrapSignal::Trap> trap = forced_trap_of(thread, status);
  if (!trap || trap->info.si_code == TRAP_HWBKPT || trap->info.si_code == SI_KERNEL)
    return {.status = status};
  rearm_next_instruction(thread);
  kernel.trap_signal.undo(thread, *trap);
  return {Stop::Cause::Step};
}

/// A stop at the breakpoint `extra` has Cause::Step, unless gdb has one there too.
RunControl::Stop RunControl::run_to_breakpoint(Kernel& kernel, SpinLoops& spins, Thread& thread, int signal,
                                               std::optional<std::uint64_t> extra) {
  if (breakpoints_.empty() && !extra) return {.status = spins.resume(thread, signal)};
  // After an execve this still leads to the old memory, which the parent of a vfork goes on to use.
  const FileDescriptor memory = open_memory_of(thread.tid);
  std::map<std::uint64_t, char> replaced;
  for (const auto& [address, code] : breakpoints_)
    if (code_at(memory, address) == code) replaced[address] = code.front();
  if (const std::string code = extra ? code_at(memory, *extra) : ""; !code.empty())
    replaced[*extra] = code.front();
  // The program's own trap stays its own.
  std::erase_if(replaced, [](const auto& each) { return each.second == kTrapInstruction; });
  for (const auto& [address, byte] : replaced) put_code_byte(memory, address, kTrapInstruction);
  const std::optional<int> status = spins.resume(thread, signal);
  for (const auto& [address, byte] : replaced)
    if (code_at(memory, address).starts_with(kTrapInstruction)) put_code_byte(memory, address, byte);

  const std::uint64_t address = thread.registers.rip - 1;
  const auto trap = replaced.contains(address) ? forced_trap_of(thread, status) : std::nullopt;
  if (!trap || trap->info.si_code == TRAP_HWBKPT || trap->info.si_code == TRAP_TRACE)
    return {.status = status};
  thread.registers.rip = address;
  // A debug register at this instruction has fired before the breakpoint, and must not count it twice.
  if (thread.debug_registers.breaks_at(address)) thread.registers.eflags |= kResumeFlag;
  thread.are_registers_changed = true;
  kernel.trap_signal.undo(thread, *trap);
  return {breakpoints_.contains(address) ? Stop::Cause::Breakpoint : Stop::Cause::Step};
}

}  // namespace pawl::sim::external
