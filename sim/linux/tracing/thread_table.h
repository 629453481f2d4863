#pragma once
// The threads and processes of a program, and what each thread waits for.

#include <poll.h>
#include <sys/resource.h>
#include <sys/types.h>

#include <array>
#include <csignal>
#include <cstdint>
#include <list>
#include <map>
#include <optional>
#include <ranges>
#include <set>
#include <string>
#include <string_view>
#include <utility>
#include <vector>

#include "sim/linux/descriptors/descriptor_copies.h"
#include "sim/linux/tracing/dormant_threads.h"
#include "sim/linux/tracing/tracer.h"

namespace pawl::sim::external {

/// What a descriptor leads to.
struct OpenFile {
  /// A channel is a pipe, socket pair, eventfd or the like within the program.
  enum class Kind : std::uint8_t { Other, Input, Output, Error, Random, Channel, Data, Socket, Report };
  Kind kind = Kind::Other;
  /// Of input, channels, sockets and data files.
  int flags = 0;
  /// Of data files.
  std::uint64_t inode = 0;
  /// The ID of a socket, or the index of a report's path.
  int number = 0;
  bool is_signalfd = false;
  bool is_inotify = false;
};

/// As rt_sigaction takes it.
struct SignalAction {
  std::uint64_t handler = 0;
  std::uint64_t flags = 0;
  std::uint64_t restorer = 0;
  std::uint64_t mask = 0;
};

struct Thread;

/// A process.
struct Group {
  /// What it has told rt_sigaction about SIGCHLD.
  struct ChildAction {
    bool is_ignored = false;
    std::uint64_t flags = 0;
  };

  pid_t pid = 0;
  /// IDs that the program sees are virtual.
  int id = 0;
  int parent_id = 0;
  /// Its parent before any adoption.
  int creator_id = 0;
  /// The ID of its process group.
  int job_id = 0;
  int session_id = 0;
  /// The name of the file that it last executed.
  std::string program{};
  bool has_executed = false;
  /// By their IDs, so the oldest is first.
  std::map<int, Thread*> threads{};

  /// None of its threads runs or ends a wait.
  bool is_stopped = false;
  /// It ends before any thread runs again.
  bool is_killed = false;
  /// It is a zombie, and has no threads.
  bool has_ended = false;
  /// The wait status of a change that its parent has not waited for.
  std::optional<int> status{};
  /// For its parent when it ends, and for itself when its parent does; 0: none.
  int exit_signal = SIGCHLD;
  int parent_death_signal = 0;
  ChildAction child_action{};
  /// Set while it is guarded. See trap_signal.h, which also uses the file.
  std::optional<SignalAction> trap_action{};
  FileDescriptor stat_file = FileDescriptor();
  bool adopts_orphans = false;
  /// It has been named with F_SETOWN.
  bool gets_io_signals = false;

  /// On the monotonic clock. 0 for the first process.
  std::int64_t started_at = 0;
  /// See cpu_clocks.h.
  std::int64_t cpu_time = 0;
  std::int64_t children_cpu_time = 0;
  /// Those that it or an ancestor has set, by resource.
  std::map<int, rlimit> limits{};
  Credentials user{};
  /// Null outside a container.
  const ContainerView* container = nullptr;

  /// Shared by all groups.
  std::vector<Gap>* gaps = nullptr;
  /// The cache of Descriptors.
  std::map<int, OpenFile> files{};
  DescriptorCopies copies{pid};
  /// The descriptors whose next sync must report an earlier failure.
  std::set<int> unreported_errors{};
};

/// What a thread has asked of the scheduler. It is reported back, and changes nothing.
struct SchedulingHints {
  std::uint64_t cpus = UINT64_MAX;
  int nice = 0;
  int policy = 0;
  int priority = 0;
};

enum class Wait : std::uint8_t {
  None,
  Futex,
  Sleep,
  /// See IoWaits.
  Io,
  Stall,
  Sync,
  /// Between two instructions: it is held, is in a loop that counts, or has read the cycle counter for a
  /// whole turn.
  Pause,
  /// Between two instructions. See SpinLoops.
  Spin,
  Vfork,
  /// A main thread that has called exit while other threads live.
  Exit,
};

/// A file that another thread has closed during a call that waits on it.
struct HeldFile {
  int closed = 0;
  int duplicate = 0;
};

class IoWaiter;
class ThreadTable;

struct Thread : Tracee {
  int id = 0;
  Group* group = nullptr;
  /// Empty until it names itself.
  std::string name{};
  /// The last one that stopped it; negative before the first.
  std::int64_t last_call = -1;
  std::int64_t cpu_time = 0;
  SchedulingHints scheduling{};
  /// Grows with the order in which the threads last ran.
  std::uint64_t turn = 0;
  /// Set while it is among that table's DormantThreads.
  ThreadTable* dormant_in = nullptr;
  /// With any wait but Vfork, Pause and Spin, the thread is stopped before its call.
  Wait wait = Wait::None;
  /// Valid while it waits.
  std::int64_t deadline = kNoDeadline;
  /// The deadline is a time on the wall clock, and moves when that jumps.
  bool follows_wall_clock = false;
  /// It was held back at its call, which is handled when it next runs.
  bool is_call_deferred = false;
  /// Valid with Wait::Io.
  IoWaiter* waiter = nullptr;
  std::uint64_t seen_io_version = 0;
  /// See IoWaiter::awaited.
  std::optional<std::vector<pollfd>> awaited{};
  /// See held_files.h.
  std::vector<HeldFile> held_files{};
  std::int64_t held_call = -1;
  /// As of the last poll of those descriptors.
  bool may_be_ready = false;
  /// The real kernel may hold a signal for it, which only a call inside the program would reveal.
  bool may_have_signal = false;
  /// Whether the real kernel holds one, once somebody has asked during this wait.
  std::optional<bool> has_pending_signal{};
  /// Bytes that its blocking call has moved so far.
  std::uint64_t transferred = 0;
  /// Polls in a row that found nothing and did not ask to wait.
  int idle_polls = 0;
  /// Valid with Wait::Futex.
  FutexKey futex{};
  std::uint32_t futex_bits = 0;
  /// The futex that the kernel clears when the thread ends; 0: none.
  std::uint64_t exit_futex = 0;
  /// Valid with Wait::Spin: the values of the memory that its loop uses, by address.
  std::map<std::uint64_t, std::uint64_t> spun_words{};
  bool has_spun_too_long = false;
  /// Its waits in loops without `pause`.
  int busy_wait_count = 0;
  /// Valid with Wait::Sync: the sync, and what the call returns once that is done.
  std::uint64_t sync_number = 0;
  std::int64_t sync_result = 0;
  /// Valid with Wait::Sync: the descriptors through which the call would report a failure.
  std::vector<int> sync_descriptors{};
  /// Its registers before the supervisor changed its call, while it starts a process.
  std::optional<user_regs_struct> before_fork{};
  /// It is inside clone, which must return this ID.
  std::optional<int> new_child_id{};

  /// Must come before anything changes the wait of a thread that may be dormant.
  void rouse();
  /// Ends its call and any wait. A call that has moved bytes returns their number instead.
  void answer(std::int64_t result);
  /// Records that it has asked in vain for something that Linux has. `what` must not vary between runs.
  void note_gap(std::string what) const;
  /// Records the gap, and fails its call with this errno.
  void decline(int error, std::string what);
  /// Throws CannotSimulate, with the names of the call and the program.
  [[noreturn]] void refuse(std::string_view reason) const;
};

/// In a container, a parent outside has the ID 0.
int shown_parent_of(const Group& process);

/// Threads and groups keep their addresses until they are removed.
class ThreadTable {
 public:
  /// The parent of the first process, and the sender of signals from outside. All virtual IDs lie above the
  /// largest real one, so that they never name a real process. Only Program::is_init makes an exception.
  static constexpr int kOutsideId = 4'999'999;
  /// The parent of orphans.
  static constexpr int kInitId = 1;

  /// `number` is as in ProcessSetup.
  ThreadTable(pid_t first_process, std::uint32_t number, bool is_init);

  /// In the order in which they last ran.
  auto begin() { return threads_.begin(); }
  auto end() { return threads_.end(); }
  std::size_t size() const { return threads_.size(); }
  /// Those that are not dormant, in the same order. A thread may be roused during a loop over them.
  auto alert() const {
    return alert_ | std::views::transform([](const auto& each) -> Thread& { return *each.second; });
  }
  const DormantThreads& dormant() const { return dormant_; }
  /// From time to time in a large program: the alert threads that have not run for long. Otherwise none.
  std::vector<Thread*> take_idle();
  /// See DormantThreads::add. Not during a loop over alert().
  void make_dormant(Thread& thread, std::span<const pollfd> copies);
  void rouse(Thread& thread);
  void rouse_all();
  /// The living ones, oldest first.
  std::list<Group>& groups() { return groups_; }
  /// The living ones and then the zombies.
  std::vector<Group*> processes();
  Thread* find(int id);
  /// Finds zombies too.
  Group* find_process(int id);
  /// The process that a call of this thread means by the ID of a process or a thread; 0 is its own.
  Group* process_for(const Thread& caller, int id);
  /// Whether no member of this process group has a parent in another group of its session.
  bool is_orphaned(int job_id);

  Thread& add_thread(pid_t tid, Group& group);
  Thread& add_process(pid_t pid, int parent_id);
  /// The thread must be alert.
  void move_to_end(Thread& thread);
  /// Not the main thread.
  void remove_thread(Thread& thread);
  /// Removes the other threads of its process, and makes this the main one.
  void leave_alone(Thread& thread);
  /// Removes its threads, and makes it a zombie.
  void end_process(Group& group);
  void remove_zombie(const Group& group);

  /// A call that waits for descriptors may have become ready.
  void note_io() { ++io_version_; }
  /// A child of this process has changed its state, or the real kernel was given a signal for it.
  void note_signal(const Group& group);
  std::uint64_t io_version() const { return io_version_; }

  std::vector<Gap> take_gaps() { return std::exchange(gaps_, {}); }

  void check_invariants() const;

  /// False if no group has Group::is_killed, or Group::gets_io_signals.
  bool may_have_killed = false;
  bool may_get_io_signals = false;
  /// Its processes may signal those of the host's other commands.
  bool signals_other_commands = false;
  /// The signals that other commands have sent since the last step, each with the ID of its process.
  std::vector<std::pair<int, siginfo_t>> arrived_signals;

 private:
  using ThreadsByTurn = std::map<std::uint64_t, std::list<Thread>::iterator>;

  void erase(Thread& thread);
  static void renumber(Thread& only_thread, int id);

  std::vector<Gap> gaps_;
  std::list<Group> groups_;
  std::list<Group> zombies_;
  std::list<Thread> threads_;
  ThreadsByTurn alert_;
  ThreadsByTurn not_alert_;
  DormantThreads dormant_;
  std::uint64_t last_turn_ = 0;
  /// As of the last take_idle() that looked at the threads.
  std::uint64_t idle_until_turn_ = 0;
  int next_id_;
  std::uint64_t io_version_ = 0;
};

}  // namespace pawl::sim::external
