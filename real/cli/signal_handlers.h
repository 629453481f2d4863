#pragma once
// Signal handlers that respect what the process inherited.

#include <atomic>
#include <csignal>
#include <initializer_list>
#include <map>

namespace pawl::real::cli {

/// Handles signals for its lifetime, except those that are ignored, as SIGHUP is under nohup. Because exec
/// resets handled signals and keeps ignored ones, child programs start with the dispositions that pawl
/// started with.
class SignalHandlers {
 public:
  SignalHandlers(std::initializer_list<int> signals, void (*handler)(int)) {
    struct sigaction action{};
    action.sa_handler = handler;
    for (const int signal : signals) {
      struct sigaction& previous = previous_[signal];
      ::sigaction(signal, nullptr, &previous);
      if (previous.sa_handler != SIG_IGN) ::sigaction(signal, &action, nullptr);
    }
  }
  ~SignalHandlers() {
    for (const auto& [signal, previous] : previous_) ::sigaction(signal, &previous, nullptr);
  }
  SignalHandlers(const SignalHandlers&) = delete;
  SignalHandlers& operator=(const SignalHandlers&) = delete;

 private:
  std::map<int, struct sigaction> previous_;
};

/// While it lives signals that ask to end are noted, and end nothing.
class EndNoted {
 public:
  ~EndNoted() { sent = 0; }
  static bool is_wanted() { return sent != 0; }
  static int exit_code() { return 128 + sent; }

 private:
  static inline std::atomic<int> sent = 0;
  SignalHandlers handlers_{{SIGINT, SIGTERM, SIGHUP}, [](int signal) { sent = signal; }};
};

}  // namespace pawl::real::cli
