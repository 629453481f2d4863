#pragma once
// A blocking server-streaming call that needs no generated stub.

#include <grpcpp/generic/generic_stub.h>
#include <grpcpp/impl/codegen/proto_utils.h>

#include <chrono>
#include <functional>
#include <optional>
#include <string>

#include "real/base/clock.h"
#include "real/edges/grpc/channel.h"
#include "real/edges/grpc/credentials.h"

namespace pawl::real::cli {

template <class Request, class Reply>
class ServerStream {
 public:
  /// `timeout` covers connecting and the first response. `should_stop` is polled; true cancels the call.
  ServerStream(const std::string& address, const std::string& method, const Request& request,
               Duration timeout, std::function<bool()> should_stop)
      : stub_(api::make_channel(address, timeout)),
        should_stop_(std::move(should_stop)),
        deadline_(read_monotonic() + timeout) {
    api::add_credentials(context_);
    call_ = stub_.PrepareCall(&context_, method, &queue_);
    call_->StartCall(this);
    is_open_ = succeeds();
    if (!is_open_) return;
    call_->WriteLast(request, {}, this);
    succeeds();
  }

  ~ServerStream() {
    if (is_finished_) return;
    context_.TryCancel();
    finish();
  }

  /// Counts from now.
  void set_timeout(Duration timeout) { deadline_ = read_monotonic() + timeout; }

  /// False once the stream has ended.
  bool read(Reply& reply) {
    if (!is_open_) return false;
    call_->Read(&reply, this);
    is_open_ = succeeds();
    return is_open_;
  }

  /// Call once, after read() has returned false.
  grpc::Status finish() {
    is_finished_ = true;
    grpc::Status status;
    call_->Finish(&status, this);
    succeeds();
    if (status.error_code() == grpc::StatusCode::CANCELLED && read_monotonic() > deadline_)
      return {grpc::StatusCode::DEADLINE_EXCEEDED, "no response"};
    return status;
  }

 private:
  /// Waits for the one pending operation.
  bool succeeds() {
    constexpr std::chrono::milliseconds kPollInterval(100);
    void* tag = nullptr;
    bool ok = false;
    do {
      if (should_stop_() || read_monotonic() > deadline_) context_.TryCancel();
    } while (queue_.AsyncNext(&tag, &ok, std::chrono::system_clock::now() + kPollInterval) ==
             grpc::CompletionQueue::TIMEOUT);
    return ok;
  }

  grpc::TemplatedGenericStub<Request, Reply> stub_;
  std::function<bool()> should_stop_;
  Instant deadline_;
  grpc::CompletionQueue queue_;
  grpc::ClientContext context_;
  std::unique_ptr<grpc::ClientAsyncReaderWriter<Request, Reply>> call_;
  bool is_open_ = false;
  bool is_finished_ = false;
};

}  // namespace pawl::real::cli
