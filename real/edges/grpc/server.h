#pragma once
// The gRPC port: dispatches calls to the method table, the batch streams and the standard services.

#include <expected>
#include <functional>
#include <memory>
#include <string>
#include <unordered_map>

#include "real/edges/grpc/batch_streams.h"
#include "real/edges/grpc/relay.h"
#include "real/edges/grpc/settings.h"
#include "real/edges/grpc/standard_services.h"
#include "real/edges/http/server.h"
#include "real/host/meter.h"

namespace pawl::real::api {

class Server final : private http::Adapter {
 public:
  using Settings = GrpcSettings;

  /// Calls are refused as NotLeader until serve(). Errors: the port is taken, or no such address.
  static std::expected<std::unique_ptr<Server>, Failure> listen(
      const Settings& settings, const Log& log,
      std::shared_ptr<Gateway> gateway = std::make_shared<Gateway>());
  ~Server() override { stop(); }

  void change(const Settings& settings);
  /// With the port that was assigned.
  const Address& address() const { return address_; }
  http::Server& server() { return server_; }

  /// From now on calls reach `edge`, and the health service says SERVING; with a meter, only while the node
  /// is ready.
  void serve(Edge& edge, const Meter* meter = nullptr);
  /// Call it on the node's thread, when the responses of a turn are given.
  void after_step(Instant now);
  /// Thread-safe.
  void add_fills(std::vector<Fill>& fills) const;

  /// The node is going to stop: the health service says NOT_SERVING.
  void retire();
  /// Ends every stream after its responses. Call it when `edge` has answered everything and refuses what
  /// still comes; afterwards `edge` is not called any more.
  void stop();

 private:
  using Handler = std::function<Task<bool>(GrpcCall&)>;

  Server(const Settings& settings, const Log& log, std::shared_ptr<Gateway> gateway);
  void apply(const Settings& settings);

  void serve(std::shared_ptr<http::Exchange> exchange) override;
  http::HttpResponse refusal(const http::Refusal& refusal) const override;
  void on_retire() override { relay_.cancel_all(); }

  Task<bool> dispatch(std::shared_ptr<http::Exchange> exchange, const Handler& handler);
  Task<bool> serve_unary(GrpcCall& call, const Method& method);
  Task<bool> serve_stream(GrpcCall& call, const Method& method);

  http::Server server_;
  Address address_;
  BatchStreams batches_{server_.port()};
  HealthService health_{server_.port().loop};
  Relay relay_;
  /// By path.
  std::unordered_map<std::string, Handler> handlers_;
  std::size_t message_bytes_max_ = 0;
  std::size_t listings_max_ = 0;
  std::size_t listings_ = 0;
  /// Belongs to the node's thread. Null: clients are not let in yet, or not any more.
  const Meter* meter_ = nullptr;
  /// Last, because its thread calls into the members above.
  std::shared_ptr<Gateway> gateway_;
};

}  // namespace pawl::real::api
