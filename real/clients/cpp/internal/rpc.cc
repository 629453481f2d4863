#include "real/clients/cpp/internal/rpc.h"

#include "core/wire/api.h"
#include "real/clients/cpp/internal/errors.h"
#include "real/clients/cpp/internal/waiting.h"

namespace pawl::client {

Rpc::Rpc(Endpoints& endpoints, Connection connection, const char* method, const Message& request,
         Message& reply)
    : endpoints_(endpoints),
      connection_(std::move(connection)),
      request_(request),
      reply_(reply),
      method_(method) {
  // gRPC notices that an idle connection was closed only while some queue is polled.
  void* tag = nullptr;
  bool ok = false;
  queue_.AsyncNext(&tag, &ok, gpr_inf_past(GPR_CLOCK_MONOTONIC));
  const std::string& authorization = connection_.credentials->authorization;
  if (!authorization.empty()) context_.AddMetadata("authorization", authorization);
  stream_ = grpc::TemplatedGenericStub<Message, Message>(connection_.channel)
                .PrepareCall(&context_, method_, &queue_);
  stream_->StartCall(this);
}

Rpc::~Rpc() {
  if (stage_ != Stage::Finished) context_.TryCancel();
  queue_.Shutdown();
  void* tag = nullptr;
  bool ok = false;
  while (queue_.Next(&tag, &ok)) {
  }
}

std::optional<ClientResult<void>> Rpc::poll(Instant until, const std::stop_token& stop) {
  const std::stop_callback on_stop(stop, [this] { context_.TryCancel(); });
  if (stage_ == Stage::Idle) advance(true);
  while (stage_ != Stage::Idle) {
    if (stage_ == Stage::Finished) return final_error(stop.stop_requested());
    void* tag = nullptr;
    bool ok = false;
    const gpr_timespec left = gpr_time_from_nanos(std::max(until - now(), Duration{}).ns, GPR_TIMESPAN);
    if (queue_.AsyncNext(&tag, &ok, left) != grpc::CompletionQueue::GOT_EVENT) return std::nullopt;
    advance(ok);
  }
  if (!std::exchange(has_responded_, true)) endpoints_.responded(connection_);
  return ClientResult<void>();
}

ClientResult<void> Rpc::read(Instant until, Instant deadline, const std::stop_token& stop) {
  if (auto result = poll(until, stop)) return *std::move(result);
  if (until < deadline)
    endpoints_.failed(connection_, "no response in time");
  else
    endpoints_.discard(connection_);
  return connection_error("no response in time");
}

void Rpc::finish() {
  // The status normally arrives with the response. Resetting every stream instead would trip proxies' limits.
  constexpr Duration kStatusWait = milliseconds(5);
  stage_ = Stage::Finishing;
  stream_->Finish(&status_, this);
  poll(now() + kStatusWait, {});
}

void Rpc::advance(bool ok) {
  if (stage_ == Stage::Finishing) {
    stage_ = Stage::Finished;
  } else if (stage_ == Stage::Writing || stage_ == Stage::Idle) {
    stage_ = Stage::Reading;
    stream_->Read(&reply_, this);
  } else if (!ok) {
    stage_ = Stage::Finishing;
    stream_->Finish(&status_, this);
  } else if (stage_ == Stage::Starting) {
    stage_ = Stage::Writing;
    was_sent_ = true;
    stream_->WriteLast(request_, {}, this);
  } else {
    stage_ = Stage::Idle;
  }
}

ClientResult<void> Rpc::final_error(bool was_cancelled) {
  if (status_.ok()) return connection_error("the node ended the call");
  if (const auto details = wire::decode_status_details(status_.error_details())) {
    endpoints_.responded(connection_);
    return failure(details->error);
  }
  if (status_.error_code() == grpc::StatusCode::UNIMPLEMENTED)
    return failure({ErrorCode::Unsupported, connection_.address + " does not support " + method_});
  if (!was_cancelled) endpoints_.failed(connection_, status_.error_message());
  return connection_error(status_.error_message());
}

ClientResult<void> Rpc::connection_error(const std::string& cause) const {
  if (was_sent_) return failure({ErrorCode::TimedOut, connection_.address + ": " + cause});
  return failure({ErrorCode::NotLeader, "cannot connect to " + connection_.address + ": " + cause});
}

}  // namespace pawl::client
