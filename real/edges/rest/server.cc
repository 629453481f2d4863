#include "real/edges/rest/server.h"

#include <algorithm>
#include <boost/asio/post.hpp>
#include <boost/asio/steady_timer.hpp>
#include <set>
#include <thread>

#include "real/base/clock.h"
#include "real/base/seldom.h"
#include "real/edges/rest/connection.h"
#include "real/net/acceptor.h"
#include "real/net/listener.h"
#include "real/tls/handshaker.h"

namespace pawl::real::rest {
namespace {

constexpr std::chrono::milliseconds kTickInterval{500};
constexpr Duration kStopTimeout = milliseconds(1500);

class ThreadedServer final : public Server {
 public:
  ThreadedServer(const Settings& settings, api::Gateway& gateway, const Log& log)
      : log_(log),
        shared_{gateway, loop_, settings, [this](const auto& connection) { forget(connection); }},
        handshaker_(settings.tls, tls::Protocol::Http, "--rest",
                    [this](tls::Stream stream) { accept(std::move(stream)); }) {}
  ~ThreadedServer() override { stop(); }

  std::expected<void, Failure> bind() {
    auto socket =
        real::listen(loop_, shared_.settings.address, {.clients = "REST clients", .flag = "--rest"});
    if (!socket) return std::unexpected(socket.error());
    address_ = local_address(*socket);
    acceptor_.emplace(*std::move(socket), "REST clients", log_,
                      [this](tcp::socket client) { handshaker_.take(std::move(client)); });
    return {};
  }

  Address address() const override { return address_; }

  void change(const Settings& settings) override {
    boost::asio::post(loop_, [this, settings] { shared_.settings = settings; });
  }

  void start(const Meter& meter) override {
    shared_.meter = &meter;
    thread_ = std::thread([this] {
      acceptor_->start();
      tick();
      loop_.run();
    });
  }

  void stop() override {
    if (!thread_.joinable()) return;
    boost::asio::post(loop_, [this] {
      shared_.is_stopping = true;
      stop_at_ = read_monotonic() + kStopTimeout;
      for (const auto& connection : open_connections())
        if (connection->idle_since() != kNever) connection->close();
      if (connections_.empty()) loop_.stop();
    });
    thread_.join();
  }

 private:
  /// A copy, which stays valid while connections close.
  std::vector<std::shared_ptr<Connection>> open_connections() const {
    return {connections_.begin(), connections_.end()};
  }

  void forget(const std::shared_ptr<Connection>& connection) {
    connections_.erase(connection);
    if (shared_.is_stopping && connections_.empty()) loop_.stop();
  }

  bool make_room() {
    const std::size_t limit = shared_.settings.connections_max;
    if (connections_.size() < limit) return true;
    const auto line =
        seldom_.pass(log_message("REST connection limit reached limit={}", limit), read_monotonic());
    if (line) log_.write(LogLevel::Warn, *line);
    const auto& longest_idle = *std::ranges::min_element(connections_, {}, &Connection::idle_since);
    if (longest_idle->idle_since() == kNever) return false;
    std::shared_ptr(longest_idle)->close();
    return true;
  }

  void accept(tls::Stream stream) {
    if (!make_room()) return;
    end_when_gone(stream.socket(), shared_.settings.keepalive);
    const auto connection = std::make_shared<Connection>(shared_, tcp_transport(std::move(stream)));
    connections_.insert(connection);
    connection->await_request();
  }

  void tick() {
    const Instant now = read_monotonic();
    if (now >= stop_at_) return loop_.stop();
    for (const auto& connection : open_connections()) connection->tick(now);
    timer_.expires_after(kTickInterval);
    timer_.async_wait([this](const boost::system::error_code&) { tick(); });
  }

  Log log_;
  Seldom seldom_;
  boost::asio::io_context loop_{1};
  boost::asio::steady_timer timer_{loop_};
  SharedState shared_;
  tls::Handshaker handshaker_;
  Address address_;
  std::optional<Acceptor> acceptor_;
  std::set<std::shared_ptr<Connection>> connections_;
  Instant stop_at_ = kNever;
  std::thread thread_;
};

}  // namespace

std::expected<std::unique_ptr<Server>, Failure> Server::listen(const Settings& settings,
                                                               api::Gateway& gateway, const Log& log) {
  auto server = std::make_unique<ThreadedServer>(settings, gateway, log);
  if (const auto bound = server->bind(); !bound) return std::unexpected(bound.error());
  return server;
}

}  // namespace pawl::real::rest
