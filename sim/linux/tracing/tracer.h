#pragma once
// The ptrace mechanics: starting a program, running one of its threads to the next stop, and making a system
// call in its name. No policy.

#include <sys/ptrace.h>
#include <sys/types.h>
#include <sys/user.h>

#include <csignal>
#include <cstdint>
#include <initializer_list>
#include <map>
#include <optional>
#include <string>
#include <vector>

#include "sim/linux/base/cannot_simulate.h"
#include "sim/linux/process.h"
#include "sim/linux/tracing/debug_registers.h"
#include "sim/linux/tracing/shared_image.h"

namespace pawl::sim::external {

/// A stopped thread.
struct Tracee {
  pid_t tid = 0;
  /// It is a main thread that has started others.
  bool leads_threads = false;
  /// While it executes a program beside other threads: the ID that it will take over from the main one.
  pid_t next_tid = 0;
  /// As of its last stop, with the changes that take effect when it resumes.
  user_regs_struct registers{};
  bool are_registers_changed = false;
  /// It is stopped before a system call, so another call can be injected.
  bool is_at_call = false;
  /// To be delivered when it next runs its own code.
  std::vector<siginfo_t> signals{};
  DebugRegisters debug_registers{};

  std::int64_t call() const { return static_cast<std::int64_t>(registers.orig_rax); }
  std::uint64_t argument(int index) const;
  int int_argument(int index) const { return static_cast<int>(argument(index)); }
  void set_argument(int index, std::uint64_t value);
  /// Skips the call, which returns this.
  void set_result(std::int64_t result);
  /// Skips the call, and makes it again after any signal handler.
  void restart_call();

  /// Both return false if the memory is not mapped.
  bool read(std::uint64_t address, void* data, std::size_t size) const;
  bool write(std::uint64_t address, const void* data, std::size_t size) const;
  /// Null if the memory is not mapped, or the text is longer than any path.
  std::optional<std::string> read_path(std::uint64_t address) const;
  /// Zero if the memory is not mapped.
  template <class T>
  T load(std::uint64_t address) const {
    T value{};
    read(address, &value, sizeof value);
    return value;
  }
  /// Ignores a null address.
  template <class T>
  void store(std::uint64_t address, const T& value) const {
    if (address != 0) write(address, &value, sizeof value);
  }
};

/// The program's ends of its standard streams.
struct StandardStreams {
  int input = -1;
  int output = -1;
  int error = -1;
};

class Tracer {
 public:
  /// The first process is left stopped before its execve. Throws CannotSimulate.
  Tracer(const ProcessSetup& setup, const StandardStreams& streams, const SharedImage& image);
  ~Tracer() { kill_all(); }
  Tracer(const Tracer&) = delete;
  Tracer& operator=(const Tracer&) = delete;

  pid_t first_process() const { return first_; }
  /// Holds the arguments of injected calls.
  SharedData& shared() const { return image_.data(); }
  /// Where the program sees a member of shared().
  std::uint64_t address_of(const void* member) const { return image_.address_of(member); }
  /// Throws CannotSimulate if the first process ended because it could not become the program.
  void check_launch() const;

  /// Runs the thread to its next stop or its death, and returns the wait status.
  int resume(Tracee& thread, int signal = 0);
  /// As resume(), for one instruction.
  int single_step(Tracee& thread);
  /// From a stop inside a system call to its end.
  int finish_call(Tracee& thread);
  /// The next wait status of a thread that is starting or dying.
  int wait_for(Tracee& thread);
  /// Waits for the first stop of a new thread.
  void await_start(Tracee& thread);
  /// Waits for the end of a thread that is dying.
  void reap(Tracee& thread);
  /// Makes a call from a thread that is at a call or a trap, and leaves it there. The call must not block.
  /// `stub` is where SharedImage::stub_code() is.
  std::int64_t inject(Tracee& thread, std::int64_t call, std::initializer_list<std::uint64_t> arguments,
                      std::uint64_t stub = SharedImage::stub_address());
  /// Makes the thread's own call in that way.
  std::int64_t perform(Tracee& thread);
  /// Opens one of the supervisor's descriptors in the thread's process, and returns the result.
  std::int64_t open_own_file(Tracee& thread, int descriptor, int flags);
  void kill_all();

 private:
  int restart(Tracee& thread, __ptrace_request request, int signal);

  const SharedImage& image_;
  std::string program_path_;
  /// Also the ID of the process group that holds all of the program's processes.
  pid_t first_ = 0;
  bool is_over_ = false;
  /// Statuses that arrived while another thread was awaited.
  std::map<pid_t, int> early_statuses_;
};

CannotSimulate killed_from_outside();

/// The signal of the stop at which Tracer::finish_call arrives.
inline constexpr int kEndOfCall = SIGTRAP | 0x80;

/// The PTRACE_EVENT of a wait status; 0 for a signal.
inline int event_of(int status) { return status >> 16; }

}  // namespace pawl::sim::external
