#include "sim/cli/interrupt.h"

#include <atomic>
#include <chrono>
#include <csignal>

namespace pawl::sim {
namespace {

using SignalClock = std::chrono::steady_clock;

/// timeout(1) signals the command and then its process group, and other tools repeat a signal too.
constexpr std::chrono::seconds kSignalsCountAsOneFor{3};

// Set by the signal, read by every worker; 0: none came.
std::atomic<int> signal_came = 0;
std::atomic<SignalClock::time_point> first_signal_at;
static_assert(std::atomic<int>::is_always_lock_free && decltype(first_signal_at)::is_always_lock_free);

}  // namespace

void end_work_on_signals() {
  const auto take = [](int signal) {
    const SignalClock::time_point now = SignalClock::now();
    SignalClock::time_point first;
    if (first_signal_at.compare_exchange_strong(first, now)) {
      signal_came = signal;
    } else if (now - first > kSignalsCountAsOneFor) {
      std::signal(signal, SIG_DFL);
      std::raise(signal);
    }
  };
  std::signal(SIGINT, take);
  std::signal(SIGTERM, take);
}

bool is_interrupted() { return signal_came != 0; }

ExitCode interrupted_code() { return signal_came == SIGTERM ? kTerminated : kInterrupted; }

}  // namespace pawl::sim
