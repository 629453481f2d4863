// Which thread runs, and when a step is over. One thread runs at a time, and the Kernel answers every call
// that could wait, so the supervisor knows when all threads wait and until when.

#include <linux/futex.h>
#include <sys/ptrace.h>
#include <sys/syscall.h>
#include <sys/wait.h>

#include <algorithm>
#include <array>
#include <cerrno>
#include <set>
#include <utility>

#include "core/base/check.h"
#include "sim/linux/call_table.h"
#include "sim/linux/debugger/gdb_session.h"
#include "sim/linux/files/disk_calls.h"
#include "sim/linux/holds/thread_holds.h"
#include "sim/linux/kernel.h"
#include "sim/linux/threads/counting_loops.h"
#include "sim/linux/threads/crash_watch.h"
#include "sim/linux/threads/spin_loops.h"
#include "sim/linux/tracing/call_log.h"
#include "sim/linux/tracing/counter_trap.h"
#include "sim/linux/tracing/progress_watch.h"

namespace pawl::sim::external {
namespace {

/// How far the program's clock may get ahead of the simulation before a step ends.
constexpr std::int64_t kStepLength = kMillisecond;
/// Waits that end this soon are skipped within the step, which saves events.
constexpr std::int64_t kShortWait = 100 * kMicrosecond;
/// A thread that only reads the clock yields after this time.
constexpr std::int64_t kTimeSlice = 400 * kMicrosecond;
/// After so many calls in a row the program may be spinning, and its clock advances by up to kSpinTime.
constexpr std::uint64_t kBusyCallsMax = 1'000;
constexpr std::int64_t kSpinTime = 20 * kMillisecond;

/// See SpinLoops. Nodes seldom wait in a loop without `pause`.
constexpr unsigned kFirstFullLookOnHosts = 4;
constexpr unsigned kFirstFullLookOfNodes = 16;

bool is_futex_wait(const Tracee& thread) {
  const int operation = thread.int_argument(1) & FUTEX_CMD_MASK;
  return thread.call() == SYS_futex && (operation == FUTEX_WAIT || operation == FUTEX_WAIT_BITSET);
}

/// Calls that a thread typically makes in the middle of its work.
std::optional<SwitchPoint> switch_point_before(const Tracee& thread) {
  switch (thread.call()) {
    case SYS_write:
    case SYS_writev:
    case SYS_sendto:
    case SYS_sendmsg:
    case SYS_pwrite64:
    case SYS_fsync:
    case SYS_fdatasync:
    case SYS_kill:
    case SYS_nanosleep:
    case SYS_clock_nanosleep: return SwitchPoint::Call;
    case SYS_futex: return SwitchPoint::Lock;
    default: return std::nullopt;
  }
}

bool looks_up_file(const Tracee& thread) {
  constexpr std::array kCalls{SYS_openat, SYS_stat, SYS_lstat, SYS_newfstatat, SYS_access, SYS_readlink};
  return std::ranges::count(kCalls, thread.call()) > 0;
}

bool is_halted(const Thread& thread) { return thread.group->is_stopped || thread.group->is_killed; }

class Supervisor final : public Process {
 public:
  Supervisor(const ProcessSetup& setup, ProcessHost& host, ProcessDisk& disk)
      : host_(host),
        kernel_(setup, disk),
        crashes_(setup, threads_, clock_, kernel_.files),
        sites_(setup.sites),
        debugger_(static_cast<GdbSession*>(setup.debugger)),
        stop_signal_(setup.program.stop_signal),
        keeps_background_(setup.program.keeps_background),
        is_of_user_(setup.program.is_of_user) {
    if (sites_ != nullptr && sites_->watches_disk())
      disk_calls_.emplace(setup, threads_, kernel_.descriptors, kernel_.paths);
    if (setup.holds != nullptr)
      holds_.emplace(static_cast<HoldPlan&>(*setup.holds), kernel_, setup.directory);
    if (debugger_ == nullptr) return;
    debugger_->program().add_command(threads_);
    spins_.should_return = [this](bool is_endless) { return debugger_->wants_running_thread(is_endless); };
  }
  ~Supervisor() override {
    if (debugger_ != nullptr) debugger_->program().remove_command(threads_);
  }

  void write_input(std::string_view bytes) override { kernel_.streams.write_input(bytes); }
  void end_input() override { kernel_.streams.end_input(); }
  ProcessOutput step(std::int64_t monotonic, std::int64_t wall) override;
  bool has_read_input() const override { return kernel_.streams.has_read_input(); }
  void finish_syncs(std::uint64_t number) override { kernel_.files.finish_syncs(number); }
  void fail_disk() override { kernel_.files.fail_disk(); }
  void fail_syncs(std::span<const std::uint64_t> inodes) override { kernel_.files.fail_syncs(inodes); }
  void set_disk_full(bool is_full, bool lacks_inodes) override {
    kernel_.files.set_disk_full(is_full, lacks_inodes);
  }
  bool has_seen_disk_error() const override { return kernel_.files.last_disk_error().has_value(); }
  void terminate() override {
    is_terminating_ = true;
    if (stop_signal_ == 0) kernel_.processes.await_all();
  }
  void note_io() override { threads_.note_io(); }
  void note_clock_set() override { kernel_.timers.on_clock_set(); }
  void list_calls() override { calls_.list_calls(); }
  void write_core_files(const std::string& prefix) override { crashes_.write_core_files(prefix); }

 private:
  std::int64_t run_threads(std::int64_t monotonic);
  void update_waits();
  static void time_out(Thread& thread);
  std::int64_t next_deadline();
  InputWait input_wait();
  void run(Thread& thread);
  void announce(const Thread& thread);
  void note_hand_over(Thread& worker);
  bool holds_back(Thread& thread);
  SiteAnswer visit_site(Thread& thread);
  bool interrupts_spin();
  bool run_to_call(Thread& thread);
  std::optional<int> resume(Thread& thread, int signal);
  std::optional<int> on_signal(Thread& thread, int signal);
  std::optional<int> on_trap(Thread& thread);

  ProcessHost& host_;
  CounterTrap own_trap_;
  Kernel kernel_;
  ThreadTable& threads_ = kernel_.threads;
  VirtualClock& clock_ = kernel_.clock;
  SpinLoops spins_{kernel_.tracer, threads_, clock_, host_,
                   kernel_.host != nullptr ? kFirstFullLookOnHosts : kFirstFullLookOfNodes};
  CountingLoops loops_{host_.busy_loops(), threads_, clock_, kernel_.waits};
  std::optional<ThreadHolds> holds_;
  ProgressWatch progress_;
  CallLog calls_;
  CrashWatch crashes_;
  /// Null unless the simulator watches the sites.
  SiteObserver* sites_;
  /// Null unless gdb is to look at this host.
  GdbSession* debugger_;
  /// As in Program.
  int stop_signal_;
  bool keeps_background_;
  bool is_of_user_;
  std::optional<DiskCalls> disk_calls_;
  /// The IDs of the threads that have ended a step at a site, and have not made that call yet.
  std::set<int> held_at_sites_;
  bool has_site_ended_step_ = false;
  /// Calls since the program last wrote output or all its threads waited.
  std::uint64_t busy_calls_ = 0;
  std::uint64_t seen_write_count_ = 0;
  std::uint64_t collected_io_version_ = 0;
  bool is_terminating_ = false;
  bool has_started_ = false;
};

ProcessOutput Supervisor::step(std::int64_t monotonic, std::int64_t wall) {
  CounterTrap::renew();
  clock_.advance_to(monotonic);
  if (!std::exchange(has_started_, true)) threads_.groups().front().started_at = clock_.now();
  if (const std::int64_t jump = clock_.set_wall_offset(wall - monotonic); jump != 0) {
    kernel_.timers.on_clock_jump(jump);
    threads_.rouse_all();
    for (Thread& thread : threads_)
      if (thread.wait != Wait::None && thread.follows_wall_clock) thread.deadline -= jump;
  }
  if (std::exchange(is_terminating_, false))
    for (Group& group : threads_.groups())
      if (stop_signal_ == 0 || &group == &threads_.groups().front())
        kernel_.signals.signal_group(group,
                                     kernel_.signals.user_signal(stop_signal_ == 0 ? SIGTERM : stop_signal_,
                                                                 ThreadTable::kOutsideId, SI_USER));
  kernel_.signals.take_arrived();
  const bool has_ended_before = threads_.size() == 0;
  const bool was_in_background = !kernel_.processes.end().empty();
  const std::int64_t wake_at = run_threads(monotonic);
  host_.running({});
  threads_.check_invariants();
  PAWL_CHECK(wake_at > monotonic);
  PAWL_CHECK(threads_.size() > 0 ? keeps_background_ || kernel_.processes.end().empty()
                                 : !kernel_.processes.end().empty());
  ProcessOutput output = kernel_.streams.take_output();
  output.wake_at = wake_at;
  if (is_of_user_) output.input_wait = input_wait();
  output.exit_code = kernel_.processes.exit_code();
  output.was_killed = kernel_.processes.was_killed();
  output.gaps = threads_.take_gaps();
  calls_.move_to(output);
  crashes_.move_to(output);
  if (!has_ended_before && (!was_in_background || threads_.size() == 0)) output.end = kernel_.processes.end();
  if (keeps_background_) output.has_left_processes = threads_.size() > 0;
  // Start-up may take long. The newest process is the node, if a wrapper script has started it.
  if (kernel_.streams.has_written_output() && threads_.size() > 0)
    progress_.check(threads_.groups().back().pid, clock_.now(), !output.standard_output.empty());
  return output;
}

/// Returns when the program wants to run again.
std::int64_t Supervisor::run_threads(std::int64_t monotonic) {
  std::vector<Thread*> runnable;
  while (threads_.size() > 0 && !kernel_.streams.is_endless()) {
    update_waits();
    runnable.clear();
    for (Thread& thread : threads_.alert())
      if (thread.wait == Wait::None && !is_halted(thread)) runnable.push_back(&thread);
    if (runnable.empty()) busy_calls_ = 0;
    const std::int64_t next = runnable.empty() ? next_deadline() : clock_.now();
    if (next > monotonic + (runnable.empty() ? kShortWait : kStepLength)) return next;
    clock_.advance_to(next);
    if (runnable.empty()) continue;
    Thread* const chosen = runnable[runnable.size() > 1 ? host_.pick_thread(runnable.size()) : 0];
    threads_.move_to_end(*chosen);
    run(*chosen);
    if (std::exchange(has_site_ended_step_, false)) return monotonic + 1;
  }
  return kNoDeadline;
}

void Supervisor::update_waits() {
  if (kernel_.streams.send_input()) threads_.note_io();
  kernel_.timers.fire();
  if (std::exchange(threads_.may_have_killed, false)) kernel_.processes.end_killed();
  kernel_.async_io.finish_submissions();
  while (Thread* const thread = threads_.dormant().first_due()) {
    if (thread->deadline > clock_.now()) break;
    thread->rouse();
  }
  // One thread's success, such as a read that makes room in a pipe, can free a thread that was tried before.
  for (std::optional<std::uint64_t> version; version != threads_.io_version();) {
    version = threads_.io_version();
    if (std::exchange(collected_io_version_, *version) != *version && threads_.may_get_io_signals)
      for (Thread& thread : threads_)
        if (thread.group->gets_io_signals) kernel_.signals.collect_io_signal(thread);
    kernel_.waits.poll_awaited();
    for (Thread& thread : threads_.alert()) {
      if (is_halted(thread)) continue;
      if (thread.wait == Wait::Spin) SpinLoops::update(thread);
      if (thread.wait == Wait::Io) kernel_.waits.retry(thread);
      if (!thread.signals.empty()) kernel_.signals.interrupt(thread);
      if (thread.wait != Wait::None && thread.deadline <= clock_.now()) time_out(thread);
    }
  }
  for (Thread* const thread : threads_.take_idle())
    if (!is_halted(*thread)) kernel_.waits.try_dormancy(*thread);
}

void Supervisor::time_out(Thread& thread) {
  switch (thread.wait) {
    case Wait::Futex: thread.answer(-ETIMEDOUT); break;
    case Wait::Sleep: thread.answer(0); break;
    case Wait::Io: thread.waiter->time_out(thread); break;
    case Wait::Spin: thread.has_spun_too_long = true; [[fallthrough]];
    case Wait::Pause:
    case Wait::Stall: thread.wait = Wait::None; break;
    default: break;
  }
  // No other wait has a deadline.
  PAWL_CHECK(thread.wait == Wait::None);
}

std::int64_t Supervisor::next_deadline() {
  std::int64_t next = kernel_.timers.next_deadline();
  if (const Thread* const thread = threads_.dormant().first_due()) next = std::min(next, thread->deadline);
  for (const Thread& thread : threads_.alert())
    if (thread.wait != Wait::None && !is_halted(thread)) next = std::min(next, thread.deadline);
  return next;
}

InputWait Supervisor::input_wait() {
  constexpr std::array kWaitsForChildren{SYS_wait4, SYS_waitid, SYS_rt_sigsuspend};
  bool awaits_input = false;
  bool awaits_more = next_deadline() != kNoDeadline;
  for (Thread& thread : threads_) {
    const bool reads = thread.wait == Wait::Io && thread.waiter == &kernel_.streams;
    awaits_input = awaits_input || reads || kernel_.polling.awaits_input(thread);
    awaits_more = awaits_more ||
                  !(reads || thread.wait == Wait::Futex ||
                    (thread.wait == Wait::Io && std::ranges::count(kWaitsForChildren, thread.call()) > 0));
  }
  if (!awaits_input || kernel_.streams.has_input()) return InputWait::None;
  return awaits_more ? InputWait::AmongOthers : InputWait::Only;
}

/// Until the thread waits, yields or ends.
void Supervisor::run(Thread& thread) {
  PAWL_CHECK(thread.wait == Wait::None);
  announce(thread);
  clock_.begin_turn(kTimeSlice);
  loops_.begin_turn(thread);
  if (holds_) holds_->begin_turn(thread);
  while (true) {
    if (!std::exchange(thread.is_call_deferred, false) && (!run_to_call(thread) || holds_back(thread)))
      return;
    const SiteAnswer at_site = visit_site(thread);
    if (at_site.ends_step) return;
    if (thread.last_call == SYS_sched_yield && looks_up_file(thread)) note_hand_over(thread);
    const std::int64_t call = thread.last_call = thread.call();
    announce(thread);
    calls_.add(thread, clock_.now());
    loops_.on_call(thread);
    if (holds_) holds_->on_call(thread);
    at_site.error != 0 ? kernel_.files.fail(thread, at_site.error) : kernel_.handle_call(thread);
    if (call == SYS_sched_yield || thread.wait != Wait::None || is_halted(thread) ||
        kernel_.streams.is_endless())
      return;
    // A call that the kernel is to make must follow its checks at once.
    const bool is_answered = thread.call() < 0;
    if (is_answered && clock_.is_turn_over()) return;
    // The thread that it woke may get the lock before this one takes it again.
    const bool has_woken = call == SYS_futex && static_cast<std::int64_t>(thread.registers.rax) > 0;
    if (has_woken && host_.preempts(SwitchPoint::Lock)) return;
  }
}

void Supervisor::announce(const Thread& thread) {
  host_.running({thread.group->pid, thread.group->program, thread.id, thread.name,
                 thread.last_call < 0 ? std::string_view() : known_call_name(thread.last_call)});
}

/// Erlang's threads pass each call on a file to another thread and back, and yield while they wait. They are
/// not idle, so their pauses must not grow.
void Supervisor::note_hand_over(Thread& worker) {
  for (Thread& other : threads_.alert())
    if (&other != &worker && other.group == worker.group && other.last_call == SYS_sched_yield)
      other.idle_polls = worker.idle_polls = 0;
}

bool Supervisor::holds_back(Thread& thread) {
  if (!interrupts_spin()) {
    const auto point = switch_point_before(thread);
    if (threads_.size() == 1 || !point) return false;
    // A thread that is about to wait would only miss its timeout.
    if (const std::int64_t stall = is_futex_wait(thread) ? 0 : host_.stall(thread.call()); stall > 0)
      clock_.begin_wait(thread, Wait::Stall, stall);
    else if (!host_.preempts(*point))
      return false;
  }
  thread.is_call_deferred = true;
  return true;
}

SiteAnswer Supervisor::visit_site(Thread& thread) {
  if (sites_ == nullptr || held_at_sites_.erase(thread.id) > 0) return {};
  SiteAnswer answer;
  if (const auto call = disk_calls_ ? disk_calls_->call_of(thread) : std::nullopt)
    answer = sites_->before_call(*call);
  else if (const auto send = sites_->watches_sends() ? kernel_.sockets.send_of(thread) : std::nullopt)
    answer = sites_->before_send(*send);
  if (answer.ends_step) {
    held_at_sites_.insert(thread.id);
    thread.is_call_deferred = has_site_ended_step_ = true;
  }
  return answer;
}

/// Calls take no time, so a thread that repeats them until a sleeping or stalled thread acts would never
/// stop. Ruby does that while the holder of its global lock is stalled. Returns whether other threads get a
/// turn.
bool Supervisor::interrupts_spin() {
  if (std::exchange(seen_write_count_, kernel_.streams.write_count()) != kernel_.streams.write_count())
    busy_calls_ = 0;
  if (++busy_calls_ < kBusyCallsMax) return false;
  busy_calls_ = 0;
  if (const std::int64_t next = next_deadline(); next != kNoDeadline)
    clock_.advance_to(std::min(next, clock_.now() + kSpinTime));
  return true;
}

/// False if the thread has ended, or gives up its turn before it reaches a call.
bool Supervisor::run_to_call(Thread& thread) {
  kernel_.descriptors.release_held_files(thread);
  if (const auto child_id = std::exchange(thread.new_child_id, std::nullopt)) {
    if (const int status = kernel_.tracer.finish_call(thread); !WIFSTOPPED(status)) {
      kernel_.processes.on_death(thread, status);
      return false;
    }
    thread.set_result(*child_id);
  }
  for (int signal = 0;;) {
    Signals::deliver(thread);
    const std::optional<int> stop =
        thread.before_fork ? kernel_.tracer.finish_call(thread) : resume(thread, std::exchange(signal, 0));
    clock_.charge(thread);
    if (!stop) return false;
    const int status = *stop;
    if (!WIFSTOPPED(status)) {
      crashes_.on_death(thread, status);
      kernel_.processes.on_death(thread, status);
      return false;
    }
    switch (event_of(status)) {
      case PTRACE_EVENT_SECCOMP: return true;
      case PTRACE_EVENT_EXEC:
        kernel_.mapped_writes.on_exec(*thread.group);
        kernel_.processes.on_exec(thread);
        kernel_.paths.show_interpreters(thread);
        kernel_.paths.hide_script_path(thread);
        if (disk_calls_) disk_calls_->on_exec(*thread.group);
        if (holds_ || loops_.is_on() || debugger_ != nullptr) kernel_.trap_signal.guard(thread);
        if (debugger_ != nullptr) debugger_->program().on_exec(*thread.group);
        if (holds_) holds_->on_exec(thread);
        break;
      case PTRACE_EVENT_CLONE:
      case PTRACE_EVENT_FORK:
      case PTRACE_EVENT_VFORK:
        kernel_.mapped_writes.on_clone(thread);
        kernel_.processes.on_clone(thread);
        if (holds_) holds_->on_clone(thread);
        if (debugger_ != nullptr)
          debugger_->program().on_fork(*thread.group, *threads_.find(thread.new_child_id.value())->group);
        return false;
      default:
        const std::optional<int> delivered = on_signal(thread, WSTOPSIG(status));
        if (!delivered) return false;
        signal = *delivered;
        crashes_.on_signal(thread, signal);
    }
  }
}

std::optional<int> Supervisor::resume(Thread& thread, int signal) {
  return debugger_ != nullptr ? debugger_->resume(kernel_, spins_, thread, signal)
                              : spins_.resume(thread, signal);
}

/// Returns the signal to deliver, or 0. Nothing if the thread gives up its turn.
std::optional<int> Supervisor::on_signal(Thread& thread, int signal) {
  if (signal == kEndOfCall) {
    Processes::on_failed_fork(thread);
    return 0;
  }
  if (signal == SIGTRAP && thread.group->trap_action)
    if (const std::optional<int> rest = on_trap(thread); rest != SIGTRAP) return rest;
  if (kernel_.instructions.emulate(thread, signal)) {
    if (!clock_.is_turn_over()) return 0;
    // As the vDSO does. Otherwise the cost of reading the cycle counter would grow without a bound.
    kernel_.waits.pause(thread);
    return std::nullopt;
  }
  const int delivered = kernel_.signals.on_delivery(thread, signal);
  if (Signals::is_fatal_for(*thread.group, delivered)) kernel_.processes.prepare_end(thread.group);
  return delivered == 0 && is_halted(thread) ? std::nullopt : std::optional(delivered);
}

/// As on_signal, for a SIGTRAP that a breakpoint of the supervisor may have raised.
std::optional<int> Supervisor::on_trap(Thread& thread) {
  using enum ThreadHolds::Outcome;
  const TrapSignal::Trap trap = TrapSignal::read(thread);
  const int code = trap.info.si_code;
  ThreadHolds::Outcome outcome = NotOurs;
  if (holds_ && trap.is_forced() && code != TRAP_HWBKPT && code != TRAP_TRACE)
    outcome = holds_->on_breakpoint(thread);
  if (outcome == NotOurs && thread.debug_registers.is_used() &&
      (code == TRAP_HWBKPT || (code <= 0 && trap.is_forced())))
    outcome = (holds_ && holds_->on_debug_trap(thread)) || loops_.on_trap(thread) ? IsHeld : GoesOn;
  if (outcome == NotOurs) return kernel_.trap_signal.pass_on(thread, trap) ? SIGTRAP : 0;
  kernel_.trap_signal.undo(thread, trap);
  return outcome == IsHeld ? std::nullopt : std::optional(0);
}

}  // namespace

std::unique_ptr<Process> start_process(const ProcessSetup& setup, ProcessHost& host, ProcessDisk& disk) {
  return std::make_unique<Supervisor>(setup, host, disk);
}

}  // namespace pawl::sim::external
