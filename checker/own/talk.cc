#include "checker/own/talk.h"

#include <fcntl.h>
#include <fmt/format.h>
#include <poll.h>
#include <signal.h>
#include <sys/prctl.h>
#include <sys/resource.h>
#include <sys/socket.h>
#include <sys/wait.h>
#include <unistd.h>

#include <algorithm>
#include <array>
#include <cerrno>
#include <cstring>
#include <utility>

namespace pawl::checker {
namespace {

constexpr std::size_t kLineBytesMax = std::size_t{16} << 20;
constexpr int kCannotStart = 127;  // what a shell says of a program that is not there
constexpr auto kEndTime = std::chrono::milliseconds(200);

// Between fork and exec: system calls alone.
[[noreturn]] void become(const char* command, int in, int out, pid_t parent) {
  ::setpgid(0, 0);
  ::prctl(PR_SET_PDEATHSIG, SIGKILL);
  if (::getppid() != parent) ::_exit(kCannotStart);
  // What bounds our memory is not meant for the model.
  rlimit memory{};
  ::getrlimit(RLIMIT_DATA, &memory);
  memory.rlim_cur = memory.rlim_max;
  ::setrlimit(RLIMIT_DATA, &memory);
  ::dup2(in, STDIN_FILENO);
  ::dup2(out, STDOUT_FILENO);
  const char* const arguments[] = {"sh", "-c", command, nullptr};
  ::execv("/bin/sh", const_cast<char* const*>(arguments));
  ::_exit(kCannotStart);
}

void close_all(std::initializer_list<int> descriptors) {
  for (const int descriptor : descriptors) {
    if (descriptor >= 0) ::close(descriptor);
  }
}

}  // namespace

std::expected<Talk, std::string> Talk::start(const std::string& command) {
  // To the child a socket, so that writing to one that has ended is an error and no signal.
  std::array<int, 2> questions{-1, -1};
  std::array<int, 2> answers{-1, -1};
  const std::string replaced = "exec " + command;  // no shell stays between us
  pid_t child = -1;
  if (::socketpair(AF_UNIX, SOCK_STREAM | SOCK_CLOEXEC, 0, questions.data()) == 0 &&
      ::pipe2(answers.data(), O_CLOEXEC) == 0) {
    const pid_t parent = ::getpid();
    child = ::fork();
    if (child == 0) become(replaced.c_str(), questions[1], answers[1], parent);
  }
  const int error = errno;
  close_all({questions[1], answers[1]});
  if (child > 0) return Talk(child, questions[0], answers[0]);
  close_all({questions[0], answers[0]});
  return std::unexpected(fmt::format("cannot create its process: {}", std::strerror(error)));
}

Talk::Talk(Talk&& other) noexcept
    : child_(std::exchange(other.child_, -1)),
      to_(std::exchange(other.to_, -1)),
      from_(std::exchange(other.from_, -1)),
      read_(std::move(other.read_)),
      answer_count_(other.answer_count_) {}

Talk::~Talk() {
  close_all({to_, from_});
  if (child_ <= 0) return;
  ::kill(-child_, SIGKILL);
  while (::waitpid(child_, nullptr, 0) < 0 && errno == EINTR) {
  }
}

bool Talk::wait_for(int descriptor, short event, Until until) {
  for (;;) {
    const auto left =
        std::chrono::ceil<std::chrono::milliseconds>(until - std::chrono::steady_clock::now()).count();
    if (left <= 0) return false;
    pollfd one{.fd = descriptor, .events = event, .revents = 0};
    if (::poll(&one, 1, static_cast<int>(std::min<long>(left, 60'000))) > 0) return true;
  }
}

// How the child ended, which closed its output.
std::string Talk::ended() {
  const std::string after = fmt::format("after {} responses", answer_count_);
  int status = 0;
  const Until until = std::chrono::steady_clock::now() + kEndTime;
  pid_t seen = 0;
  while ((seen = ::waitpid(child_, &status, WNOHANG)) == 0 && std::chrono::steady_clock::now() < until)
    ::poll(nullptr, 0, 1);
  if (seen != child_) return fmt::format("it closed its output {}", after);
  child_ = -1;
  if (WIFSIGNALED(status)) return fmt::format("it was killed by signal {} {}", WTERMSIG(status), after);
  if (WEXITSTATUS(status) == kCannotStart) return "it cannot be started: check the command";
  return fmt::format("it exited with code {} {}: see its standard error above", WEXITSTATUS(status), after);
}

std::expected<std::string, std::string> Talk::ask(const std::string& line,
                                                  std::chrono::milliseconds patience) {
  const Until until = std::chrono::steady_clock::now() + patience;
  const auto silent = [&] {
    return std::unexpected(
        fmt::format("no response within {:.3g} s: it must write and flush one line for every request",
                    std::chrono::duration<double>(patience).count()));
  };
  if (!read_.empty())
    return std::unexpected(fmt::format(
        "it wrote more than one line for a request, ending with '{}': write diagnostics to standard error",
        read_.substr(0, read_.find('\n'))));
  const std::string question = line + '\n';
  for (std::size_t sent = 0; sent < question.size();) {
    const ssize_t count =
        ::send(to_, question.data() + sent, question.size() - sent, MSG_NOSIGNAL | MSG_DONTWAIT);
    if (count >= 0) {
      sent += static_cast<std::size_t>(count);
    } else if (errno == EAGAIN) {
      if (!wait_for(to_, POLLOUT, until)) return silent();
    } else if (errno != EINTR) {
      return std::unexpected(ended());
    }
  }
  for (;;) {
    const std::size_t end = read_.find('\n');
    if (end != std::string::npos) {
      std::string answer = read_.substr(0, end);
      read_.erase(0, end + 1);
      ++answer_count_;
      return answer;
    }
    if (read_.size() > kLineBytesMax) return std::unexpected(std::string("its response is too long"));
    if (!wait_for(from_, POLLIN, until)) return silent();
    std::array<char, 4096> buffer;
    const ssize_t count = ::read(from_, buffer.data(), buffer.size());
    if (count == 0) return std::unexpected(ended());
    if (count > 0) read_.append(buffer.data(), static_cast<std::size_t>(count));
  }
}

}  // namespace pawl::checker
