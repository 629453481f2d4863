#pragma once
// The nodes of one client, its credentials, and the connection that it currently uses. Thread-safe.

#include <grpcpp/channel.h>
#include <grpcpp/security/credentials.h>

#include <memory>
#include <mutex>
#include <string>
#include <vector>

#include "real/clients/cpp/options.h"
#include "real/clients/cpp/result.h"

namespace pawl::client {

struct Connection {
  std::size_t index = 0;
  std::string address;
  std::string authorization;
  std::shared_ptr<grpc::Channel> channel;
};

class Endpoints {
 public:
  static ClientResult<std::unique_ptr<Endpoints>> create(const ClientOptions& options);

  std::size_t size() const { return addresses_.size(); }
  /// The node to try first.
  Connection current();
  /// The node to try after `failed`.
  Connection after(const Connection& failed);
  /// The node's next use makes a new connection, without gRPC's reconnect delay.
  void discard(const Connection& broken);

 private:
  Connection connection_to(std::size_t index);

  std::vector<std::string> addresses_;
  std::string authorization_;
  std::shared_ptr<grpc::ChannelCredentials> credentials_;
  std::mutex mutex_;
  std::vector<std::shared_ptr<grpc::Channel>> channels_;
  std::size_t current_ = 0;
};

}  // namespace pawl::client
