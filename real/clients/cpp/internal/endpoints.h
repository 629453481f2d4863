#pragma once
// The nodes of one client, its credentials, and one connection to each node. All calls share the pause
// between rounds of failed connections. Thread-safe. Its instants are readings of the monotonic clock.
//
// A host name has a node for each of its IP addresses. Sessions know nodes by index, so none is ever removed:
// one whose IP address has gone takes a new one, or else shares one with another node.

#include <cstddef>
#include <expected>
#include <functional>
#include <memory>
#include <mutex>
#include <optional>
#include <string>
#include <vector>

#include "core/client/backoff.h"
#include "core/client/client.h"
#include "real/clients/cpp/internal/credentials.h"
#include "real/clients/cpp/internal/host_name.h"
#include "real/clients/cpp/internal/reporter.h"
#include "real/clients/cpp/internal/rpc.h"

namespace pawl::client {

class Endpoints {
 public:
  struct Settings {
    Credentials credentials;
    /// Reads the credentials again, on any thread. Nothing if they are unusable now. Empty if they are fixed.
    std::function<std::optional<Credentials>()> read_again{};
    /// By default gRPC's, which is 20 s.
    std::optional<Duration> connect_timeout{};
  };

  /// Validates the options, and reads the credentials that they name.
  static ClientResult<std::shared_ptr<Endpoints>> create(const ClientOptions& options);
  /// Waits up to kFirstLookupWait for the addresses of host names.
  Endpoints(const ClientOptions& options, Settings settings);

  const Reporter& reporter() const { return reporter_; }

  std::size_t size() const;
  std::string address(std::size_t index) const;
  std::optional<std::size_t> find(const std::string& address) const;
  /// False if the login would travel to this address in the clear.
  bool may_add(const std::string& address) const;
  /// Returns the index of the address, which may be known already.
  std::size_t add(const std::string& address);

  /// The node with which a new call starts.
  std::size_t current() const;
  /// The pause that follows a round of failed connections. It may be over.
  Hold hold() const;
  /// The shared connection. Fails if it is too early to open another one.
  std::expected<Connection, Error> connect(std::size_t index);
  /// A connection of its own, without a login, to an address that is not trusted yet.
  Connection connect_once(const std::string& address) const;

  void responded(const Connection& connection);
  /// New calls start with the next node, unless another call has already moved on.
  void leave(const Connection& connection);
  /// The node's next use makes a new connection, without gRPC's reconnect delay.
  void discard(const Connection& connection);
  /// Discards the connection, and counts it towards the next pause.
  void failed(const Connection& connection, const std::string& cause);
  /// Reads the credentials again. Returns whether they differ from those of the connection.
  bool reload(const Connection& connection);
  /// Resolves the host names again, as after a failure. Later connections use the result.
  void look_up();
  /// Whether the credentials or the node's IP address have changed since the connection was made.
  bool is_outdated(const Connection& connection);

 private:
  struct Node {
    std::string address;
    /// See Connection.
    std::string target{};
    std::shared_ptr<grpc::Channel> channel{};
    Instant failed_at{};
    std::string failure{};
  };

  // With the mutex held.
  void move_on_from(std::size_t index);
  void apply_lookups(Instant until);
  void set_targets(const std::string& address, const std::vector<std::string>& targets);
  std::shared_ptr<grpc::Channel> open_channel(const Node& node) const;

  const ClientOptions options_;
  const decltype(Settings::read_again) read_again_;
  const std::optional<Duration> connect_timeout_;
  Reporter reporter_;
  mutable std::mutex mutex_;
  std::shared_ptr<const Credentials> credentials_;
  const std::shared_ptr<LatestMark> mark_ = std::make_shared<LatestMark>();
  std::vector<HostName> names_;
  std::vector<Node> nodes_;
  std::size_t current_ = 0;
  /// Since the last response.
  std::size_t failures_ = 0;
  Backoff backoff_;
  std::optional<Hold> hold_;
};

}  // namespace pawl::client
