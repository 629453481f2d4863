#include "real/edges/port/listener.h"

#include <algorithm>
#include <chrono>
#include <utility>

#include "real/base/clock.h"

namespace pawl::real {
namespace {

constexpr std::chrono::milliseconds kPollInterval{5};
/// For clients to learn that they should leave, and for the requests that they had sent by then.
constexpr Duration kLeaveTimeout = seconds(1);

}  // namespace

Listener::Listener(boost::asio::ip::tcp::acceptor socket, const PortKind& kind,
                   const ListenerSettings& settings, const Log& log, Serve serve)
    : kind_(kind),
      limit_(kind.flag, settings.connections_max, settings.watch_room),
      keepalive_(settings.keepalive),
      log_(log),
      serve_(std::move(serve)),
      poll_timer_(socket.get_executor()),
      connections_(socket.get_executor(), limit_, std::bind_front(&Listener::warn_of_limit, this)),
      handshaker_(settings.tls, kind.protocol, kind.flag,
                  [this](tls::Stream stream) { accept(std::move(stream)); }),
      acceptor_(std::move(socket), std::string(kind.name) + " clients", log,
                [this](Acceptor::Socket client) { handshaker_.take(std::move(client)); }) {}

void Listener::warn_of_limit(const std::string& what) {
  const auto line = seldom_.pass(
      log_message("{} connection limit reached: {} limit={}", kind_.name, what, limit_.reported_max()),
      read_monotonic());
  if (line) log_.write(LogLevel::Warn, *line);
}

void Listener::accept(tls::Stream stream) {
  if (state_ == State::Stopped) return;
  if (!connections_.make_room()) {
    boost::system::error_code ignored;
    if (!kind_.refusal.empty()) stream.write_some(boost::asio::buffer(kind_.refusal), ignored);
    return;
  }
  end_when_gone(stream.socket(), keepalive_);
  const std::uint64_t id = connections_.next_id();
  serve_(std::move(stream), connections_);
  if (state_ != State::AskedToLeave) return;
  // Its TLS handshake has outlasted the socket.
  if (const auto added = connections_.by_id().find(id); added != connections_.by_id().end())
    added->second->ask_to_leave();
}

/// The socket closes first, so that a client that connects again is refused.
void Listener::close() {
  if (state_ != State::Open) return;
  acceptor_.close();
  state_ = State::AskedToLeave;
  for (const auto& connection : connections_.all()) connection->ask_to_leave();
  wait_until_settled(read_monotonic() + kLeaveTimeout);
}

void Listener::wait_until_settled(Instant deadline) {
  if (state_ != State::AskedToLeave) return;
  const auto is_done = [](const auto& entry) { return entry.second->is_settled(); };
  if (read_monotonic() >= deadline ||
      (handshaker_.is_idle() && std::ranges::all_of(connections_.by_id(), is_done)))
    return stop();
  poll([this, deadline] { wait_until_settled(deadline); });
}

void Listener::stop() {
  if (std::exchange(state_, State::Stopped) == State::Stopped) return;
  acceptor_.close();
  for (const auto& connection : connections_.all()) connection->stop_requests();
  is_settled_ = true;
}

void Listener::drain(Instant deadline, std::function<void()> done) {
  stop();
  if (connections_.size() == 0) return done();
  // The connections first get to tell their clients.
  poll([this, deadline, done = std::move(done)] {
    const bool is_late = read_monotonic() >= deadline;
    for (const auto& connection : connections_.all())
      if (is_late || !connection->has_something_to_lose()) connection->close();
    drain(deadline, done);
  });
}

void Listener::poll(std::function<void()> step) {
  poll_timer_.expires_after(kPollInterval);
  poll_timer_.async_wait([step = std::move(step)](const boost::system::error_code& canceled) {
    if (!canceled) step();
  });
}

}  // namespace pawl::real
