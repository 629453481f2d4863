#pragma once
// One gRPC call to one node, of any method and without a generated stub. Nothing blocks: the owner polls the
// queue, and then looks at the call.

#include <google/protobuf/message.h>
#include <grpcpp/channel.h>

#include <cstddef>
#include <memory>
#include <optional>
#include <string>

#include "core/base/error.h"
#include "real/clients/cpp/internal/credentials.h"
#include "real/clients/cpp/internal/event_queue.h"
#include "real/clients/cpp/internal/latest_mark.h"

namespace pawl::client {

using Message = google::protobuf::Message;

struct Connection {
  /// Among the client's endpoints.
  std::size_t index = 0;
  std::string address{};
  /// Null without a login.
  std::shared_ptr<const Credentials> credentials{};
  std::shared_ptr<grpc::Channel> channel{};
  /// The "ip:port" that the channel connects to, if the address stands for several nodes.
  std::string target{};
  /// Null for an address that is not trusted yet.
  std::shared_ptr<LatestMark> mark{};
};

class Rpc {
 public:
  /// Sends a copy of `only_request` once connected. Without one, the requests come from write().
  Rpc(EventQueue& queue, Connection connection, const std::string& method,
      const Message* only_request = nullptr);
  /// Cancels the call, unless it has ended.
  ~Rpc();
  Rpc(const Rpc&) = delete;
  Rpc& operator=(const Rpc&) = delete;

  const Connection& connection() const { return connection_; }

  /// Whether the client has seen a later mark than this call has sent or received. A node compares marks only
  /// when a call begins, so a stream must then be replaced.
  bool has_outdated_mark() const;

  bool can_write() const;
  void write(const Message& request);
  /// Whether a request may have reached the node.
  bool was_sent() const;

  /// Takes the next response, if it has arrived.
  bool read(Message& reply);
  /// Null until the call has ended, after its last response.
  const grpc::Status* status() const;
  /// The error with which pawl ended the call. Nothing if the connection failed or a proxy ended it.
  std::optional<Error> refusal() const;
  /// An error if another port of pawld has ended the call, which then had no effect.
  std::optional<Error> wrong_port() const;

 private:
  struct State;

  Connection connection_;
  /// Outlives this object while gRPC has an operation pending, and then deletes itself.
  State* state_;
};

}  // namespace pawl::client
