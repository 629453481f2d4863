#include "real/clients/cpp/internal/link.h"

#include <algorithm>
#include <set>
#include <utility>
#include <vector>

namespace pawl::client {
namespace {

bool is_login_refusal(const v1::Answer& answer) {
  return answer.has_error() && answer.error().code() == v1::UNAUTHENTICATED;
}

}  // namespace

void Link::send(v1::Call call) { *unsent_.add_calls() = std::move(call); }

void Link::flush() {
  if (unsent_.calls().empty()) return;
  if (rpc_ && (endpoints_.is_outdated(rpc_->connection()) || rpc_->has_outdated_mark()))
    drop_stream(Sent::Maybe);
  if (rpc_) return write(*rpc_);
  auto connection = endpoints_.connect(endpoint_);
  if (connection)
    rpc_.emplace(queue_, *std::move(connection), kExchangeMethod);
  else
    fail_unsent();
}

void Link::write(Rpc& rpc) {
  // A node accepts messages of 4 MiB, and a call of a sequence or lock has at most about 3 kB.
  constexpr int kCallsPerMessage = 1000;
  if (!rpc.can_write() || unsent_.calls().empty()) return;
  const auto transmit = [&](const v1::ExchangeRequest& batch) {
    for (const v1::Call& call : batch.calls()) unanswered_.insert(call.id());
    rpc.write(batch);
  };
  if (unsent_.calls_size() <= kCallsPerMessage) {
    transmit(unsent_);
    return unsent_.Clear();
  }
  v1::ExchangeRequest batch;
  for (int i = 0; i < kCallsPerMessage; ++i) batch.add_calls()->Swap(unsent_.mutable_calls(i));
  unsent_.mutable_calls()->DeleteSubrange(0, kCallsPerMessage);
  transmit(batch);
}

void Link::collect() {
  if (!rpc_) return;
  Rpc& rpc = *rpc_;
  if (rpc.read(reply_)) {
    endpoints_.responded(rpc.connection());
    is_wrong_port_ = false;
    // A stream keeps its login, so such calls are repeated on a new one.
    const bool has_new_login =
        std::ranges::any_of(reply_.answers(), is_login_refusal) && endpoints_.reload(rpc.connection());
    for (const v1::Answer& answer : reply_.answers()) {
      unanswered_.erase(answer.id());
      if (has_new_login && is_login_refusal(answer))
        events_.failed(endpoint_, answer.id(), Sent::No);
      else
        events_.answered(endpoint_, answer);
    }
  }
  if (const grpc::Status* status = rpc.status())
    close(rpc, *status);
  else
    write(rpc);
}

void Link::close(const Rpc& rpc, const grpc::Status& status) {
  trouble_ = status.ok() ? "the node closed the stream" : status.error_message();
  const std::optional<Error> wrong_port = rpc.wrong_port();
  is_wrong_port_ = wrong_port.has_value();
  if (wrong_port) trouble_ = wrong_port->detail;
  const std::optional<Error> refusal = rpc.refusal();
  if (refusal)
    endpoints_.responded(rpc.connection());
  else
    endpoints_.failed(rpc.connection(), trouble_);
  // With these codes, the node has responded to every call that it began.
  const bool is_orderly =
      refusal && (refusal->code == ErrorCode::ShuttingDown || refusal->code == ErrorCode::Overloaded);
  fail_unsent();
  drop_stream(is_orderly || wrong_port ? Sent::No : Sent::Maybe);
}

void Link::drop_stream(Sent unanswered) {
  rpc_.reset();
  const std::set<std::uint64_t> lost(unanswered_.begin(), unanswered_.end());
  unanswered_.clear();
  for (const std::uint64_t id : lost) events_.failed(endpoint_, id, unanswered);
}

void Link::fail_unsent() {
  const v1::ExchangeRequest unsent = std::exchange(unsent_, {});
  for (const v1::Call& call : unsent.calls()) events_.failed(endpoint_, call.id(), Sent::No);
}

void Link::withdraw(const std::function<bool(std::uint64_t)>& is_selected) {
  if (trouble_.empty() || !rpc_ || rpc_->was_sent()) return;
  v1::ExchangeRequest waiting = std::exchange(unsent_, {});
  for (v1::Call& call : *waiting.mutable_calls()) {
    if (is_selected(call.id()))
      events_.failed(endpoint_, call.id(), Sent::No);
    else
      send(std::move(call));
  }
}

}  // namespace pawl::client
