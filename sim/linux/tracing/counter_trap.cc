#include "sim/linux/tracing/counter_trap.h"

#include <sys/prctl.h>
#include <ucontext.h>

#include <csignal>
#include <cstdint>
#include <mutex>
#include <utility>

namespace pawl::sim::external {
namespace {

thread_local int g_counter_trap_count = 0;
constinit thread_local volatile std::sig_atomic_t g_does_counter_trap = 0;
struct sigaction g_action_before_counter_trap{};

void end_counter_trap() {
  prctl(PR_SET_TSC, PR_TSC_ENABLE);
  g_does_counter_trap = 0;
}

bool reads_counter(const ucontext_t& context) {
  const auto* const code = reinterpret_cast<const std::uint8_t*>(context.uc_mcontext.gregs[REG_RIP]);
  return code[0] == 0x0f && (code[1] == 0x31 || (code[1] == 0x01 && code[2] == 0xf9));
}

/// The instruction runs again afterwards. A real fault then meets the earlier action.
void on_counter_fault(int signal, siginfo_t* info, void* context) {
  if (info->si_code == SI_KERNEL && reads_counter(*static_cast<ucontext_t*>(context)))
    return end_counter_trap();
  sigaction(signal, &g_action_before_counter_trap, nullptr);
  if (info->si_code <= 0) std::raise(signal);
}

}  // namespace

CounterTrap::CounterTrap() {
  static std::once_flag once;
  std::call_once(once, [] {
    struct sigaction action{};
    action.sa_sigaction = on_counter_fault;
    action.sa_flags = SA_SIGINFO | SA_ONSTACK;
    sigaction(SIGSEGV, &action, &g_action_before_counter_trap);
  });
  ++g_counter_trap_count;
}

CounterTrap::~CounterTrap() {
  if (--g_counter_trap_count == 0) end_counter_trap();
}

void CounterTrap::renew() {
  if (g_does_counter_trap != 0) return;
  g_does_counter_trap = 1;
  prctl(PR_SET_TSC, PR_TSC_SIGSEGV);
}

}  // namespace pawl::sim::external
