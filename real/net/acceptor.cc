#include "real/net/acceptor.h"

#include <netinet/tcp.h>

#include <boost/asio/socket_base.hpp>
#include <utility>

namespace pawl::real {
namespace {

constexpr std::chrono::milliseconds kPause{100};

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
      on_accepted(std::move(socket));
      start();
      return;
    }
    if (!std::exchange(has_complained_, true)) log_.warn("cannot accept {}: {}", clients_, error.message());
    pause_.expires_after(kPause);
    pause_.async_wait([this](const boost::system::error_code& cancelled) {
      if (!cancelled) start();
    });
  });
}

void Acceptor::on_accepted(Socket socket) {
  boost::system::error_code error;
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
