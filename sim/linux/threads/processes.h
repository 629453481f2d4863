#pragma once
// The start and end of threads and processes, and their virtual IDs.

#include <optional>
#include <string>

#include "sim/linux/code/loader.h"
#include "sim/linux/descriptors/streams.h"
#include "sim/linux/threads/family.h"
#include "sim/linux/threads/futexes.h"
#include "sim/linux/time/timers.h"

namespace pawl::sim::external {

class Processes {
 public:
  struct Parts {
    Tracer& tracer;
    ThreadTable& threads;
    const VirtualClock& clock;
    Family& family;
    Futexes& futexes;
    Timers& timers;
    Loader& loader;
    const Streams& streams;
    /// It is a command on a networked host. Otherwise only a wrapper script may start processes.
    bool may_fork;
    /// As in Program.
    bool keeps_background;
  };
  explicit Processes(const Parts& parts) : parts_(parts) {}
  /// All processes are about to be killed.
  ~Processes() { prepare_end(nullptr); }
  Processes(const Processes&) = delete;
  Processes& operator=(const Processes&) = delete;

  // System calls.
  void set_tid_address(Thread& thread);
  /// clone, fork and vfork.
  void clone(Thread& thread);
  static void execute(Thread& thread);
  void exit_thread(Thread& thread);
  void exit_process(Thread& thread) { prepare_end(thread.group); }

  // Events of ptrace.
  void on_clone(Thread& parent);
  /// The call that was to start a process has returned an error.
  static void on_failed_fork(Thread& thread);
  void on_exec(Thread& thread);
  /// Removes the thread, and the others that end with it.
  void on_death(Thread& thread, int status);
  /// This process, or with null every one, is about to end.
  void prepare_end(const Group* group);
  /// Ends the processes that have been sent SIGKILL.
  void end_killed();

  /// All processes get SIGTERM. The shell that started a server dies of that at once, so from now on the
  /// others may outlive the first, and the child of the shell decides how the program has ended.
  void await_all() { awaits_all_ = parts_.may_fork; }

  /// As ProcessOutput::end. When the first process ends, all do, unless the program keeps its background.
  const std::string& end() const { return end_; }
  int exit_code() const { return exit_code_; }
  bool was_killed() const { return was_killed_; }

 private:
  void end_process(Group& group, int status, const Thread* reaped);
  void finish(int status);
  void set_end(int status);
  void release_vfork_parent(const Group& child);

  Parts parts_;
  bool awaits_all_ = false;
  int first_id_ = parts_.threads.groups().front().id;
  /// 1 while the first process is still the program that was started.
  int first_exec_count_ = 0;
  /// Wait statuses after await_all().
  std::optional<int> first_status_;
  std::optional<int> child_status_;
  std::string end_;
  int exit_code_ = 0;
  bool was_killed_ = false;
};

}  // namespace pawl::sim::external
