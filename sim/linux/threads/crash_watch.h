#pragma once
// Notices the processes of a program that die of their own SIGSEGV, SIGBUS, SIGILL, SIGFPE or SIGABRT, and
// writes their core files.

#include <set>
#include <string>
#include <utility>
#include <vector>

#include "sim/linux/files/files.h"

namespace pawl::sim::external {

/// Whether it is one of those of a FatalSignal.
bool is_crash_signal(int signal);

class CrashWatch {
 public:
  CrashWatch(const ProcessSetup& setup, ThreadTable& threads, const VirtualClock& clock, const Files& files);

  /// The thread is about to get this signal.
  void on_signal(const Thread& thread, int signal);
  /// Before the thread is removed. `status` is that of wait().
  void on_death(const Thread& thread, int status);

  /// Sets ProcessOutput::fatal_signals and has_left_processes.
  void move_to(ProcessOutput& output);
  /// As in Process.
  void write_core_files(const std::string& prefix);

 private:
  ThreadTable& threads_;
  const VirtualClock& clock_;
  const Files& files_;
  std::string disk_;
  std::string core_prefix_;
  int first_process_;
  /// The processes that have got a fatal signal from another. A handler may turn it into any other.
  std::set<int> targets_;
  std::vector<FatalSignal> signals_;
  int core_count_ = 0;
  bool has_left_processes_ = false;
};

}  // namespace pawl::sim::external
