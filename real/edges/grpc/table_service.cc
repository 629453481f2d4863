#include "real/edges/grpc/table_service.h"

#include <fmt/format.h>

#include <utility>

// For gRPC's handler templates, whose header has moved between versions.
#include "core/wire/pawl.grpc.pb.h"
#include "real/edges/grpc/call_context.h"
#include "real/edges/grpc/stream.h"

namespace pawl::real::api {
namespace {

constexpr std::size_t kLargeResponseBytes = 16U << 10U;

/// Counts as unread until gRPC has sent it.
struct LargeResponse {
  std::string bytes;
  std::shared_ptr<std::atomic<std::uint64_t>> unread_bytes;

  static void release(void* pointer) {
    const std::unique_ptr<LargeResponse> response(static_cast<LargeResponse*>(pointer));
    *response->unread_bytes -= response->bytes.size();
  }
};

bool parse_request(const grpc::ByteBuffer& input, Message& request) {
  grpc::Slice slice;
  if (!input.TrySingleSlice(&slice).ok() && !input.DumpToSingleSlice(&slice).ok()) return false;
  return request.ParseFromArray(slice.begin(), static_cast<int>(slice.size()));
}

Error malformed(const Message& request) {
  return {ErrorCode::InvalidArgument, "the request is not a valid " + std::string(request.GetTypeName())};
}

Cancel refuse_malformed(Gateway&, const CallContext&, const Message& request,
                        const std::shared_ptr<ReplySink>& sink) {
  sink->finish(wire::ApiError{malformed(request), {}});
  return [] {};
}

}  // namespace

TableService::TableService(const google::protobuf::ServiceDescriptor& service, Entrance& entrance)
    : entrance_(entrance) {
  using grpc::ByteBuffer;
  using grpc::internal::RpcMethod;
  for (const Method& method : methods()) {
    if (method.descriptor->service() != &service) continue;
    const auto index = static_cast<int>(paths_.size());
    paths_.push_back(fmt::format("/{}/{}", service.full_name(), method.descriptor->name()));
    const auto type = method.unary ? RpcMethod::NORMAL_RPC : RpcMethod::SERVER_STREAMING;
    AddMethod(new grpc::internal::RpcServiceMethod(paths_.back().c_str(), type, nullptr));
    if (method.unary) {
      const auto handler = [this, &method](auto* context, const ByteBuffer* input, ByteBuffer* output) {
        return serve_unary(method, *context, *input, *output);
      };
      MarkMethodRawCallback(index, new grpc::internal::CallbackUnaryHandler<ByteBuffer, ByteBuffer>(handler));
    } else {
      const auto handler = [this, &method](auto* context, const ByteBuffer* input) {
        return serve_stream(method, *context, *input);
      };
      MarkMethodRawCallback(
          index, new grpc::internal::CallbackServerStreamingHandler<ByteBuffer, ByteBuffer>(handler));
    }
  }
}

grpc::ServerUnaryReactor* TableService::serve_unary(const Method& method,
                                                    grpc::CallbackServerContext& context,
                                                    const grpc::ByteBuffer& input, grpc::ByteBuffer& output) {
  grpc::ServerUnaryReactor* reactor = context.DefaultReactor();
  MessagePtr request = method.new_request();
  if (!parse_request(input, *request)) {
    reactor->Finish(status_of(malformed(*request), {}));
    return reactor;
  }
  const int caller = entrance_.callers().begin(context);
  method.unary(entrance_.gateway(), call_context(entrance_.callers(), context, deadline_of(context)),
               std::move(request), [this, &method, &output, reactor, caller](const Response& response) {
                 entrance_.callers().end(caller);
                 reactor->Finish(write_response(method, response, output));
               });
  return reactor;
}

grpc::ServerWriteReactor<grpc::ByteBuffer>* TableService::serve_stream(const Method& method,
                                                                       grpc::CallbackServerContext& context,
                                                                       const grpc::ByteBuffer& input) {
  const MessagePtr request = method.new_request();
  const StreamHandler handler = parse_request(input, *request) ? method.stream : refuse_malformed;
  return Stream<grpc::ByteBuffer>::start(entrance_, context, handler, *request);
}

grpc::Status TableService::write_response(const Method& method, const Response& response,
                                          grpc::ByteBuffer& output) {
  if (!response) return status_of(response.error().error, response.error().leader);
  const Message& reply = **response;
  const std::size_t size = reply.ByteSizeLong();
  if (size < kLargeResponseBytes) {
    serialize(reply, size).Swap(&output);
    return grpc::Status::OK;
  }
  if (!method.writes && *unread_bytes_ >= unread_bytes_max_)
    return status_of({ErrorCode::Overloaded, "this node's client buffers are full; retry later"}, {});
  auto* large = new LargeResponse{reply.SerializeAsString(), unread_bytes_};
  *unread_bytes_ += size;
  const grpc::Slice slice(large->bytes.data(), size, LargeResponse::release, large);
  grpc::ByteBuffer(&slice, 1).Swap(&output);
  return grpc::Status::OK;
}

}  // namespace pawl::real::api
