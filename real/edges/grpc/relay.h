#pragma once
// Passes calls of the Cluster service on to the member named in their kMemberHeader, so that an operator who
// reaches one node can manage all. A call is relayed at most once, and only to a member's advertised address.

#include <google/protobuf/message.h>
#include <grpcpp/channel.h>
#include <grpcpp/server_context.h>
#include <grpcpp/support/server_callback.h>

#include <functional>
#include <map>
#include <memory>
#include <mutex>
#include <string>

#include "real/edges/grpc/entrance.h"
#include "real/tls/context.h"

namespace pawl::real::api {

/// A unary call whose request type is named after its method.
struct ClusterCall {
  grpc::CallbackServerContext* context = nullptr;
  const google::protobuf::Message* request = nullptr;
  google::protobuf::Message* reply = nullptr;
};

class Relay {
 public:
  explicit Relay(Entrance& entrance) : entrance_(entrance) {}

  /// Relays the call, or runs `serve_here`, which must finish the reactor. Thread-safe.
  grpc::ServerUnaryReactor* route(const ClusterCall& call,
                                  const std::function<void(grpc::ServerUnaryReactor*)>& serve_here);

 private:
  struct Connection {
    std::string address;
    std::shared_ptr<const tls::Context> tls;
    std::shared_ptr<grpc::Channel> channel;
  };

  void pass_on(const ClusterCall& call, const MemberStatus& member, const std::string& cluster,
               grpc::ServerUnaryReactor* reactor);
  std::shared_ptr<grpc::Channel> channel_to(const MemberStatus& member);

  Entrance& entrance_;
  std::mutex mutex_;
  std::map<NodeId, Connection> connections_;
};

}  // namespace pawl::real::api
