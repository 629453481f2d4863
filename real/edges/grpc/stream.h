#pragma once
// Connects a streaming handler to a gRPC call. `Reply` is the response type, or grpc::ByteBuffer for any
// type.

#include <grpcpp/support/byte_buffer.h>
#include <grpcpp/support/server_callback.h>

#include <atomic>
#include <type_traits>
#include <utility>

#include "real/api/methods.h"
#include "real/edges/grpc/call_context.h"
#include "real/edges/grpc/entrance.h"
#include "real/edges/grpc/status.h"

namespace pawl::real::api {

/// `size` is the result of message.ByteSizeLong().
inline grpc::ByteBuffer serialize(const Message& message, std::size_t size) {
  grpc_slice bytes = grpc_slice_malloc(size);
  message.SerializeWithCachedSizesToArray(GRPC_SLICE_START_PTR(bytes));
  const grpc::Slice slice(bytes, grpc::Slice::STEAL_REF);
  return {&slice, 1};
}

template <class Reply>
class Stream final : public grpc::ServerWriteReactor<Reply>, public ReplySink {
 public:
  static Stream* start(Entrance& entrance, grpc::CallbackServerContext& context, const StreamHandler& handler,
                       const Message& request) {
    const auto stream = std::make_shared<Stream>(entrance, context);
    stream->self_ = stream;
    // No deadline: a handler must still be able to clean up when it has passed.
    stream->cancel_ = handler(entrance.gateway(), call_context(entrance.callers(), context), request, stream);
    return stream.get();
  }

  Stream(Entrance& entrance, grpc::CallbackServerContext& context)
      : entrance_(entrance), context_(context), caller_(entrance.callers().begin(context)) {}

  void write(const Message& message, std::function<void()> written) override {
    if constexpr (std::is_same_v<Reply, grpc::ByteBuffer>) {
      serialize(message, message.ByteSizeLong()).Swap(&reply_);
    } else {
      reply_ = static_cast<const Reply&>(message);
    }
    written_ = std::move(written);
    is_writing_ = true;
    this->StartWrite(&reply_);
  }

  void finish(std::optional<wire::ApiError> error) override {
    if (is_writing_) context_.TryCancel();
    this->Finish(error ? status_of(error->error, error->leader) : grpc::Status::OK);
  }

 private:
  void OnWriteDone(bool /*ok*/) override {
    reply_.Clear();
    is_writing_ = false;
    std::exchange(written_, nullptr)();
  }
  void OnCancel() override { cancel_(); }
  void OnDone() override {
    entrance_.callers().end(caller_);
    self_.reset();
  }

  Entrance& entrance_;
  grpc::CallbackServerContext& context_;
  int caller_;
  /// gRPC's reference, until OnDone().
  std::shared_ptr<Stream> self_;
  Cancel cancel_;
  Reply reply_;
  std::function<void()> written_;
  std::atomic<bool> is_writing_ = false;
};

}  // namespace pawl::real::api
