#include "sim/isolation/worker.h"

#include <fmt/format.h>
#include <poll.h>
#include <sys/prctl.h>
#include <sys/resource.h>
#include <sys/socket.h>
#include <sys/wait.h>
#include <unistd.h>

#include <algorithm>
#include <array>
#include <cerrno>
#include <csignal>
#include <cstdio>
#include <cstdlib>
#include <cstring>
#include <ctime>
#include <fstream>
#include <limits>
#include <new>
#include <system_error>
#include <utility>

namespace pawl::sim::isolation {
namespace {

constexpr std::chrono::milliseconds kPollInterval{20};
/// Longer than the checker's deadline.
constexpr std::chrono::seconds kLongStepExtra{60};
/// A blocked step uses no CPU time. It times out after this many timeouts of waiting without any.
constexpr int kBlockedFactor = 4;

struct Packet {
  enum class Kind : std::uint8_t { Failed, Start, Started, Run, Done, Stop, Exited, Killed };
  Kind kind = Kind::Failed;
  /// An errno, process ID, exit status or signal.
  int value = EPIPE;

  bool is_death() const { return kind == Kind::Exited || kind == Kind::Killed || kind == Kind::Failed; }
};

/// A failure shows at the next receive.
void send_packet(int socket, Packet::Kind kind, int value = 0) {
  const std::array<int, 2> words{static_cast<int>(kind), value};
  while (send(socket, words.data(), sizeof words, MSG_NOSIGNAL) < 0 && errno == EINTR) {
  }
}

Packet receive_packet(int socket) {
  std::array<int, 2> words{};
  while (true) {
    const ssize_t count = recv(socket, words.data(), sizeof words, 0);
    if (count > 0) return {static_cast<Packet::Kind>(words[0]), words[1]};
    if (count == 0 || errno != EINTR) return {};
  }
}

Packet receive_death(int socket) {
  while (true)
    if (const Packet packet = receive_packet(socket); packet.is_death()) return packet;
}

/// Forks a child that does not outlive this process.
pid_t fork_dependent() {
  const pid_t parent = getpid();
  const pid_t child = fork();
  if (child != 0) return child;
  prctl(PR_SET_PDEATHSIG, SIGKILL);
  if (getppid() != parent) _exit(0);
  return 0;
}

void reap(pid_t child) {
  while (waitpid(child, nullptr, 0) < 0 && errno == EINTR) {
  }
}

std::string death_text(const Packet& death) {
  if (death.kind == Packet::Kind::Exited) return fmt::format("exited with status {}", death.value);
  const char* name = sigabbrev_np(death.value);
  return name != nullptr ? fmt::format("killed by SIG{}", name)
                         : fmt::format("killed by signal {}", death.value);
}

/// 0 if there is no such process.
std::chrono::nanoseconds cpu_time_of(pid_t process) {
  clockid_t clock{};
  timespec time{};
  if (process == 0 || clock_getcpuclockid(process, &clock) != 0 || clock_gettime(clock, &time) != 0)
    return {};
  return std::chrono::seconds(time.tv_sec) + std::chrono::nanoseconds(time.tv_nsec);
}

/// Returns the CPU time of a process's children, both of those that it has reaped and of the others.
std::chrono::nanoseconds cpu_time_of_children(pid_t process) {
  constexpr int kFieldsBeforeTimes = 13;
  std::ifstream status(fmt::format("/proc/{}/stat", process));
  // The fields are counted from the end of the program's name, which may contain spaces.
  status.ignore(std::numeric_limits<std::streamsize>::max(), ')');
  std::string skipped;
  for (int field = 0; field < kFieldsBeforeTimes; ++field) status >> skipped;
  std::int64_t user_ticks = 0;
  std::int64_t system_ticks = 0;
  status >> user_ticks >> system_ticks;
  auto time =
      std::chrono::nanoseconds(std::chrono::seconds(1)) / sysconf(_SC_CLK_TCK) * (user_ticks + system_ticks);
  std::ifstream children(fmt::format("/proc/{0}/task/{0}/children", process));
  for (pid_t child = 0; children >> child;) time += cpu_time_of(child);
  return time;
}

/// Samples the CPU time of the child that a worker is waiting for.
class ChildMeter {
 public:
  /// The time used since the last sample, if that was of the same child.
  std::chrono::nanoseconds sample(pid_t child) {
    const auto before = std::exchange(cpu_time_, cpu_time_of(child));
    return std::exchange(child_, child) == child ? std::max(cpu_time_, before) - before
                                                 : std::chrono::nanoseconds{};
  }

 private:
  pid_t child_ = 0;
  std::chrono::nanoseconds cpu_time_{};
};

Heartbeat* g_own_heartbeat = nullptr;

}  // namespace

Heartbeat* own_heartbeat() { return g_own_heartbeat; }

std::chrono::nanoseconds children_cpu_time() {
  rusage usage{};
  getrusage(RUSAGE_CHILDREN, &usage);
  return std::chrono::seconds(usage.ru_utime.tv_sec + usage.ru_stime.tv_sec) +
         std::chrono::microseconds(usage.ru_utime.tv_usec + usage.ru_stime.tv_usec);
}

Worker::Worker(Job job)
    : job_(std::move(job)), memory_(sizeof(Heartbeat)), heartbeat_(new(memory_.address()) Heartbeat) {
  std::array<int, 2> ends{};
  require_system_call(socketpair(AF_UNIX, SOCK_SEQPACKET | SOCK_CLOEXEC, 0, ends.data()) == 0, "socketpair");
  // Otherwise each worker would print the buffered output again.
  std::fflush(nullptr);
  supervisor_ = fork_dependent();
  if (supervisor_ == 0) std::swap(ends[0], ends[1]);
  socket_ = ends[0];
  close(ends[1]);
  if (supervisor_ < 0) close(socket_);
  require_system_call(supervisor_ >= 0, "fork");
  if (supervisor_ == 0) supervise();
}

Worker::~Worker() {
  stop();
  shutdown(socket_, SHUT_RDWR);
  close(socket_);
  reap(supervisor_);
}

void Worker::supervise() noexcept {
  // Ctrl-C reaches the whole process group, and runs in progress should finish.
  std::signal(SIGINT, SIG_IGN);
  std::signal(SIGTERM, SIG_IGN);
  std::signal(SIGCHLD, SIG_DFL);
  // Minimising a crash repeats it hundreds of times.
  const rlimit no_core_files{0, 0};
  setrlimit(RLIMIT_CORE, &no_core_files);
  while (true) {
    const Packet::Kind kind = receive_packet(socket_).kind;
    if (kind != Packet::Kind::Start && kind != Packet::Kind::Failed) continue;
    // Reaped only now, so that its ID cannot be reused while the simulator may still kill it.
    if (worker_ > 0) reap(worker_);
    if (kind == Packet::Kind::Failed) _exit(0);
    worker_ = fork_dependent();
    if (worker_ == 0) serve();
    if (worker_ < 0) {
      send_packet(socket_, Packet::Kind::Failed, errno);
      continue;
    }
    siginfo_t info{};
    while (waitid(P_PID, static_cast<id_t>(worker_), &info, WEXITED | WNOWAIT) < 0 && errno == EINTR) {
    }
    send_packet(socket_, info.si_code == CLD_EXITED ? Packet::Kind::Exited : Packet::Kind::Killed,
                info.si_status);
  }
}

// NOLINTNEXTLINE(bugprone-exception-escape): std::terminate reports the exception, as a crash of the worker
void Worker::serve() noexcept {
  dup2(standard_error_.descriptor(), STDERR_FILENO);
  send_packet(socket_, Packet::Kind::Started, getpid());
  g_own_heartbeat = heartbeat_;
  while (receive_packet(socket_).kind == Packet::Kind::Run) {
    job_(log_.take(), log_, *heartbeat_);
    heartbeat_->children_cpu_ns = children_cpu_time().count();
    std::fflush(nullptr);
    send_packet(socket_, Packet::Kind::Done);
  }
  job_ = nullptr;
  // Exit handlers write coverage data and report leaks. The alarm ends one that blocks.
  alarm(30);
  std::exit(0);  // NOLINT(concurrency-mt-unsafe): a worker has one thread
}

Worker::Outcome Worker::run(std::string_view request, const Limits& limits) {
  if (worker_ == 0) {
    send_packet(socket_, Packet::Kind::Start);
    const Packet started = receive_packet(socket_);
    if (started.kind != Packet::Kind::Started)
      throw std::system_error(started.kind == Packet::Kind::Failed ? started.value : ECHILD,
                              std::generic_category(), "starting a worker");
    worker_ = started.value;
    heartbeat_->children_cpu_ns = 0;
  }
  heartbeat_->steps = 0;
  heartbeat_->running_child = 0;
  heartbeat_->has_children = heartbeat_->is_child_endless = heartbeat_->is_waiting_for_user = false;
  heartbeat_->child_activity = {};
  heartbeat_->remedy = {};
  log_.append(request);
  const auto cpu_before = cpu_time() + std::chrono::nanoseconds(heartbeat_->children_cpu_ns);
  send_packet(socket_, Packet::Kind::Run);

  Outcome outcome;
  const bool is_abandoned = !wait_for_job(limits, outcome);
  outcome.has_timed_out = is_abandoned && !outcome.was_stopped;
  // A job that is abandoned reports nothing, and leaves its programs running.
  const auto of_children =
      is_abandoned ? cpu_time_of_children(worker_) : std::chrono::nanoseconds(heartbeat_->children_cpu_ns);
  outcome.cpu_time = std::max(cpu_time() + of_children, cpu_before) - cpu_before;
  if (is_abandoned) kill(worker_, SIGKILL);
  const Packet end = is_abandoned ? receive_death(socket_) : receive_packet(socket_);
  if (outcome.has_timed_out) outcome.child_activity = heartbeat_->child_activity.data();
  if (!outcome.has_timed_out) outcome.remedy.clear();
  outcome.has_children = heartbeat_->has_children;
  outcome.output = log_.take();
  outcome.standard_error = standard_error_.take();
  if (!end.is_death()) return outcome;
  worker_ = 0;
  if (end.kind == Packet::Kind::Failed)
    throw std::system_error(end.value, std::generic_category(), "waiting for a worker");
  // A worker that was killed while idle leaves the request unread.
  if (outcome.output == request) outcome.output.clear();
  outcome.death = death_text(end);
  if (end.kind == Packet::Kind::Killed) outcome.fatal_signal = end.value;
  return outcome;
}

/// False if a step timed out or the job is to stop. Counts CPU time and polls, so a busy or suspended machine
/// causes no timeout.
bool Worker::wait_for_job(const Limits& limits, Outcome& outcome) const {
  std::uint64_t step = 0;
  std::chrono::nanoseconds step_began{};
  std::chrono::nanoseconds used{};
  std::chrono::nanoseconds blocked{};
  std::chrono::nanoseconds used_by_children{};
  ChildMeter children;
  bool is_long = false;
  while (true) {
    pollfd readable{socket_, POLLIN, 0};
    const bool has_ended = poll(&readable, 1, static_cast<int>(kPollInterval.count())) > 0;
    outcome.was_stopped = !has_ended && limits.should_stop && limits.should_stop();
    if (outcome.was_stopped) return false;
    if (has_ended || step == 0 || step != heartbeat_->steps || heartbeat_->is_waiting_for_user) {
      if (!is_long) outcome.slowest_step = std::max(outcome.slowest_step, used);
      if (has_ended) return true;
      step = heartbeat_->steps;
      is_long = heartbeat_->is_long_step;
      step_began = cpu_time();
      used = blocked = used_by_children = {};
      children = {};
      continue;
    }
    used_by_children += children.sample(heartbeat_->running_child);
    const auto used_before = std::exchange(used, cpu_time() - step_began + used_by_children);
    // A loop that sleeps still uses a little.
    blocked = used - used_before < kPollInterval / 10 ? blocked + kPollInterval : std::chrono::nanoseconds{};
    const auto timeout = is_long ? limits.step_timeout + kLongStepExtra : limits.step_timeout;
    const bool is_blocked = blocked >= timeout * kBlockedFactor + std::chrono::seconds(1);
    if (used < timeout && !is_blocked) continue;
    outcome.was_child_endless = heartbeat_->is_child_endless;
    outcome.remedy = heartbeat_->remedy.data();
    if (is_blocked || !heartbeat_->has_children || outcome.was_child_endless ||
        limits.would_retry(outcome.remedy) ||
        used >= limits.step_timeout * (kChildTimeoutFactor - 1) + timeout)
      return false;
  }
}

std::chrono::nanoseconds Worker::cpu_time() const { return cpu_time_of(worker_); }

void Worker::stop() {
  if (std::exchange(worker_, 0) == 0) return;
  send_packet(socket_, Packet::Kind::Stop);
  receive_death(socket_);
  std::fputs(standard_error_.take().c_str(), stderr);
}

}  // namespace pawl::sim::isolation
