#pragma once
// Signal handlers that respect what the process inherited.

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

}  // namespace pawl::real::cli
