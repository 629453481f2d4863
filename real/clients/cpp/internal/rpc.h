#pragma once
// One gRPC call to one node, with one request and any number of responses. Used by one thread at a time.

#include <google/protobuf/message.h>
#include <grpcpp/generic/generic_stub.h>
#include <grpcpp/impl/codegen/proto_utils.h>

#include <cstdint>
#include <memory>
#include <optional>
#include <stop_token>

#include "real/clients/cpp/internal/endpoints.h"

namespace pawl::client {

using Message = google::protobuf::Message;

class Rpc {
 public:
  /// The arguments other than `connection` must outlive the call.
  Rpc(Endpoints& endpoints, Connection connection, const char* method, const Message& request,
      Message& reply);
  ~Rpc();

  /// Waits for the next response in `reply`, or for the error that ends the call. Nothing if `until` comes
  /// first; the call then continues.
  std::optional<ClientResult<void>> poll(Instant until, const std::stop_token& stop);
  /// The same, but silence discards the connection. That counts as a failure of the node unless `until` is
  /// the caller's `deadline`.
  ClientResult<void> read(Instant until, Instant deadline, const std::stop_token& stop);
  /// Lets the node end a call that has had its only response.
  void finish();

 private:
  enum class Stage : std::uint8_t { Starting, Writing, Reading, Idle, Finishing, Finished };

  void advance(bool ok);
  ClientResult<void> final_error(bool was_cancelled);
  ClientResult<void> connection_error(const std::string& cause) const;

  Endpoints& endpoints_;
  Connection connection_;
  const Message& request_;
  Message& reply_;
  std::string method_;
  grpc::CompletionQueue queue_;
  grpc::ClientContext context_;
  std::unique_ptr<grpc::ClientAsyncReaderWriter<Message, Message>> stream_;
  grpc::Status status_;
  Stage stage_ = Stage::Starting;
  bool was_sent_ = false;
  bool has_responded_ = false;
};

}  // namespace pawl::client
