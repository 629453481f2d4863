#include "real/cli/watch_stream.h"

#include <grpcpp/generic/generic_stub.h>
#include <grpcpp/impl/codegen/proto_utils.h>

#include <chrono>

#include "real/base/clock.h"
#include "real/edges/grpc/channel.h"
#include "real/edges/grpc/credentials.h"

namespace pawl::real::cli {

grpc::Status stream_watch(const WatchCall& call, const v1::WatchRequest& request) {
  constexpr std::chrono::milliseconds kPollInterval(100);
  grpc::TemplatedGenericStub<v1::WatchRequest, v1::WatchReply> stub(
      api::make_channel(call.address, call.first_timeout));
  grpc::CompletionQueue queue;
  grpc::ClientContext context;
  api::add_credentials(context);
  Instant deadline = read_monotonic() + call.first_timeout;
  // Only one operation is pending at a time.
  void* tag = &context;
  const auto succeeds = [&] {
    bool ok = false;
    do {
      if (call.should_stop() || read_monotonic() > deadline) context.TryCancel();
    } while (queue.AsyncNext(&tag, &ok, std::chrono::system_clock::now() + kPollInterval) ==
             grpc::CompletionQueue::TIMEOUT);
    return ok;
  };
  const auto stream = stub.PrepareCall(&context, "/pawl.v1.Store/Watch", &queue);
  stream->StartCall(tag);
  if (succeeds()) {
    stream->WriteLast(request, {}, tag);
    succeeds();
    v1::WatchReply reply;
    for (stream->Read(&reply, tag); succeeds(); stream->Read(&reply, tag)) {
      if (!call.should_stop()) call.on_reply(reply);
      deadline = read_monotonic() + call.idle_timeout;
    }
  }
  grpc::Status status;
  stream->Finish(&status, tag);
  succeeds();
  if (status.error_code() == grpc::StatusCode::CANCELLED && read_monotonic() > deadline)
    return {grpc::StatusCode::DEADLINE_EXCEEDED, "no response"};
  return status;
}

}  // namespace pawl::real::cli
