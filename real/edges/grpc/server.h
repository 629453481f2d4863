#pragma once
// The gRPC edge of a node: the client API, reflection, and the standard health service, on a port of its own.
// gRPC brings its own threads; the node's loop only calls what TurnHook names.

#include <grpcpp/server.h>

#include <cstddef>
#include <deque>
#include <expected>
#include <memory>
#include <string>

#include "core/base/address.h"
#include "real/base/failure.h"
#include "real/edges/grpc/cluster_service.h"
#include "real/edges/grpc/door.h"
#include "real/edges/grpc/elections_service.h"
#include "real/edges/grpc/entrance.h"
#include "real/edges/grpc/exchanges.h"
#include "real/edges/grpc/leases_service.h"
#include "real/edges/grpc/locks_service.h"
#include "real/edges/grpc/sequencer_service.h"
#include "real/edges/grpc/table_service.h"
#include "real/host/edge.h"
#include "real/host/host.h"
#include "real/host/meter.h"

namespace pawl::real::api {

class Server final : public TurnHook {
 public:
  struct Settings {
    /// Port 0: any free one.
    Address address;
    /// With more connections the longest idle gives way.
    std::size_t connections_max = 1000;
    /// What all Exchange streams together may hold.
    std::uint64_t held_bytes_max = 256U << 20U;
    /// How many calls they may have under way; more are refused at once.
    std::uint64_t calls_max = 100'000;
    /// Listings under way that are calls of their own.
    std::size_t pages_max = 64;
    /// A stream whose client takes no message for so long is cancelled.
    Duration unread_max = seconds(60);

    // gRPC is told these when it starts.
    /// A connection without a call for so long is closed.
    Duration idle_max = seconds(86'400);
    /// A client that says nothing so long is asked whether it is still there.
    Duration keepalive = seconds(60);
    /// Calls of one connection at a time; more wait at the client.
    int streams_max = 1000;
    std::size_t message_bytes_max = 4U << 20U;
    /// What gRPC may hold for all connections.
    std::size_t memory_bytes_max = 512U << 20U;
    /// Null: plain text only.
    std::shared_ptr<tls::Credentials> tls{};
  };
  /// Listens. Calls are refused as Overloaded until serve(). Errors: the port is taken, or no such address.
  static std::expected<std::unique_ptr<Server>, Failure> listen(
      const Settings& settings, const Log& log,
      std::shared_ptr<Gateway> gateway = std::make_shared<Gateway>());
  ~Server() override;

  /// Takes over those settings that gRPC itself need not know.
  void change(const Settings& settings);

  /// Where it listens, with the port that it got.
  const Address& address() const { return address_; }

  /// From now on calls reach `edge`, and the health service says SERVING; with a meter, only while a client
  /// can hope for an answer.
  void serve(Edge& edge, const Meter* meter = nullptr);

  void before_step() override {}
  /// The loop has given the answers of a turn: they leave now.
  void after_step(Instant now) override {
    exchanges_.flush();
    exchanges_.sweep(now);
    if (meter_ != nullptr) set_serving(meter_->is_ready(now));
  }
  Instant wake_at() const override { return exchanges_.sweep_at(); }
  bool is_drained() const override { return exchanges_.are_drained(); }
  void add_fills(std::vector<Fill>& fills) const override {
    fills.push_back({"grpc_connections", door_.count(), door_.connections_max()});
    fills.push_back({"grpc_bytes", exchanges_.held_bytes(), exchanges_.held_bytes_max()});
    fills.push_back({"grpc_calls", exchanges_.calls(), exchanges_.calls_max()});
  }

  /// The node is going to leave: the health service says NOT_SERVING.
  void retire();

  /// Ends every stream and call, after what was answered has left, at most within two seconds. To be called
  /// when `edge` has answered everything and refuses what still comes; afterwards `edge` is not called any
  /// more.
  void stop();

 private:
  Server(const Settings& settings, const Log& log, std::shared_ptr<Gateway> gateway);
  void set_serving(bool is_serving);

  Address address_;
  Entrance entrance_;
  Exchanges exchanges_;
  SequencerService sequencer_{entrance_, exchanges_};
  LocksService locks_{entrance_};
  LeasesService leases_{entrance_, exchanges_};
  ElectionsService elections_{entrance_};
  ClusterService cluster_{entrance_};
  std::deque<TableService> table_services_;
  Door door_;
  std::unique_ptr<grpc::Server> server_;
  /// None: clients are not let in yet, or not any more.
  const Meter* meter_ = nullptr;
  /// As the health service says.
  bool is_serving_ = true;
};

}  // namespace pawl::real::api
