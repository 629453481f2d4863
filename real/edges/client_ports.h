#pragma once
// A node's five client ports, any of which may be off, and what they share: the gateway and the memory
// totals.

#include <expected>
#include <functional>
#include <map>
#include <memory>
#include <optional>
#include <string>
#include <vector>

#include "real/edges/etcd/port/server.h"
#include "real/edges/grpc/server.h"
#include "real/edges/http/monitoring.h"
#include "real/edges/rest/server.h"
#include "real/edges/settings.h"

namespace pawl::real {

/// Call the functions in the order in which they are declared.
class ClientPorts final : public TurnHook {
 public:
  /// `config` may change while the node runs.
  ClientPorts(const Config& config, std::shared_ptr<tls::Credentials> tls, const Log& log)
      : config_(config), tls_(std::move(tls)), log_(log) {}

  /// Redis clients are served on `node_loop`. `phase` tells probes what the starting node is doing.
  std::expected<void, Failure> listen(boost::asio::io_context& node_loop,
                                      std::function<std::string_view()> phase);
  api::Gateway& gateway() { return *gateway_; }
  /// What other nodes and clients are told. `member` is this node's address among the members.
  ClientAddresses advertised_addresses(const Address& member) const;

  /// The monitoring port now reports on the node.
  void attach(Host& host);
  /// Where each port that is on listens, by the name of its flag.
  const std::map<std::string, std::string>& endpoints() const { return endpoints_; }
  /// Also call it after the configuration has changed.
  void apply_settings(const AddressBook& members);
  /// Lets clients in.
  void serve(Host& host, const ReclaimSpace& reclaim_space);
  /// gRPC's health service says NOT_SERVING.
  void announce_shutdown();
  /// As Listener::close() and is_settled(), for all ports but the monitoring port.
  void close();
  bool is_settled();
  /// Ends watches, scripts and backups.
  void retire();
  /// Call when the host has stopped, and before it is destroyed.
  void stop();

  void before_step() override {}
  void after_step(Instant now) override;
  bool is_drained() const override { return true; }
  void add_fills(std::vector<Fill>& fills) const override;

 private:
  /// Those of gRPC, REST and etcd that are on.
  std::vector<http::Server*> data_servers();

  const Config& config_;
  std::shared_ptr<tls::Credentials> tls_;
  Log log_;
  std::shared_ptr<ClientMemory> memory_ = std::make_shared<ClientMemory>();
  std::shared_ptr<api::Gateway> gateway_ = std::make_shared<api::Gateway>();
  /// Until attach().
  std::optional<boost::asio::ip::tcp::acceptor> resp_socket_;
  std::optional<resp::Server> resp_;
  std::optional<http::MonitoringPort> monitoring_;
  std::unique_ptr<api::Server> grpc_;
  std::optional<rest::RestPort> rest_;
  std::optional<etcd::EtcdPort> etcd_;
  std::map<std::string, std::string> endpoints_;
  bool is_stopping_ = false;
};

}  // namespace pawl::real
