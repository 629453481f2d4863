#include "real/clients/cpp/internal/method_call.h"

#include "real/base/clock.h"
#include "real/clients/cpp/internal/errors.h"

namespace pawl::client {

std::expected<void, Error> MethodCall::start(std::size_t endpoint) {
  rpc_.reset();
  has_responded_ = false;
  // gRPC notices that an idle connection was closed only while some queue is polled.
  queue_.poll(Instant{});
  auto connection = endpoints_.connect(endpoint);
  if (!connection) return std::unexpected(std::move(connection).error());
  address_ = connection->address;
  rpc_.emplace(queue_, *std::move(connection), method_.path, &method_.request);
  return {};
}

std::optional<machine::Outcome> MethodCall::collect() {
  if (!rpc_) return std::nullopt;
  Rpc& rpc = *rpc_;
  machine::Outcome outcome;
  if (rpc.read(method_.reply))
    outcome = accept_response(rpc);
  else if (const grpc::Status* status = rpc.status())
    outcome = std::unexpected(accept_end(rpc, *status));
  else
    return std::nullopt;
  if (outcome) return outcome;

  const Connection connection = rpc.connection();
  rpc_.reset();
  const ErrorCode code = outcome.error().code;
  if (is_transient(code)) endpoints_.leave(connection);
  if (code != ErrorCode::Unauthenticated || !endpoints_.reload(connection)) return outcome;
  if (auto started = start(connection.index); !started)
    return machine::Outcome(std::unexpected(std::move(started).error()));
  return std::nullopt;
}

machine::Outcome MethodCall::accept_response(Rpc& rpc) {
  if (!std::exchange(has_responded_, true)) endpoints_.responded(rpc.connection());
  // The status normally arrives with the response. Resetting every stream instead would trip proxies' limits.
  const Instant until = real::read_monotonic() + milliseconds(5);
  while (!method_.is_stream && rpc.status() == nullptr && queue_.poll(until)) {
  }
  return method_.decode ? method_.decode() : machine::Outcome();
}

Error MethodCall::accept_end(const Rpc& rpc, const grpc::Status& status) {
  if (status.ok()) return connection_error(rpc.was_sent(), "the node ended the call");
  if (auto refusal = rpc.refusal()) {
    endpoints_.responded(rpc.connection());
    return *std::move(refusal);
  }
  if (auto wrong = rpc.wrong_port()) return *std::move(wrong);
  if (status.error_code() == grpc::StatusCode::UNIMPLEMENTED)
    return {ErrorCode::Unsupported, "the release at " + address_ + " does not support " + method_.path};
  endpoints_.failed(rpc.connection(), status.error_message());
  return connection_error(rpc.was_sent(), status.error_message());
}

Error MethodCall::give_up(Limit limit) {
  const std::string cause = limit == Limit::Cancellation ? "the call was cancelled" : "no response in time";
  if (!rpc_) return connection_error(false, cause);
  const Connection connection = rpc_->connection();
  const bool was_sent = rpc_->was_sent();
  rpc_.reset();
  if (limit == Limit::Attempt) endpoints_.failed(connection, cause);
  if (limit == Limit::Deadline) endpoints_.discard(connection);
  return connection_error(was_sent, cause);
}

Error MethodCall::connection_error(bool was_sent, const std::string& cause) const {
  if (was_sent) return {ErrorCode::TimedOut, address_ + ": " + cause};
  return {ErrorCode::NotLeader, "cannot connect to " + address_ + ": " + cause};
}

}  // namespace pawl::client
