#include "real/cli/member_calls.h"

#include <grpcpp/generic/generic_stub.h>
#include <grpcpp/impl/codegen/proto_utils.h>

#include <algorithm>
#include <chrono>
#include <future>
#include <map>

#include "core/wire/api.h"
#include "real/cli/discovery.h"
#include "real/grpc/channel.h"
#include "real/grpc/credentials.h"

namespace pawl::real::cli {

using google::protobuf::Message;

std::expected<void, Error> call_member(const Route& route, Duration timeout, const std::string& method,
                                       const Message& request, Message& reply) {
  return call_member(open_route(route, timeout), route.member, timeout, method, request, reply);
}

std::expected<void, Error> call_member(const std::shared_ptr<grpc::Channel>& channel, std::uint64_t member,
                                       Duration timeout, const std::string& method, const Message& request,
                                       Message& reply) {
  grpc::ClientContext context;
  api::add_credentials(context);
  context.set_deadline(std::chrono::system_clock::now() + std::chrono::nanoseconds(timeout.ns));
  context.AddMetadata(api::kMemberHeader, std::to_string(member));
  grpc::TemplatedGenericStub<Message, Message> stub(channel);
  const auto finished = std::make_shared<std::promise<grpc::Status>>();
  stub.UnaryCall(&context, method, grpc::StubOptions(), &request, &reply,
                 [finished](const grpc::Status& status) { finished->set_value(status); });
  const grpc::Status status = finished->get_future().get();
  if (const auto details = wire::decode_status_details(status.error_details()))
    return std::unexpected(details->error);
  switch (status.error_code()) {
    case grpc::OK: return {};
    case grpc::UNAUTHENTICATED:
      return std::unexpected(Error{ErrorCode::Unauthenticated, status.error_message()});
    case grpc::PERMISSION_DENIED:
      return std::unexpected(Error{ErrorCode::PermissionDenied, status.error_message()});
    case grpc::UNIMPLEMENTED:
      return std::unexpected(Error{ErrorCode::Unsupported, "it runs an older version of pawld"});
    default: return std::unexpected(Error{ErrorCode::NotLeader, status.error_message()});
  }
}

void call_each_member(const Flags& flags, const std::string& method, const Message& request, Message& reply,
                      const MemberResult& take) {
  const Duration timeout = std::min(flags.timeout, seconds(2));
  std::map<std::uint64_t, std::optional<Route>> routes;
  for (const NodeAnswer& answer :
       Discovery(flags.endpoints).collect(Discovery::Goal::AllMembers, timeout, {})) {
    if (!answer.has_answered) continue;
    routes[answer.status.node_id()] = answer.route_to(answer.status.node_id());
    for (const v1::Member& member : answer.status.members()) routes.try_emplace(member.id());
  }
  for (const auto& [node, route] : routes) {
    reply.Clear();
    take(node, route ? call_member(*route, timeout, method, request, reply)
                     : std::unexpected(Error{ErrorCode::NotLeader, "it does not respond"}));
  }
}

}  // namespace pawl::real::cli
