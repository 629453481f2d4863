#include "real/edges/http/server.h"

#include <array>
#include <thread>
#include <utility>

#include "real/base/asio_loop.h"
#include "real/base/clock.h"
#include "real/edges/http/connection.h"
#include "real/edges/port/listener.h"
#include "real/net/listener.h"

namespace pawl::real::http {
namespace {

constexpr Duration kDrainTimeout = milliseconds(1500);
/// For the calls that end when their connection closes.
constexpr Duration kCallsTimeout = milliseconds(500);
constexpr Duration kStopPollInterval = milliseconds(5);

struct Description {
  PortKind kind;
  /// The names of the budgets in the metrics; empty if they are not reported.
  std::string_view requests_metric{};
  std::string_view responses_metric{};
};

/// In the order of Protocol.
constexpr auto kDescriptions = std::to_array<Description>({
    {{"gRPC", "--grpc", tls::Protocol::Grpc, "grpc_connections"}, "grpc_request_bytes"},
    {{"REST", "--rest", tls::Protocol::Rest, "rest_connections"},
     "rest_request_bytes",
     "rest_response_bytes"},
    {{"etcd", "--etcd", tls::Protocol::Grpc, "etcd_connections"},
     "etcd_request_bytes",
     "etcd_response_bytes"},
    {{"HTTP", "--http", tls::Protocol::Http, "http_connections"}},
});

}  // namespace

class Server::Implementation {
 public:
  Implementation(Protocol served, const Settings& settings, Adapter& adapter)
      : protocol(served), buffers(settings.memory), port{loop, adapter, buffers, settings} {
    apply_limits();
  }

  const Description& description() const { return kDescriptions[std::to_underlying(protocol)]; }

  void apply_limits() {
    buffers.requests.set_limit(port.settings.request_bytes_max);
    buffers.responses.set_limit(port.settings.response_bytes_max);
    if (listener) listener->set_limit(port.settings.connections_max, port.settings.watch_room);
  }

  void accept(tls::Stream stream, ConnectionTable& table) {
    const auto connection = std::make_shared<Connection>(port, table, std::move(stream));
    table.add(connection);
    connection->start(protocol == Protocol::Grpc);
  }

  void retire() {
    if (std::exchange(port.is_retired, true)) return;
    port.adapter.on_retire();
    for (const auto& connection : listener->connections().all())
      static_cast<Connection&>(*connection).notify_requests();
  }

  void stop_when_idle(Instant deadline) {
    if ((port.running == 0 && port.adapter.is_idle()) || read_monotonic() >= deadline) return loop.stop();
    loop.post_after(kStopPollInterval, [this, deadline] { stop_when_idle(deadline); });
  }

  const Protocol protocol;
  /// Outlives the connections, which pending handlers keep until the loop is destroyed.
  Buffers buffers;
  AsioLoop loop;
  Port port;
  Address address;
  std::optional<Listener> listener;
  std::thread thread;
  /// Belongs to the thread that stops the server.
  bool is_draining = false;
};

Server::Server(Protocol protocol, const Settings& settings, Adapter& adapter)
    : self_(std::make_unique<Implementation>(protocol, settings, adapter)) {}

Server::~Server() { stop(); }

std::expected<void, Failure> Server::listen(const Log& log) {
  Settings& settings = self_->port.settings;
  const PortKind& kind = self_->description().kind;
  const std::string clients = std::string(kind.name) + " clients";
  auto socket =
      real::listen(self_->loop.context(), settings.address, {.clients = clients, .flag = kind.flag});
  if (!socket) return std::unexpected(socket.error());
  self_->address = local_address(*socket);
  settings.address.port = self_->address.port;
  self_->listener.emplace(
      *std::move(socket), kind,
      ListenerSettings{settings.connections_max, settings.keepalive, settings.tls, settings.watch_room}, log,
      std::bind_front(&Implementation::accept, self_.get()));
  return {};
}

const Address& Server::address() const { return self_->address; }

Port& Server::port() { return self_->port; }

void Server::start() {
  self_->thread = std::thread([self = self_.get()] {
    self->listener->start();
    self->loop.run();
  });
}

void Server::change(Settings settings) {
  self_->loop.post([self = self_.get(), settings = std::move(settings)]() mutable {
    settings.address = self->port.settings.address;
    self->port.settings = std::move(settings);
    self->apply_limits();
  });
}

void Server::add_fills(std::vector<Fill>& fills) const {
  fills.push_back(self_->listener->fill());
  const auto add = [&](std::string_view name, const Budget& budget) {
    if (!name.empty()) fills.push_back({name, budget.reported_use(), budget.reported_limit()});
  };
  add(self_->description().requests_metric, self_->buffers.requests);
  add(self_->description().responses_metric, self_->buffers.responses);
}

void Server::close() {
  self_->loop.post([self = self_.get()] { self->listener->close(); });
}

bool Server::is_settled() const { return !self_->thread.joinable() || self_->listener->is_settled(); }

void Server::retire() {
  self_->loop.post([self = self_.get()] { self->retire(); });
}

void Server::drain() {
  if (!self_->thread.joinable() || std::exchange(self_->is_draining, true)) return;
  self_->loop.post([self = self_.get()] {
    self->retire();
    self->listener->drain(read_monotonic() + kDrainTimeout,
                          [self] { self->stop_when_idle(read_monotonic() + kCallsTimeout); });
  });
}

void Server::stop() {
  drain();
  if (self_->thread.joinable()) self_->thread.join();
}

}  // namespace pawl::real::http
