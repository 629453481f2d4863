#pragma once
// Serves one service of the method table. It registers its methods as generated code does, so that reflection
// lists the service and unary calls take gRPC's unary path.

#include <grpcpp/impl/service_type.h>
#include <grpcpp/support/byte_buffer.h>
#include <grpcpp/support/server_callback.h>

#include <atomic>
#include <deque>
#include <memory>
#include <string>

#include "real/api/methods.h"
#include "real/edges/grpc/entrance.h"

namespace pawl::real::api {

class TableService final : public grpc::Service {
 public:
  TableService(const google::protobuf::ServiceDescriptor& service, Entrance& entrance);

  /// Large reads are refused while clients have this many bytes of large responses left to read.
  void limit_unread_bytes(std::uint64_t bytes) { unread_bytes_max_ = bytes; }

 private:
  grpc::ServerUnaryReactor* serve_unary(const Method& method, grpc::CallbackServerContext& context,
                                        const grpc::ByteBuffer& input, grpc::ByteBuffer& output);
  grpc::ServerWriteReactor<grpc::ByteBuffer>* serve_stream(const Method& method,
                                                           grpc::CallbackServerContext& context,
                                                           const grpc::ByteBuffer& input);
  grpc::Status write_response(const Method& method, const Response& response, grpc::ByteBuffer& output);

  Entrance& entrance_;
  /// gRPC keeps pointers to these.
  std::deque<std::string> paths_;
  std::shared_ptr<std::atomic<std::uint64_t>> unread_bytes_ = std::make_shared<std::atomic<std::uint64_t>>();
  std::atomic<std::uint64_t> unread_bytes_max_ = 0;
};

}  // namespace pawl::real::api
