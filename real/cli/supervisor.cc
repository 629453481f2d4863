#include "real/cli/supervisor.h"

#include <fcntl.h>
#include <poll.h>
#include <sys/prctl.h>
#include <sys/signalfd.h>
#include <sys/timerfd.h>
#include <sys/wait.h>
#include <unistd.h>

#include <algorithm>
#include <array>
#include <charconv>
#include <csignal>
#include <cstdio>
#include <cstring>
#include <filesystem>
#include <fstream>
#include <map>
#include <optional>
#include <string>
#include <vector>

#include "real/base/failure.h"
#include "real/base/lease_clock.h"

namespace pawl::real::cli {
namespace {

/// What the kernel sends to the supervisor when pawl dies.
constexpr int kParentDied = SIGALRM;

/// The parent of each process; some may have ended meanwhile.
std::map<pid_t, pid_t> parents() {
  std::map<pid_t, pid_t> parents;
  std::error_code gone;
  for (std::filesystem::directory_iterator at("/proc", gone), end; !gone && at != end; at.increment(gone)) {
    const std::string name = at->path().filename();
    pid_t process = 0;
    if (std::from_chars(name.data(), name.data() + name.size(), process).ec != std::errc{}) continue;
    std::string stat;
    std::getline(std::ifstream(at->path() / "stat"), stat);
    // PID (NAME) STATE PARENT ...; the name may hold anything.
    const std::size_t name_end = stat.rfind(')');
    pid_t parent = 0;
    if (name_end == std::string::npos || std::sscanf(stat.c_str() + name_end + 1, " %*c %d", &parent) != 1)
      continue;
    parents.emplace(process, parent);
  }
  return parents;
}

/// Everybody who descends from this process, the oldest first.
std::vector<pid_t> descendants() {
  const std::map<pid_t, pid_t> all = parents();
  std::vector<pid_t> found{::getpid()};
  for (std::size_t at = 0; at < found.size(); ++at)
    for (const auto& [process, parent] : all)
      if (parent == found[at]) found.push_back(process);
  found.erase(found.begin());
  return found;
}

void tell_all(int signal) {
  for (const pid_t process : descendants()) ::kill(process, signal);
}

int exit_code_of(int status) { return WIFSIGNALED(status) ? 128 + WTERMSIG(status) : WEXITSTATUS(status); }

/// Takes leave of who has ended. False: nobody is left.
bool reap(pid_t command, std::optional<int>& code) {
  int status = 0;
  while (const pid_t ended = ::waitpid(-1, &status, WNOHANG)) {
    if (ended < 0) return false;
    if (ended == command) code = exit_code_of(status);
  }
  return true;
}

/// Like fork(), but the parent leaves pawl's job, to keep running when the job is stopped. The child stays in
/// the job, and returns only after the parent has left. All signals must be blocked.
pid_t fork_and_leave_job() {
  std::array<int, 2> ends{};
  if (::pipe2(ends.data(), O_CLOEXEC) != 0) return -1;
  const auto [read_end, write_end] = ends;
  const pid_t parent = ::getpid();
  const pid_t child = ::fork();
  if (child > 0) ::setsid();
  ::close(write_end);
  if (child == 0) {
    // Killing the supervisor itself ends at least this process.
    ::prctl(PR_SET_PDEATHSIG, SIGKILL);
    char unused = 0;
    if (::read(read_end, &unused, 1) != 0 || ::getppid() != parent) ::_exit(kExitNoProgram);
  }
  ::close(read_end);
  return child;
}

[[noreturn]] void become(std::span<char*> words, const sigset_t& mask) {
  ::sigprocmask(SIG_SETMASK, &mask, nullptr);
  ::execvp(words.front(), words.data());
  std::fprintf(stderr, "pawl: cannot run %s under the lock: %s\n", words.front(), std::strerror(errno));
  ::_exit(kExitNoProgram);
}

/// A reload signal would kill workers that do not expect it. If the command has exited, as a daemon's
/// launcher does, the processes that it left behind take its place.
void tell_command(pid_t command, bool has_exited, int signal) {
  for (const auto& [process, parent] : parents())
    if (parent == ::getpid() && (has_exited || process == command)) ::kill(process, signal);
}

/// One digit for each signal, starting with signal 1.
std::string encode_signal_mask(const sigset_t& mask) {
  std::string digits;
  for (int signal = 1; signal < NSIG; ++signal) digits += ::sigismember(&mask, signal) == 1 ? '1' : '0';
  return digits;
}

sigset_t decode_signal_mask(const std::string& digits) {
  sigset_t mask;
  ::sigemptyset(&mask);
  for (std::size_t i = 0; i < digits.size(); ++i)
    if (digits[i] == '1') ::sigaddset(&mask, static_cast<int>(i) + 1);
  return mask;
}

void set_timer(int timer, Instant at) {
  // Zero would disarm the timer.
  const std::int64_t ns = std::max<std::int64_t>(at.ns, 1);
  const itimerspec expiry{.it_interval = {},
                          .it_value = {.tv_sec = ns / seconds(1).ns, .tv_nsec = ns % seconds(1).ns}};
  ::timerfd_settime(timer, TFD_TIMER_ABSTIME, &expiry, nullptr);
}

/// Takes over an inherited timer and hides it from the command. Returns -1 if there is none.
int adopt_timer(const char* number) {
  int timer = -1;
  std::from_chars(number, number + std::strlen(number), timer);
  return ::fcntl(timer, F_SETFD, FD_CLOEXEC) == 0 ? timer : -1;
}

pollfd readable(int descriptor) { return {.fd = descriptor, .events = POLLIN, .revents = 0}; }

/// `events`: the signal descriptor and the two timers. This prints nothing, since a full pipe would block it.
int watch_command(pid_t command, std::array<pollfd, 3> events) {
  auto& [signals, terminate_timer, kill_timer] = events;
  std::optional<int> code;
  bool is_expired = false;
  bool kills_all = false;
  while (reap(command, code)) {
    // Processes can fork while they are being killed, so killing repeats every millisecond.
    if (::poll(events.data(), events.size(), kills_all ? 1 : -1) < 0) continue;
    signalfd_siginfo info{};
    const int signal = ::read(signals.fd, &info, sizeof info) > 0 ? static_cast<int>(info.ssi_signo) : 0;
    kills_all = kills_all || signal == kParentDied || kill_timer.revents != 0;
    if (kills_all) {
      tell_all(SIGKILL);
    } else if (signal == SIGTERM || terminate_timer.revents != 0) {
      tell_all(SIGTERM);
    } else if (signal == SIGHUP || signal == SIGUSR1 || signal == SIGUSR2) {
      tell_command(command, code.has_value(), signal);
    }
    for (pollfd* timer : {&terminate_timer, &kill_timer}) {
      if (timer->revents == 0) continue;
      is_expired = true;
      timer->fd = -1;
    }
  }
  return is_expired ? kExitTryLater : code.value_or(kExitNoProgram);
}

}  // namespace

Supervisor::Supervisor(Duration grace)
    : grace_(grace),
      terminate_timer_(::timerfd_create(kLeaseClock, 0)),
      kill_timer_(::timerfd_create(kLeaseClock, 0)) {}

Supervisor::~Supervisor() {
  for (const int timer : {terminate_timer_, kill_timer_})
    if (timer >= 0) ::close(timer);
}

bool Supervisor::start(const std::vector<std::string>& program, Instant lease_end) {
  if (terminate_timer_ < 0 || kill_timer_ < 0) return false;
  set_lease_end(lease_end);
  // The supervisor starts with all signals blocked, so that it misses none.
  sigset_t all;
  sigset_t inherited;
  ::sigfillset(&all);
  ::pthread_sigmask(SIG_SETMASK, &all, &inherited);
  std::vector<std::string> words{"pawl", kSupervise, std::to_string(terminate_timer_),
                                 std::to_string(kill_timer_), encode_signal_mask(inherited)};
  words.insert(words.end(), program.begin(), program.end());
  std::vector<char*> arguments(words.size() + 1, nullptr);
  std::ranges::transform(words, arguments.begin(), [](std::string& word) { return word.data(); });
  const pid_t parent = ::getpid();
  process_ = ::fork();
  if (process_ == 0) {
    ::prctl(PR_SET_PDEATHSIG, kParentDied);
    if (::getppid() == parent) ::execv("/proc/self/exe", arguments.data());
    ::_exit(kExitNoProgram);
  }
  ::pthread_sigmask(SIG_SETMASK, &inherited, nullptr);
  return process_ > 0;
}

void Supervisor::set_lease_end(Instant lease_end) const {
  set_timer(kill_timer_, lease_end);
  set_timer(terminate_timer_, lease_end - grace_);
}

void Supervisor::forward(int signal) const {
  if (process_ > 0) ::kill(process_, signal);
}

std::optional<int> Supervisor::try_wait() const {
  int status = 0;
  if (::waitpid(process_, &status, WNOHANG) == 0) return std::nullopt;
  return exit_code_of(status);
}

int supervise(std::span<char*> arguments) {
  if (arguments.size() < 4) return kExitUsage;
  pollfd terminate_timer = readable(adopt_timer(arguments[0]));
  const pollfd kill_timer = readable(adopt_timer(arguments[1]));
  if (terminate_timer.fd < 0 || kill_timer.fd < 0) return kExitUsage;
  ::prctl(PR_SET_CHILD_SUBREAPER, 1);
  sigset_t all;
  ::sigfillset(&all);
  const int signals = ::signalfd(-1, &all, SFD_CLOEXEC | SFD_NONBLOCK);
  const pid_t command = signals < 0 ? -1 : fork_and_leave_job();
  if (command == 0) {
    // The job may have been stopped since it acquired the lock.
    if (::poll(&terminate_timer, 1, 0) > 0) ::_exit(kExitTryLater);
    become(arguments.subspan(3), decode_signal_mask(arguments[2]));
  }
  if (command < 0) {
    std::perror("pawl: cannot start a process");
    return kExitNoProgram;
  }
  return watch_command(command, {readable(signals), terminate_timer, kill_timer});
}

}  // namespace pawl::real::cli
