#include "real/net/acceptor.h"

#include <netinet/tcp.h>

#include <algorithm>
#include <boost/asio/socket_base.hpp>
#include <ctime>
#include <utility>

namespace pawl::real {
namespace {

constexpr Duration kPauseMax = milliseconds(100);
/// After so much work it pauses twice as long: a flood of connections gets a third of its thread, in small
/// pieces. With less, who stands at the end of the kernel's queue would wait for a second.
constexpr Duration kWorkMax = microseconds(200);
constexpr std::int64_t kPauseTimes = 2;
/// The kernel would keep megabytes for each client that does not read, which no limit of ours counts; and
/// once it holds too much for TCP, it drops what members say, too.
constexpr int kUnsentBytesMax = 128 << 10;

/// Of this thread. By the clock, a busy machine would make the pauses longer, too.
Duration processor_time() {
  timespec time{};
  ::clock_gettime(CLOCK_THREAD_CPUTIME_ID, &time);
  return seconds(time.tv_sec) + Duration{time.tv_nsec};
}

template <int Name>
using TcpOption = boost::asio::detail::socket_option::integer<IPPROTO_TCP, Name>;

}  // namespace

Acceptor::Acceptor(boost::asio::ip::tcp::acceptor acceptor, std::string clients, const Log& log,
                   std::function<void(Socket)> accepted)
    : acceptor_(std::move(acceptor)),
      pause_(acceptor_.get_executor()),
      clients_(std::move(clients)),
      log_(log),
      accepted_(std::move(accepted)) {}

void Acceptor::start() {
  acceptor_.async_accept([this](const boost::system::error_code& error, Socket socket) {
    if (error == boost::asio::error::operation_aborted) return;
    if (!error) {
      const Duration before = processor_time();
      on_accepted(std::move(socket));
      worked_ = worked_ + (processor_time() - before);
      if (worked_ < kWorkMax) return start();
      return pause(std::min(std::exchange(worked_, {}) * kPauseTimes, kPauseMax));
    }
    if (!std::exchange(has_complained_, true)) log_.warn("cannot accept {}: {}", clients_, error.message());
    pause(kPauseMax);
  });
}

void Acceptor::pause(Duration duration) {
  pause_.expires_after(std::chrono::nanoseconds(duration.ns));
  pause_.async_wait([this](const boost::system::error_code& cancelled) {
    if (!cancelled) start();
  });
}

void Acceptor::on_accepted(Socket socket) {
  boost::system::error_code error;
  socket.set_option(TcpOption<TCP_NOTSENT_LOWAT>(kUnsentBytesMax), error);
  socket.set_option(boost::asio::ip::tcp::no_delay(true), error);
  if (!error) socket.non_blocking(true, error);
  if (!error) accepted_(std::move(socket));
}

namespace {

struct Probes {
  /// Seconds without a word before the first, and between them.
  int idle_s;
  int interval_s;
  int count;
  /// How long sent bytes may stay unacknowledged.
  int unacknowledged_ms;
};

void probe(boost::asio::ip::tcp::socket& socket, const Probes& probes) {
  boost::system::error_code ignored;
  socket.set_option(boost::asio::socket_base::keep_alive(true), ignored);
  socket.set_option(TcpOption<TCP_KEEPIDLE>(probes.idle_s), ignored);
  socket.set_option(TcpOption<TCP_KEEPINTVL>(probes.interval_s), ignored);
  socket.set_option(TcpOption<TCP_KEEPCNT>(probes.count), ignored);
  socket.set_option(TcpOption<TCP_USER_TIMEOUT>(probes.unacknowledged_ms), ignored);
}

}  // namespace

void end_when_silent(boost::asio::ip::tcp::socket& socket) {
  probe(socket, {.idle_s = 2, .interval_s = 1, .count = 3, .unacknowledged_ms = 5'000});
}

void end_when_gone(boost::asio::ip::tcp::socket& socket, Duration keepalive) {
  const auto idle_s = static_cast<int>(keepalive.ns / seconds(1).ns);
  probe(socket,
        {.idle_s = idle_s, .interval_s = idle_s / 3, .count = 3, .unacknowledged_ms = idle_s * 2'000});
}

}  // namespace pawl::real
