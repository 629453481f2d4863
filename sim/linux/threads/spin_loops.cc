#include "sim/linux/threads/spin_loops.h"

#include <elf.h>
#include <sys/ptrace.h>
#include <sys/syscall.h>
#include <sys/uio.h>
#include <sys/wait.h>

#include <algorithm>
#include <array>
#include <bit>
#include <ranges>
#include <set>

#include "sim/linux/code/decoder.h"
#include "sim/linux/threads/counting_loops.h"
#include "sim/linux/tracing/interrupter.h"

namespace pawl::sim::external {
namespace {

/// Of one round of a loop, and from the interruption to the first `pause`.
constexpr std::size_t kSpinStepsMax = 5'000;
constexpr std::size_t kStepsToPauseMax = 100;
/// Of one thread in loops without `pause`, between two calls other than futex.
constexpr int kBusyWaitsMax = 100;

/// The signal could disturb a call that the thread was resumed to make. After so much CPU time that is over.
constexpr std::chrono::milliseconds kComputeTimeBeforeLook{5};
/// A thread that may not wait is only looked at for the verdict of a step timeout, which is not urgent.
constexpr std::chrono::milliseconds kComputeTimeBeforeVerdict{200};

/// A counter of rounds is raised to the next multiple of this, which no spin reaches before it is noticed.
constexpr std::uint64_t kCounterStep = std::uint64_t{1} << 32U;
/// Below this, adding to a counter always sets the same flags.
constexpr std::uint64_t kCounterMax = std::uint64_t{1} << 62U;

using RegisterWords = std::array<std::uint64_t, sizeof(user_regs_struct) / sizeof(std::uint64_t)>;

RegisterWords comparable(user_regs_struct registers) {
  constexpr std::uint64_t kTrapAndResumeFlags = 0x10100;
  // These two follow the low bits of a counter.
  constexpr std::uint64_t kParityAndAdjustFlags = 0x14;
  registers.eflags &= ~(kTrapAndResumeFlags | kParityAndAdjustFlags);
  registers.orig_rax = 0;
  return std::bit_cast<RegisterWords>(registers);
}

std::vector<char> vector_registers(const Thread& thread) {
  std::vector<char> state(16U << 10U);
  iovec place{state.data(), state.size()};
  ptrace(PTRACE_GETREGSET, thread.tid, long{NT_X86_XSTATE}, &place);
  return state;
}

/// Looks at the instructions of one round, each before it is executed.
class Round {
 public:
  /// False if the thread's next instruction cannot be part of a spin.
  bool add(const Thread& thread) {
    const auto code = thread.load<std::array<char, 15>>(thread.registers.rip);
    const cs_insn* const instruction = decode_instruction({code.data(), code.size()}, thread.registers.rip);
    // The trap of a debug register would be taken for that of the step.
    if (instruction == nullptr || thread.debug_registers.breaks_at(thread.registers.rip)) return false;
    const unsigned kind = instruction->id;
    // A single step would show in the flags that the last two store.
    if (kind == X86_INS_INT3 || kind == X86_INS_INT || kind == X86_INS_SYSCALL || kind == X86_INS_PUSHFQ)
      return false;
    has_pause = has_pause || kind == X86_INS_PAUSE;
    states.push_back(comparable(thread.registers));
    // Calls and pushes write here.
    watch(thread, thread.registers.rsp - sizeof(std::uint64_t), sizeof(std::uint64_t));
    if (kind == X86_INS_LEA || kind == X86_INS_NOP) return true;
    user_regs_struct registers = thread.registers;
    registers.rip += instruction->size;
    for (const cs_x86_op& operand : operands_of(*instruction)) {
      if (operand.type != X86_OP_MEM) continue;
      const std::optional<std::uint64_t> found = address_of(operand.mem, registers);
      if (!found) return false;
      const std::uint64_t address = *found;
      if (is_increment(*instruction) && operand.size == sizeof address && address % sizeof address == 0 &&
          thread.load<std::uint64_t>(address) < kCounterMax) {
        counters.insert(address);
        continue;
      }
      watch(thread, address, operand.size);
      if (is_atomic(*instruction)) locks.insert(address);
    }
    return true;
  }

  /// The same one wherever in the loop the round has begun: the lowest of the most frequent instructions in
  /// the outermost frame that repeats. A function that the loop calls, such as a lock's, serves working
  /// threads too.
  std::uint64_t typical_address() const {
    std::map<std::uint64_t, std::map<std::uint64_t, int>, std::greater<>> counts_by_frame;
    int most_of_all = 0;
    for (const RegisterWords& state : states) {
      const auto registers = std::bit_cast<user_regs_struct>(state);
      most_of_all = std::max(most_of_all, ++counts_by_frame[registers.rsp][registers.rip]);
    }
    for (const auto& [frame, counts] : counts_by_frame)
      if (const int most = std::ranges::max(counts | std::views::values);
          has_returned || most >= std::min(most_of_all, 2))
        return std::ranges::find_if(counts, [&](const auto& each) { return 5 * each.second > 3 * most; })
            ->first;
    return 0;
  }

  bool has_pause = false;
  /// To its first state.
  bool has_returned = false;
  std::vector<RegisterWords> states;
  /// As the round found it.
  std::map<std::uint64_t, std::uint64_t> words;
  /// Words that it adds to. One that it also reads is in `words`, where its change ends the spin.
  std::set<std::uint64_t> counters;
  /// The operands of its other atomic instructions.
  std::set<std::uint64_t> locks;

 private:
  static bool is_increment(const cs_insn& instruction) {
    const cs_x86& detail = instruction.detail->x86;
    return instruction.id == X86_INS_INC ||
           (instruction.id == X86_INS_ADD && detail.operands[1].type == X86_OP_IMM &&
            detail.operands[1].imm > 0);
  }

  void watch(const Thread& thread, std::uint64_t address, std::uint64_t size) {
    for (std::uint64_t word = address - address % sizeof word; word < address + size; word += sizeof word)
      if (!words.contains(word)) words[word] = thread.load<std::uint64_t>(word);
  }
};

bool has_changed(const Thread& thread, const std::map<std::uint64_t, std::uint64_t>& words) {
  return std::ranges::any_of(
      words, [&](const auto& word) { return thread.load<std::uint64_t>(word.first) != word.second; });
}

/// A single step raises SIGTRAP, and the kernel would reset the program's handler if that were blocked.
class TrapUnblocked {
 public:
  explicit TrapUnblocked(pid_t tid) : tid_(tid) {
    ptrace(PTRACE_GETSIGMASK, tid_, sizeof mask_, &mask_);
    const std::uint64_t open = mask_ & ~(std::uint64_t{1} << (SIGTRAP - 1));
    ptrace(PTRACE_SETSIGMASK, tid_, sizeof open, &open);
  }
  ~TrapUnblocked() { ptrace(PTRACE_SETSIGMASK, tid_, sizeof mask_, &mask_); }
  TrapUnblocked(const TrapUnblocked&) = delete;
  TrapUnblocked& operator=(const TrapUnblocked&) = delete;

 private:
  pid_t tid_;
  std::uint64_t mask_ = 0;
};

bool is_stop_for(int status, int signal) {
  return WIFSTOPPED(status) && event_of(status) == 0 && WSTOPSIG(status) == signal;
}

}  // namespace

std::optional<int> SpinLoops::resume(Thread& thread, int signal) {
  // A signal would make the kernel start these calls again.
  const bool starts_task = thread.is_at_call && (thread.call() == SYS_clone || thread.call() == SYS_execve ||
                                                 thread.call() == SYS_execveat);
  if (thread.is_at_call && thread.last_call != SYS_futex) {
    thread.busy_wait_count = 0;
    last_loops_.erase(thread.id);
  }
  // Other threads may end its waits so often that the looks use up the step's time. It may also wait with a
  // lock that no instruction shows, such as CPython's.
  if (const auto last = last_loops_.find(thread.id); last != last_loops_.end()) suspect(last->second);
  const bool may_wait =
      threads_.size() > 1 && !starts_task && !std::exchange(thread.has_spun_too_long, false);
  const std::optional<int> stop =
      starts_task ? tracer_.resume(thread, signal) : resume_with_looks(thread, signal, may_wait);
  if (std::exchange(is_endless_, false)) host_.note_endless_loop(false);
  if (std::exchange(suspects_loop_, false)) host_.suspect_loop(nullptr);
  return stop;
}

void SpinLoops::suspect(const CodePlace& place) {
  host_.suspect_loop(&place);
  suspects_loop_ = true;
}

std::optional<int> SpinLoops::resume_with_looks(Thread& thread, int signal, bool may_wait) {
  for (unsigned looks = 1;; ++looks) {
    Interruptible interruptible(thread.group->pid, thread.tid,
                                may_wait ? kComputeTimeBeforeLook : kComputeTimeBeforeVerdict);
    const int status = tracer_.resume(thread, std::exchange(signal, 0));
    if (!interruptible.finish()) return status;
    if (!is_stop_for(status, SIGSTOP)) {
      // The signal came too late. An injected call takes it away.
      if (thread.is_at_call) tracer_.inject(thread, SYS_getpid, {});
      return status;
    }
    // Without `pause` to go by, a look costs as much as the time between two, so those get ever rarer.
    const bool is_due =
        std::has_single_bit(looks) && (looks >= first_full_look_ || thread.busy_wait_count > 0 || !may_wait);
    if (const std::optional<int> other_stop = examine(thread, is_due, may_wait)) return other_stop;
    if (thread.wait == Wait::Spin) return std::nullopt;
    if (should_return && should_return(is_endless_)) return status;
  }
}

/// Returns the wait status if the thread reaches a stop of its own meanwhile.
std::optional<int> SpinLoops::examine(Thread& thread, bool is_full, bool may_wait) {
  // It is inside a call that the kernel will start again.
  if (thread.call() >= 0) return std::nullopt;
  const std::vector<char> vectors = vector_registers(thread);
  const TrapUnblocked unblocked(thread.tid);
  Round round;
  while (!round.has_returned &&
         round.states.size() < (round.has_pause || is_full ? kSpinStepsMax : kStepsToPauseMax)) {
    if (!round.add(thread)) return std::nullopt;
    if (const int status = tracer_.single_step(thread); !is_stop_for(status, SIGTRAP)) return status;
    round.has_returned = comparable(thread.registers) == round.states.front();
  }
  const bool repeats =
      round.has_returned && !has_changed(thread, round.words) && vector_registers(thread) == vectors;
  if (repeats && !std::exchange(is_endless_, true)) host_.note_endless_loop(true);
  if (!repeats || !may_wait || !(round.has_pause || (is_full && thread.busy_wait_count < kBusyWaitsMax))) {
    if (is_full && may_wait) suspect(loop_place_at(thread, round.typical_address()));
    return std::nullopt;
  }
  // The thread must not wait with a lock that another one needs to end the spin. A free lock is zero.
  const auto is_held = [&](std::uint64_t address) { return thread.load<std::uint8_t>(address) != 0; };
  std::vector<std::pair<std::ptrdiff_t, RegisterWords>> places;
  for (const RegisterWords& state : round.states) {
    places.emplace_back(std::ranges::count_if(round.locks, is_held), state);
    if (round.locks.empty()) continue;
    if (const int status = tracer_.single_step(thread); !is_stop_for(status, SIGTRAP)) return status;
  }
  for (auto steps = std::ranges::min_element(places) - places.begin(); steps > 0; --steps)
    if (const int status = tracer_.single_step(thread); !is_stop_for(status, SIGTRAP)) return status;
  for (const std::uint64_t address : round.counters)
    thread.store(address, (thread.load<std::uint64_t>(address) / kCounterStep + 1) * kCounterStep);
  for (auto& [address, value] : round.words) value = thread.load<std::uint64_t>(address);
  thread.busy_wait_count += round.has_pause ? 0 : 1;
  last_loops_[thread.id] = loop_place_at(thread, round.typical_address());
  thread.spun_words = std::move(round.words);
  clock_.begin_wait(thread, Wait::Spin, kSpinWaitMax);
  return std::nullopt;
}

void SpinLoops::update(Thread& thread) {
  if (!thread.signals.empty() || has_changed(thread, thread.spun_words)) thread.wait = Wait::None;
}

}  // namespace pawl::sim::external
