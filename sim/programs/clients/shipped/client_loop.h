#pragma once
// What the compiled clients share: their options, connections with a time limit, the reading of operations,
// and telling "fail" from "unknown".

#include <getopt.h>
#include <netdb.h>
#include <poll.h>
#include <sys/socket.h>
#include <sys/time.h>
#include <unistd.h>

#include <algorithm>
#include <array>
#include <atomic>
#include <cerrno>
#include <charconv>
#include <chrono>
#include <csignal>
#include <cstdint>
#include <cstdio>
#include <cstdlib>
#include <map>
#include <memory>
#include <nlohmann/json.hpp>
#include <stdexcept>
#include <string>
#include <string_view>
#include <system_error>
#include <utility>
#include <vector>

namespace pawl::sim::shipped {

using Json = nlohmann::json;

/// The server has answered that it did nothing. The connection is still good.
struct Refused : std::runtime_error {
  using std::runtime_error::runtime_error;
};

/// The operation has failed, and can never take effect. After any other exception a write may still do so.
struct HadNoEffect : std::runtime_error {
  using std::runtime_error::runtime_error;
};

/// Ends the client, for a mistake in its command.
[[noreturn]] inline void reject_command(const std::string& reason) {
  std::fputs((reason + '\n').c_str(), stderr);
  std::_Exit(2);
}

/// The values of each option that is given, by its name without the dashes. A switch has an empty value.
using Options = std::map<std::string, std::vector<std::string>>;

inline Options read_options(int argc, char** argv, const std::vector<std::string>& with_values,
                            const std::vector<std::string>& switches) {
  std::vector<option> known;
  std::string usage = "the options are:";
  for (const auto* names : {&with_values, &switches})
    for (const std::string& name : *names) {
      known.push_back({name.c_str(), names == &switches ? no_argument : required_argument, nullptr, 0});
      usage.append(" --").append(name);
    }
  known.emplace_back();
  Options options;
  // NOLINTNEXTLINE(concurrency-mt-unsafe): a client has one thread
  for (int index = 0, found = 0; (found = getopt_long(argc, argv, "", known.data(), &index)) != -1;) {
    if (found != 0) reject_command(usage);
    options[known[static_cast<std::size_t>(index)].name].emplace_back(optarg == nullptr ? "" : optarg);
  }
  if (optind < argc) reject_command(std::string(argv[optind]) + " is no option; " + usage);
  return options;
}

inline std::string value_of(const Options& options, const std::string& name,
                            const std::string& otherwise = "") {
  const auto found = options.find(name);
  return found == options.end() ? otherwise : found->second.back();
}

inline std::string variable(const char* name) {
  const char* const value = std::getenv(name);  // NOLINT(concurrency-mt-unsafe): a client has one thread
  return value == nullptr ? "" : value;
}

/// Leaves out empty parts.
inline std::vector<std::string> split(std::string_view text, char separator) {
  std::vector<std::string> parts;
  for (std::size_t at = 0, end = 0; at < text.size(); at = end + 1) {
    end = std::min(text.find(separator, at), text.size());
    if (end > at) parts.emplace_back(text.substr(at, end - at));
  }
  return parts;
}

inline std::int64_t number_in(std::string_view text) {
  std::int64_t number = 0;
  const auto [end, error] = std::from_chars(text.begin(), text.end(), number);
  if (error != std::errc() || end != text.end())
    throw std::runtime_error("no integer: " + std::string(text.substr(0, 100)));
  return number;
}

inline std::string line_of(const Json& value) {
  return value.dump(-1, ' ', false, Json::error_handler_t::replace);
}

/// A string without its quotes, and any other value as JSON.
inline std::string word_of(const Json& value) {
  return value.is_string() ? value.get<std::string>() : line_of(value);
}

inline void print_line(const Json& value) {
  const std::string line = line_of(value) + '\n';
  for (std::string_view rest = line; !rest.empty();) {
    const ssize_t count = write(STDOUT_FILENO, rest.data(), rest.size());
    if (count < 0 && errno != EINTR) std::_Exit(1);
    rest.remove_prefix(static_cast<std::size_t>(std::max<ssize_t>(count, 0)));
  }
}

/// While it exists, an alarm interrupts a call that takes too long. To save system calls, the alarm is only
/// moved when it rings.
class TimeLimit {
 public:
  explicit TimeLimit(std::int64_t microseconds) {
    deadline_ = now() + microseconds;
    if (!is_alarm_set_) set_alarm(microseconds);
  }
  ~TimeLimit() { deadline_ = 0; }
  TimeLimit(const TimeLimit&) = delete;
  TimeLimit& operator=(const TimeLimit&) = delete;

  static void handle_alarms() {
    struct sigaction action{};
    action.sa_handler = [](int) {
      constexpr std::int64_t kRepeatMicroseconds = 1'000;
      is_alarm_set_ = false;
      if (deadline_ != 0) set_alarm(std::max(deadline_ - now(), kRepeatMicroseconds));
    };
    sigaction(SIGALRM, &action, nullptr);
  }

  /// Repeats the system call while there is time. Throws if it fails.
  template <class Call>
  static std::size_t perform(const Call& call) {
    while (now() < deadline_) {
      if (const auto result = call(); result >= 0) return static_cast<std::size_t>(result);
      if (errno != EINTR) throw std::system_error(errno, std::generic_category());
    }
    throw std::runtime_error("timed out");
  }

 private:
  static std::int64_t now() {
    return std::chrono::steady_clock::now().time_since_epoch() / std::chrono::microseconds(1);
  }
  static void set_alarm(std::int64_t microseconds) {
    is_alarm_set_ = true;
    const itimerval once{{}, {microseconds / 1'000'000, microseconds % 1'000'000}};
    setitimer(ITIMER_REAL, &once, nullptr);
  }

  /// 0 between operations.
  static inline std::atomic<std::int64_t> deadline_ = 0;
  static inline std::atomic<bool> is_alarm_set_ = false;
};

/// Tries the addresses of the host in turn. It never sends anything again, because that could apply a write
/// twice.
class TcpConnection {
 public:
  TcpConnection(const std::string& host, const std::string& port) {
    addrinfo wanted{};
    wanted.ai_family = host.contains(':') ? AF_INET6 : AF_INET;
    wanted.ai_socktype = SOCK_STREAM;
    addrinfo* first = nullptr;
    if (const int error = getaddrinfo(host.c_str(), port.c_str(), &wanted, &first); error != 0)
      throw std::runtime_error(host + ": " + gai_strerror(error));
    const std::unique_ptr<addrinfo, decltype(&freeaddrinfo)> addresses(first, freeaddrinfo);
    for (const addrinfo* address = first; !socket_; address = address->ai_next) {
      try {
        socket_ = connect_to(*address);
      } catch (const std::system_error&) {
        if (address->ai_next == nullptr) throw;
      }
    }
  }

  void send(std::string_view bytes) const {
    while (!bytes.empty())
      bytes.remove_prefix(
          TimeLimit::perform([&] { return ::send(*socket_, bytes.data(), bytes.size(), MSG_NOSIGNAL); }));
  }

  /// What has arrived and has not been used.
  std::string_view input() const { return std::string_view(input_).substr(used_); }
  void use(std::size_t count) { used_ += count; }
  /// Waits for more input. False if the server has closed the connection.
  bool receive() {
    static std::array<char, 1U << 16U> piece;
    const std::size_t count =
        TimeLimit::perform([&] { return recv(*socket_, piece.data(), piece.size(), 0); });
    input_.erase(0, std::exchange(used_, 0)).append(piece.data(), count);
    return count > 0;
  }

 private:
  struct Closer {
    void operator()(const int* descriptor) const {
      close(*descriptor);
      delete descriptor;
    }
  };
  using Socket = std::unique_ptr<const int, Closer>;

  static Socket connect_to(const addrinfo& address) {
    Socket own(new int(socket(address.ai_family, SOCK_STREAM, 0)));
    if (connect(*own, address.ai_addr, address.ai_addrlen) == 0) return own;
    int error = errno;
    // An interrupted attempt goes on.
    if (error == EINTR) {
      pollfd writable{*own, POLLOUT, 0};
      TimeLimit::perform([&] { return poll(&writable, 1, -1); });
      socklen_t size = sizeof error;
      getsockopt(*own, SOL_SOCKET, SO_ERROR, &error, &size);
    }
    if (error != 0) throw std::system_error(error, std::generic_category());
    return own;
  }

  Socket socket_;
  std::string input_;
  std::size_t used_ = 0;
};

class Client {
 public:
  virtual ~Client() = default;
  virtual void connect(const std::string& server) = 0;
  virtual void disconnect() = 0;
  /// Returns the operation's value. `name` is its workload and its function, such as "set add".
  virtual Json call(const std::string& name, const Json& operation) = 0;
  /// Throws unless this server itself serves. Only a client that chooses its server needs to ask.
  virtual void ask_member(const std::string& /*server*/) {}
};

/// False at the end of standard input. `rest` keeps what has come after the line.
inline bool read_line(std::string& line, std::string& rest) {
  static std::array<char, 1U << 16U> piece;
  std::size_t end = rest.find('\n');
  while (end == std::string::npos) {
    const ssize_t count = read(STDIN_FILENO, piece.data(), piece.size());
    if (count < 0 && errno == EINTR) continue;
    if (count <= 0) return !(line = std::exchange(rest, {})).empty();
    const std::size_t searched = rest.size();
    end = rest.append(piece.data(), static_cast<std::size_t>(count)).find('\n', searched);
  }
  line.assign(rest, 0, end);
  rest.erase(0, end + 1);
  return true;
}

/// `connected_to` is the server of the last operation, or empty if the client has no connection.
inline Json answer_to(const Json& operation, Client& client, std::string& connected_to) {
  const auto workload = operation.at("workload").get<std::string>();
  const auto function = operation.at("f").get<std::string>();
  const auto server = operation.at("server").get<std::string>();
  const auto disconnect = [&] {
    client.disconnect();
    connected_to.clear();
  };
  if (!connected_to.empty() && connected_to != server) disconnect();
  try {
    if (workload == "member") {
      client.ask_member(server);
      return {{"type", "ok"}};
    }
    if (connected_to.empty()) client.connect(server);
    connected_to = server;
    Json value = client.call(workload + ' ' + function, operation);
    return {{"type", "ok"}, {"value", std::move(value)}};
  } catch (const Refused& error) {
    return {{"type", "fail"}, {"error", error.what()}};
  } catch (const std::exception& error) {
    const bool is_certain = connected_to.empty() || function == "read" || function == "poll" ||
                            dynamic_cast<const HadNoEffect*>(&error) != nullptr;
    disconnect();
    return {{"type", is_certain ? "fail" : "unknown"}, {"error", error.what()}};
  }
}

inline void serve(Client& client) {
  // The simulator kills a client that takes the whole time.
  const std::int64_t microseconds = number_in(variable("PAWL_TIMEOUT_MS")) * 750;
  TimeLimit::handle_alarms();
  for (std::string line, rest, connected_to; read_line(line, rest);) {
    const TimeLimit limit(microseconds);
    print_line(answer_to(Json::parse(line), client, connected_to));
  }
}

}  // namespace pawl::sim::shipped
