#include "real/supervision.h"

#include <sys/socket.h>
#include <sys/un.h>
#include <unistd.h>

#include <array>
#include <cerrno>
#include <csignal>
#include <cstddef>
#include <cstdio>
#include <cstdlib>
#include <cstring>
#include <nlohmann/json.hpp>
#include <string_view>
#include <thread>

namespace pawl::real {
namespace {

void change_hangup_mask(int how) {
  sigset_t signals;
  ::sigemptyset(&signals);
  ::sigaddset(&signals, SIGHUP);
  ::pthread_sigmask(how, &signals, nullptr);
}

/// Returns 0 or an errno value. A leading @ names an abstract socket.
int send_datagram(std::string_view path, std::string_view message) {
  sockaddr_un address{};
  address.sun_family = AF_UNIX;
  if (path.size() >= sizeof address.sun_path) return ENAMETOOLONG;
  path.copy(address.sun_path, path.size());
  if (path.starts_with('@')) address.sun_path[0] = '\0';
  const int socket = ::socket(AF_UNIX, SOCK_DGRAM | SOCK_CLOEXEC, 0);
  if (socket < 0) return errno;
  const auto size = static_cast<socklen_t>(offsetof(sockaddr_un, sun_path) + path.size());
  const bool is_sent = ::sendto(socket, message.data(), message.size(), 0,
                                reinterpret_cast<const sockaddr*>(&address), size) >= 0;
  const int error = is_sent ? 0 : errno;
  ::close(socket);
  return error;
}

}  // namespace

void defer_hangups() { change_hangup_mask(SIG_BLOCK); }

void follow_hangups(boost::asio::signal_set& hangups, const std::function<void()>& then) {
  hangups.async_wait([&hangups, then](const boost::system::error_code& error, int) {
    if (error) return;
    then();
    follow_hangups(hangups, then);
  });
  change_hangup_mask(SIG_UNBLOCK);
}

void notify_started(const Log& log) {
  const char* path = std::getenv("NOTIFY_SOCKET");
  if (path == nullptr || *path == '\0') return;
  if (const int error = send_datagram(path, "READY=1"); error != 0)
    log.warn("cannot notify the service manager socket={} error={}", path, std::strerror(error));
}

void print_endpoints(const std::map<std::string, std::string>& endpoints) {
  std::puts(nlohmann::json(endpoints).dump().c_str());
  std::fflush(stdout);
}

void stop_on_end_of_input() {
  std::thread([] {
    std::array<char, 512> ignored{};
    for (ssize_t count = 1; count > 0 || (count < 0 && errno == EINTR);)
      count = ::read(STDIN_FILENO, ignored.data(), ignored.size());
    ::kill(::getpid(), SIGTERM);
  }).detach();
}

}  // namespace pawl::real
