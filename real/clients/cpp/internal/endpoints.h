#pragma once
// The nodes of one client, its credentials, and the connection that it currently uses. All calls share the
// pause between rounds of failed connections. Thread-safe.

#include <grpcpp/channel.h>

#include <cstdint>
#include <memory>
#include <mutex>
#include <optional>
#include <string>
#include <vector>

#include "real/clients/cpp/internal/backoff.h"
#include "real/clients/cpp/internal/credentials.h"
#include "real/clients/cpp/internal/reporter.h"

namespace pawl::client {

struct Connection {
  std::size_t index = 0;
  std::string address;
  std::shared_ptr<const Credentials> credentials;
  std::shared_ptr<grpc::Channel> channel;
};

class Endpoints {
 public:
  static ClientResult<std::unique_ptr<Endpoints>> create(const ClientOptions& options);
  Endpoints(const ClientOptions& options, Credentials credentials);

  std::size_t size() const { return options_.endpoints.size(); }
  const Reporter& reporter() const { return reporter_; }

  /// The node to try. Nothing if the pause before a new connection outlasts `deadline` or `stop`.
  std::optional<Connection> current(Instant deadline, const std::stop_token& stop);
  /// What ended the latest connection, unless a node has responded since.
  std::string last_failure();

  void responded(const Connection& connection);
  /// Moves on to the next node, unless another call has already done so. False if the connection was
  /// discarded.
  bool leave(const Connection& connection);
  /// The node's next use makes a new connection, without gRPC's reconnect delay.
  void discard(const Connection& connection);
  /// Discards the connection, and counts it towards the next pause.
  void failed(const Connection& connection, const std::string& cause);
  /// Reads the credentials again. Returns whether they differ from those of the connection.
  bool reload(const Connection& connection);

 private:
  /// With the mutex held.
  void remove_channel(std::size_t index);
  std::shared_ptr<grpc::Channel> open_channel(const std::string& address) const;

  ClientOptions options_;
  Reporter reporter_;
  std::mutex mutex_;
  std::shared_ptr<const Credentials> credentials_;
  std::vector<std::shared_ptr<grpc::Channel>> channels_;
  std::size_t current_ = 0;
  /// Since the last response.
  std::size_t failures_ = 0;
  std::string last_failure_;
  Backoff backoff_;
  Instant connect_at_;
};

}  // namespace pawl::client
