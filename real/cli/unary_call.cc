#include "real/cli/unary_call.h"

#include <grpcpp/generic/generic_stub.h>
#include <grpcpp/impl/codegen/proto_utils.h>

#include <algorithm>
#include <chrono>

#include "core/wire/api.h"
#include "real/edges/grpc/channel.h"
#include "real/edges/grpc/credentials.h"

namespace pawl::real::cli {

std::expected<void, Error> call_unary(const std::string& address, const std::string& path,
                                      const google::protobuf::Message& request,
                                      google::protobuf::Message& reply, Duration timeout) {
  constexpr Duration kUnaryConnectTimeout = seconds(1);
  const auto after = [now = std::chrono::system_clock::now()](Duration delay) {
    return now + std::chrono::nanoseconds(delay.ns);
  };
  const auto channel = api::make_channel(address, kUnaryConnectTimeout);
  // Connecting first tells a request that was never sent from one whose response was lost.
  for (auto state = channel->GetState(true); state != GRPC_CHANNEL_READY; state = channel->GetState(true))
    if (state == GRPC_CHANNEL_TRANSIENT_FAILURE ||
        !channel->WaitForStateChange(state, after(std::min(timeout, kUnaryConnectTimeout))))
      return std::unexpected(Error{ErrorCode::NotLeader, "cannot connect to " + address});
  grpc::TemplatedGenericStub<google::protobuf::Message, google::protobuf::Message> stub(channel);
  grpc::CompletionQueue queue;
  grpc::ClientContext context;
  api::add_credentials(context);
  context.set_deadline(after(timeout));
  grpc::Status status;
  void* tag = &context;
  bool ok = false;
  const auto call = stub.PrepareUnaryCall(&context, path, request, &queue);
  call->StartCall();
  call->Finish(&reply, &status, tag);
  queue.Next(&tag, &ok);
  if (status.ok()) return {};
  if (const auto details = wire::decode_status_details(status.error_details()))
    return std::unexpected(details->error);
  if (status.error_code() == grpc::StatusCode::UNIMPLEMENTED)
    return std::unexpected(Error{ErrorCode::Unsupported, "the node's release does not support this command"});
  return std::unexpected(Error{ErrorCode::TimedOut, address + ": " + status.error_message()});
}

}  // namespace pawl::real::cli
