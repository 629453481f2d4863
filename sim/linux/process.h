#pragma once
// An unmodified program as a step function: time and input go in, output and a wake-up time come out.
// docs/internals/supervisor.md explains how. Times are nanoseconds on the node's virtual clocks.

#include <cstdint>
#include <map>
#include <memory>
#include <optional>
#include <string>
#include <string_view>
#include <vector>

#include "sim/linux/base/cannot_simulate.h"
#include "sim/linux/container.h"
#include "sim/linux/disk/process_disk.h"
#include "sim/linux/host_holds.h"
#include "sim/linux/host_ipc.h"

namespace pawl::sim::external {

/// The limit on open files that a program starts with.
inline constexpr std::uint64_t kProgramDescriptors = 4096;

inline constexpr std::int64_t kNoDeadline = INT64_MAX;
/// Where a program that is not on a NetworkedHost finds its working directory.
inline constexpr std::string_view kNodeDirectory = "/pawl-node";
/// A write to this descriptor is a report whose index follows those of ProcessSetup::report_paths. It works
/// even if the process can open no more files.
inline constexpr int kReportDescriptor = -7777;

/// Each takes one of the CPU's debug registers.
inline constexpr std::size_t kBusyLoopsMax = 3;

struct Program {
  /// Absolute, except in a container, which searches its PATH.
  std::string path;
  std::vector<std::string> arguments;
  std::vector<std::string> environment;
  /// Only in a container: where it starts.
  std::string directory{};
  /// Unless this is 0, Process::terminate() sends it to the first process alone, as Docker does.
  int stop_signal = 0;
  /// In a container, this replaces ContainerSettings::user.
  std::optional<Credentials> user{};
  /// Its first process has the ID 1, adopts orphans, and gets only the signals that it handles.
  bool is_init = false;
  /// Its other processes outlive the first one. ProcessOutput::end then comes again when the last one ends.
  bool keeps_background = false;
  /// The user has started it from outside. On any host it has an input, may fork, and may signal other
  /// commands.
  bool is_of_user = false;
};

/// Where the running thread may let others run first.
enum class SwitchPoint : std::uint8_t {
  /// Before a write, a sleep or a sync.
  Call,
  /// Before a futex call, and after one that woke a thread.
  Lock,
};

struct RunningThread {
  /// The real ID of its process.
  int process_id = 0;
  std::string_view program;
  /// As the program sees it.
  int id = 0;
  /// Both may be empty.
  std::string_view name;
  std::string_view last_call;
};

/// What the simulator decides about the threads of a process.
class ProcessHost {
 public:
  virtual ~ProcessHost() = default;

  /// Which of two or more runnable threads runs next; 0 has waited longest.
  virtual std::size_t pick_thread(std::size_t count) = 0;
  /// Whether the running thread lets others run.
  virtual bool preempts(SwitchPoint point) = 0;
  /// For how long it is held back before a system call; usually 0.
  virtual std::int64_t stall(std::int64_t call) = 0;
  /// This thread has the CPU now. An empty value says that none has.
  virtual void running(const RunningThread& thread) = 0;
  /// That thread has long been in a loop with this instruction. If its step times out, the run should start
  /// again with the place among busy_loops(). Null says that it has left the loop.
  virtual void suspect_loop(const CodePlace* place) = 0;
  /// Says whether that thread is in a loop whose state repeats, so that it will never stop.
  virtual void note_endless_loop(bool is_endless) = 0;
  /// A thread that keeps passing one of these instructions pauses. There are at most kBusyLoopsMax.
  virtual std::vector<CodePlace> busy_loops() const = 0;
};

/// Learns of each path that a program gives to the real kernel, before the call is made.
class PathObserver {
 public:
  virtual ~PathObserver() = default;
  /// The path is absolute, and may lead through /proc. `thread` is the real ID of the caller.
  virtual void on_path(int thread, const std::string& path, bool is_opened) = 0;
};

class Debugger;
class HostNetwork;
class SiteObserver;

/// A machine of the simulated network, on which a program has sockets, child processes and its own paths.
struct NetworkedHost {
  std::string name;
  HostNetwork& network;
  HostIpc& ipc;
  /// The directories of ProcessSetup::directory that the program finds below the root, such as /var/log. It
  /// starts in the first.
  std::vector<std::string> mounts;
  /// The content of read-only files such as /etc/hosts, by path.
  std::map<std::string, std::string> fixed_files;
  /// Null unless the host runs an image, in which case `mounts` does not apply.
  const ContainerView* container = nullptr;
};

struct ProcessSetup {
  const Program& program;
  /// The simulated disk and, without `host`, the working directory. It has no symbolic links.
  std::string directory;
  /// Of all the randomness that the program sees.
  std::uint64_t seed = 0;
  /// Processes with different numbers see different process IDs.
  std::uint32_t number = 0;
  /// That the program sees, from 1 to 64. One thread runs at a time all the same.
  std::uint32_t cpu_count = 1;
  /// Null for a program that has only its standard streams. Must outlive the process.
  const NetworkedHost* host = nullptr;
  /// The start of the paths of the core files that fatal signals leave; empty: they leave none.
  std::string core_prefix{};
  /// May be null. Must outlive the process.
  SiteObserver* sites = nullptr;
  /// Writes to these paths become ProcessOutput::reports.
  std::vector<std::string> report_paths{};
  /// The real directory behind /dev/shm and, without `host`, behind /tmp.
  std::string memory_directory{};
  /// Real directories that stay visible below a mount, such as /tmp/build.
  std::vector<std::string> real_paths{};
  /// As NetworkedHost::fixed_files, for every kind of program. The contents must outlive the process.
  std::map<std::string, std::string_view> libraries{};
  /// Reports for which this holds are dropped, and do not count as output. May be null.
  bool (*is_ignored_report)(std::string_view bytes) = nullptr;
  /// May be null. Must outlive the process.
  HostHolds* holds = nullptr;
  /// May be null. Must outlive the process.
  PathObserver* paths = nullptr;
  /// May be null. Must outlive the process.
  Debugger* debugger = nullptr;

  const ContainerView* container() const { return host != nullptr ? host->container : nullptr; }
};

/// Something that a program has asked for and that Linux has, but the simulator does not.
struct Gap {
  std::string program;
  /// Such as "inotify_init1" or "/proc/self/statm".
  std::string what;
  /// The program has tried to change a real file. This follows from `what`.
  bool is_outside_write = false;

  bool operator==(const Gap& other) const { return program == other.program && what == other.what; }
};

/// A process has died of SIGSEGV, SIGBUS, SIGILL, SIGFPE or SIGABRT, which no other process had sent.
struct FatalSignal {
  std::string program;
  /// Such as "SIGSEGV".
  std::string name;
  bool is_of_first_process = false;
  bool is_abort = false;
  /// A fault of the disk had just made a call fail.
  bool follows_disk_error = false;
};

/// Whether a program waits for its standard input.
enum class InputWait : std::uint8_t {
  None,
  /// It also waits for time to pass, or for another descriptor.
  AmongOthers,
  Only,
};

struct ProcessOutput {
  /// One write to one of ProcessSetup::report_paths.
  struct Report {
    std::size_t path_index = 0;
    /// The ID that the writing process sees.
    int process = 0;
    std::string bytes;
  };

  std::string standard_output;
  std::string standard_error;
  std::int64_t wake_at = kNoDeadline;
  /// It is set only with Program::is_of_user.
  InputWait input_wait = InputWait::None;
  /// How the program ended, such as "exited with status 1"; empty while it lives.
  std::string end;
  /// It wrote so much that the step was abandoned.
  bool is_endless = false;
  /// Valid with `end`. As in a shell, 128 is added to the number of a signal.
  int exit_code = 0;
  /// It is valid with `end`, and tells a death by a signal from an exit with the same code.
  bool was_killed = false;
  /// Valid with `end`. The first process ended while others were running.
  bool has_left_processes = false;
  std::vector<FatalSignal> fatal_signals;
  std::vector<Report> reports;
  /// Of this step, oldest first.
  std::vector<Gap> gaps;
  /// Of the system calls of this step that the supervisor saw, with their threads, times and sizes.
  std::uint64_t call_count = 0;
  std::uint64_t call_hash = 0;
  /// One line for each of them, after Process::list_calls().
  std::vector<std::string> calls;
};

/// Must stay on the thread that made it. The destructor kills the program.
class Process {
 public:
  virtual ~Process() = default;

  virtual void write_input(std::string_view bytes) = 0;
  /// After what has been written, the program reads the end of its input.
  virtual void end_input() = 0;
  /// Runs the program until all its threads wait, or for a millisecond of its own time. Throws
  /// CannotSimulate.
  virtual ProcessOutput step(std::int64_t monotonic, std::int64_t wall) = 0;
  virtual bool has_read_input() const = 0;

  /// Syncs up to this number return.
  virtual void finish_syncs(std::uint64_t number) = 0;
  /// Current and later syncs fail with EIO.
  virtual void fail_disk() = 0;
  /// Only the current syncs do, and once the next through each other descriptor of these files.
  virtual void fail_syncs(std::span<const std::uint64_t> inodes) = 0;
  /// While the disk is full, writes that need new space fall short or fail with ENOSPC.
  /// If it also lacks inodes, no file can be created.
  virtual void set_disk_full(bool is_full, bool lacks_inodes) = 0;
  /// Whether a call has failed for one of these reasons.
  virtual bool has_seen_disk_error() const = 0;
  /// Sends SIGTERM at the next step.
  virtual void terminate() = 0;
  /// Something has happened to the host's sockets.
  virtual void note_io() = 0;
  /// The wall clock of the next step has jumped, and not only drifted.
  virtual void note_clock_set() = 0;
  virtual void list_calls() = 0;
  /// One for each of its processes, which go on unharmed. `prefix` is as in ProcessSetup. Throws
  /// CannotSimulate.
  virtual void write_core_files(const std::string& prefix) = 0;
};

/// `host` and `disk` must outlive the process. Throws CannotSimulate.
std::unique_ptr<Process> start_process(const ProcessSetup& setup, ProcessHost& host, ProcessDisk& disk);

/// False where the system refuses this, as Docker's default profile does. Call it while no other thread runs.
bool can_fix_addresses();

}  // namespace pawl::sim::external
