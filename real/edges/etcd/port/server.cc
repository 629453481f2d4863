#include "real/edges/etcd/port/server.h"

#include <algorithm>
#include <boost/asio/post.hpp>
#include <boost/asio/steady_timer.hpp>
#include <set>
#include <thread>

#include "real/base/clock.h"
#include "real/base/seldom.h"
#include "real/edges/etcd/port/connection.h"
#include "real/net/acceptor.h"
#include "real/net/listener.h"
#include "real/tls/handshaker.h"

namespace pawl::real::etcd {
namespace {

constexpr Duration kTickInterval = milliseconds(500);
constexpr Duration kStopTimeout = seconds(1);
constexpr Duration kStopPollInterval = milliseconds(10);

class PortServer final : public Server, private Loop {
 public:
  PortServer(const Settings& settings, api::Gateway& gateway, const Log& log)
      : gateway_(gateway),
        log_(log),
        port_{*this, settings},
        handshaker_(settings.http.tls, tls::Protocol::Grpc, "--etcd",
                    [this](tls::Stream stream) { accept(std::move(stream)); }) {}
  ~PortServer() override { stop(); }

  std::expected<void, Failure> bind() {
    auto socket =
        real::listen(loop_, port_.settings.http.address, {.clients = "etcd clients", .flag = "--etcd"});
    if (!socket) return std::unexpected(socket.error());
    address_ = local_address(*socket);
    port_.settings.http.address.port = address_.port;
    acceptor_.emplace(*std::move(socket), "etcd clients", log_,
                      [this](tcp::socket client) { handshaker_.take(std::move(client)); });
    return {};
  }

  Address address() const override { return address_; }

  void change(const Settings& settings) override {
    post([this, settings] {
      port_.settings = settings;
      port_.service->change(settings);
    });
  }

  void start() override {
    thread_ = std::thread([this] {
      port_.service = Service::create(*this, gateway_, port_.budget, port_.settings);
      acceptor_->start();
      tick();
      loop_.run();
    });
  }

  void retire() override {
    post([this] {
      if (std::exchange(is_retired_, true)) return;
      port_.service->retire();
      for (const auto& connection : std::set(connections_)) connection->retire();
    });
  }

  void stop() override {
    if (!thread_.joinable()) return;
    retire();
    post([this] { stop_when_idle(read_monotonic() + kStopTimeout); });
    thread_.join();
  }

 private:
  void post(std::function<void()> work) override { boost::asio::post(loop_, std::move(work)); }

  void post_after(Duration delay, std::function<void()> work) override {
    const auto timer = std::make_shared<boost::asio::steady_timer>(loop_, std::chrono::nanoseconds(delay.ns));
    timer->async_wait([timer, work = std::move(work)](const boost::system::error_code&) { work(); });
  }

  void stop_when_idle(Instant deadline) {
    const Instant now = read_monotonic();
    for (const auto& connection : std::set(connections_))
      if (now >= deadline || connection->idle_since() != kNever) connection->close();
    if (connections_.empty() && (port_.service->is_idle() || now >= deadline + kStopTimeout))
      return loop_.stop();
    post_after(kStopPollInterval, [this, deadline] { stop_when_idle(deadline); });
  }

  bool make_room() {
    const std::size_t limit = port_.settings.http.connections_max;
    if (connections_.size() < limit) return true;
    if (const auto line =
            seldom_.pass(log_message("etcd connection limit reached limit={}", limit), read_monotonic()))
      log_.write(LogLevel::Warn, *line);
    Connection& longest_idle = **std::ranges::min_element(connections_, {}, &Connection::idle_since);
    if (longest_idle.idle_since() == kNever) return false;
    longest_idle.shared_from_this()->close();
    return true;
  }

  void accept(tls::Stream stream) {
    if (is_retired_ || !make_room()) return;
    end_when_gone(stream.socket(), port_.settings.http.keepalive);
    const auto connection =
        std::make_shared<Connection>(port_, rest::tcp_transport(std::move(stream)),
                                     [this](const auto& closed) { connections_.erase(closed); });
    connections_.insert(connection);
    connection->read();
  }

  void tick() {
    const Instant now = read_monotonic();
    for (const auto& connection : std::set(connections_)) connection->enforce_timeouts(now);
    port_.service->tick();
    post_after(kTickInterval, [this] { tick(); });
  }

  api::Gateway& gateway_;
  Log log_;
  Seldom seldom_;
  PortState port_;
  boost::asio::io_context loop_{1};
  tls::Handshaker handshaker_;
  Address address_;
  std::optional<Acceptor> acceptor_;
  /// A connection removes itself when it closes, so loops iterate over a copy.
  std::set<std::shared_ptr<Connection>> connections_;
  bool is_retired_ = false;
  std::thread thread_;
};

}  // namespace

std::expected<std::unique_ptr<Server>, Failure> Server::listen(const Settings& settings,
                                                               api::Gateway& gateway, const Log& log) {
  auto server = std::make_unique<PortServer>(settings, gateway, log);
  if (const auto bound = server->bind(); !bound) return std::unexpected(bound.error());
  return server;
}

}  // namespace pawl::real::etcd
