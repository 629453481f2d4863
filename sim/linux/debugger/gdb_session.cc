#include "sim/linux/debugger/gdb_session.h"

#include <fmt/format.h>
#include <sys/syscall.h>

#include <algorithm>
#include <array>

#include "sim/linux/memory/memory_map.h"
#include "sim/linux/threads/crash_watch.h"

namespace pawl::sim::external {
namespace {

/// The protocol numbers the signals in its own way.
int gdb_signal_number(int signal) {
  constexpr int kUnknown = 143;
  constexpr std::array kNumbers{0,        1,  2,  3,  4,  5,  6,  10, 8,  9,  30, 11, 31, 13, 14, 15,
                                kUnknown, 20, 19, 17, 18, 21, 22, 16, 24, 25, 26, 27, 28, 23, 32, 12};
  return signal < std::ssize(kNumbers) ? kNumbers[static_cast<std::size_t>(signal)] : kUnknown;
}

std::string gdb_stop_reply(const Thread& thread, int signal, std::string_view details) {
  return fmt::format("T{:02x}{}thread:{:x};", gdb_signal_number(signal), details, thread.id);
}

std::string gdb_stop_details(const RunControl::Stop& stop) {
  if (stop.cause == RunControl::Stop::Cause::Watchpoint) return fmt::format("watch:{:x};", stop.address);
  return stop.cause == RunControl::Stop::Cause::Breakpoint ? "swbreak:;" : "";
}

}  // namespace

std::unique_ptr<Debugger> make_debugger(DebuggerHost& host, std::string process) {
  return std::make_unique<GdbSession>(host, std::move(process));
}

std::string GdbSession::attach() {
  state_ = State::Idle;
  if (Thread* const thread = program_.choose(wanted_)) {
    connect(*thread, 0);
    return {};
  }
  if (wanted_.empty())
    return fmt::format("{}; name a shell, or a program that starts later, with --process",
                       program_.listing());
  if (wanted_.find_first_not_of("0123456789") == std::string::npos)
    return fmt::format("there is no process {}; {}", wanted_, program_.listing());
  program_.await(wanted_);
  state_ = State::AwaitsStart;
  return {};
}

void GdbSession::attach_at_failure(bool is_endless_loop) {
  state_ = is_endless_loop ? State::AwaitsEndlessLoop : State::AwaitsFailure;
  if (const Thread* const thread = program_.choose(wanted_)) usual_process_ = thread->group->pid;
}

void GdbSession::between_steps() {
  if (state_ != State::Attached) return;
  if (Thread* const thread = thread_to_stop()) {
    if (is_interrupted()) stop(*thread, SIGINT);
  } else if (!std::exchange(has_told_of_end_, true)) {
    show(fmt::format("{} has ended at {}; gdb will follow its next start", program_.name(), host_.moment()));
  }
}

bool GdbSession::end_run(const std::string& text, bool stops) {
  if (state_ != State::Attached) return false;
  show(text);
  if (Thread* const thread = stops ? thread_to_stop() : nullptr) stop(*thread, 0);
  if (state_ != State::Attached) return true;
  connection_->send("W00");
  leave(true);
  return true;
}

std::optional<int> GdbSession::resume(Kernel& kernel, SpinLoops& spins, Thread& thread, int signal) {
  program_.on_resume(*thread.group);
  stop_before_resume(thread, signal);
  while (state_ == State::Attached && program_.contains(*thread.group)) {
    const RunControl::Stop stopped = control_.run(kernel, spins, thread, std::exchange(signal, 0));
    if (stopped.cause == RunControl::Stop::Cause::Program) return stopped.status;
    stop(thread, SIGTRAP, gdb_stop_details(stopped));
    // Hiding a trap may have taken a signal from the kernel.
    Signals::deliver(thread);
  }
  return spins.resume(thread, signal);
}

bool GdbSession::wants_running_thread(bool is_endless) {
  if (state_ == State::AwaitsEndlessLoop) return has_found_endless_loop_ = is_endless;
  return state_ == State::Attached && is_interrupted() && thread_to_stop() != nullptr;
}

bool GdbSession::is_failing(const Thread& thread, int signal) const {
  const Group& process = *thread.group;
  if (is_crash_signal(signal) && has_default_action(process, signal))
    return wanted_.empty() || FollowedProgram::matches(process, wanted_);
  if (!thread.is_at_call || thread.call() != SYS_exit_group) return false;
  const Thread* const chosen = thread.int_argument(0) != 0 ? program_.choose(wanted_) : nullptr;
  return process.pid == usual_process_ || (chosen != nullptr && chosen->group == &process);
}

void GdbSession::stop_before_resume(Thread& thread, int signal) {
  const Group& process = *thread.group;
  switch (state_) {
    case State::Idle:
    case State::Left: return;
    case State::AwaitsStart: return program_.is_successor(process) ? connect(thread, 0) : void();
    case State::AwaitsFailure: return is_failing(thread, signal) ? connect(thread, signal) : void();
    case State::AwaitsEndlessLoop: return has_found_endless_loop_ ? connect(thread, 0) : void();
    case State::Attached: break;
  }
  if (program_.is_successor(process)) {
    // To gdb this is an execve, after which it reads the symbols and sets its breakpoints again.
    program_.follow(process);
    control_ = {};
    has_told_of_end_ = false;
    return stop(thread, SIGTRAP, fmt::format("exec:{};", to_hex_digits(executable_of(thread.tid))));
  }
  if (!control_.resumed().empty() &&
      program_.find(static_cast<std::uint64_t>(*control_.resumed().begin())) == nullptr)
    control_.resume_all();
  const bool may_stop = program_.contains(process) && control_.is_resumed(thread);
  if (may_stop && Signals::is_fatal_for(process, signal)) return stop(thread, signal);
  if (!is_interrupted()) return;
  if (Thread* const stopped = may_stop ? &thread : thread_to_stop()) stop(*stopped, SIGINT);
}

void GdbSession::connect(Thread& thread, int signal) {
  program_.follow(*thread.group);
  connection_.emplace(host_.connect());
  queries_.emplace(program_).select(thread);
  state_ = State::Attached;
  last_stopped_id_ = thread.id;
  serve(gdb_stop_reply(thread, signal, {}));
}

/// Also notices that gdb is gone.
bool GdbSession::is_interrupted() {
  const GdbConnection::News news = connection_->take_news();
  if (news == GdbConnection::News::Gone) leave(false);
  has_interrupt_ = has_interrupt_ || news == GdbConnection::News::Interrupt;
  return has_interrupt_;
}

/// For a stop that is not about one thread. It is null if the program has ended.
Thread* GdbSession::thread_to_stop() const {
  Thread* const last = program_.find(static_cast<std::uint64_t>(last_stopped_id_));
  if (last != nullptr && control_.is_resumed(*last)) return last;
  const std::vector<Thread*> threads = program_.threads();
  for (Thread* const thread : threads)
    if (control_.is_resumed(*thread)) return thread;
  return threads.empty() ? nullptr : threads.front();
}

void GdbSession::stop(Thread& thread, int signal, std::string_view details) {
  // gdb goes on by itself after most other stops.
  if (signal == SIGINT) has_interrupt_ = false;
  last_stopped_id_ = thread.id;
  queries_->select(thread);
  const std::string reply = gdb_stop_reply(thread, signal, details);
  connection_->send(reply);
  serve(reply);
}

void GdbSession::serve(const std::string& stop_reply) {
  while (const std::optional<std::string> received = connection_->receive()) {
    std::string_view packet = *received;
    if (consume_prefix(packet, "vCont;")) {
      if (control_.set_actions(packet)) return;
      connection_->send(kGdbError);
    } else if (packet == "k" || packet.starts_with("vKill;") || packet.starts_with('D')) {
      if (packet != "k") connection_->send("OK");
      return leave(packet.starts_with('D'));
    } else if (packet == "?") {
      connection_->send(stop_reply);
    } else if (packet == "vCont?") {
      connection_->send("vCont;c;C;s;S");
    } else if (packet.starts_with("qSupported")) {
      connection_->send(fmt::format(
          "PacketSize={:x};QStartNoAckMode+;swbreak+;exec-events+;vContSupported+;qXfer:features:read+;"
          "qXfer:exec-file:read+;qXfer:libraries-svr4:read+;qXfer:auxv:read+",
          kGdbPacketSizeMax));
    } else if (packet == "QStartNoAckMode") {
      connection_->send("OK");
      connection_->stop_acknowledging();
    } else if (packet.starts_with("Z0,") || packet.starts_with("z0,")) {
      connection_->send(change_breakpoint(packet.front() == 'Z', packet.substr(3)));
    } else if (packet.starts_with("Z2,") || packet.starts_with("z2,")) {
      connection_->send(change_watchpoint(packet.front() == 'Z', packet.substr(3)));
    } else if (consume_prefix(packet, "qRcmd,")) {
      connection_->send(run_monitor_command(packet));
    } else {
      connection_->send(queries_->answer(packet));
    }
  }
  leave(false);
}

std::string GdbSession::change_breakpoint(bool adds, std::string_view request) {
  const std::vector<std::uint64_t> numbers = parse_hex_numbers(request, 2);
  if (numbers.empty()) return kGdbError;
  if (!adds) control_.remove_breakpoint(numbers[0]);
  // Only some of the processes may have loaded the library.
  const auto add_in = [&](const Thread* thread) { return control_.add_breakpoint(*thread, numbers[0]); };
  return !adds || add_in(&queries_->selected()) || std::ranges::any_of(program_.threads(), add_in)
             ? "OK"
             : kGdbError;
}

std::string GdbSession::change_watchpoint(bool adds, std::string_view request) {
  const std::vector<std::uint64_t> numbers = parse_hex_numbers(request, 2);
  if (numbers.empty()) return kGdbError;
  Watchpoints& watchpoints = control_.watchpoints();
  if (!adds) watchpoints.remove(numbers[0], numbers[1]);
  return !adds || watchpoints.add(program_.threads(), numbers[0], numbers[1]) ? "OK" : kGdbError;
}

std::string GdbSession::run_monitor_command(std::string_view digits) const {
  const std::optional<std::string> command = from_hex_digits(digits);
  show(command == "moment"      ? host_.moment()
       : command == "processes" ? program_.listing()
                                : "the commands of `monitor` are `moment` and `processes`");
  return "OK";
}

void GdbSession::show(const std::string& text) const {
  connection_->send('O' + to_hex_digits(fmt::format("pawl-sim: {}\n", text)));
}

void GdbSession::leave(bool lets_run_go_on) {
  state_ = State::Left;
  has_interrupt_ = false;
  connection_.reset();
  queries_.reset();
  host_.on_disconnect(lets_run_go_on);
}

}  // namespace pawl::sim::external
