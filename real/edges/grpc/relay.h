#pragma once
// Passes calls that concern one node on to the member named in their kMemberHeader, so that an operator who
// reaches one node can manage all. A call is relayed at most once, and only to a member's advertised address.
// Belongs to the port's thread.

#include <map>
#include <memory>
#include <set>
#include <string>

#include "real/api/methods.h"
#include "real/base/log.h"
#include "real/edges/grpc/call.h"
#include "real/tls/context.h"

namespace grpc {
class Channel;
class ClientContext;
}  // namespace grpc

namespace pawl::real::api {

class Relay {
 public:
  /// Sends the log of the gRPC library, which makes the outgoing calls, to `log`.
  explicit Relay(const Log& log);

  /// True if the call is for this node. Otherwise it has been finished.
  Task<bool> route(GrpcCall& call, const Method& method, const Message& request);
  void cancel_all();

 private:
  struct Connection {
    std::string address;
    std::shared_ptr<const tls::Context> tls;
    std::shared_ptr<grpc::Channel> channel;
  };

  Task<bool> pass_on(GrpcCall& call, const Method& method, const Message& request, const MemberStatus& member,
                     const std::string& cluster);
  std::shared_ptr<grpc::Channel> channel_to(const MemberStatus& member);

  std::map<NodeId, Connection> connections_;
  std::set<grpc::ClientContext*> pending_;
};

}  // namespace pawl::real::api
