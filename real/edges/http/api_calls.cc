#include "real/edges/http/api_calls.h"

#include "core/identity/succession.h"
#include "real/base/clock.h"

namespace pawl::real::http {
namespace {

api::MessagePtr copy_of(const api::Message& message) {
  api::MessagePtr copy(message.New());
  copy->CopyFrom(message);
  return copy;
}

/// Passes a stream's messages from any thread to the port's. The data members belong to that thread.
class StreamInbox final : public api::ReplySink, public std::enable_shared_from_this<StreamInbox> {
 public:
  StreamInbox(Loop& loop, Signal& signal) : changed(&signal), loop_(loop) {}

  void write(api::StreamReplyPtr next, std::function<void()> done) override {
    loop_.post([self = shared_from_this(), next = std::move(next), done = std::move(done)]() mutable {
      if (self->changed == nullptr) return done();
      self->reply = std::move(next);
      self->written = std::move(done);
      self->changed->notify();
    });
  }

  void finish(std::optional<wire::ApiError> result) override {
    loop_.post([self = shared_from_this(), result = std::move(result)] {
      self->is_finished = true;
      self->error = result;
      if (self->changed != nullptr) self->changed->notify();
    });
  }

  /// Null once nobody reads the stream.
  Signal* changed;
  api::StreamReplyPtr reply;
  std::function<void()> written;
  bool is_finished = false;
  std::optional<wire::ApiError> error;

 private:
  Loop& loop_;
};

wire::ApiError no_memory() { return {{ErrorCode::Overloaded, buffers_full().reason}, {}}; }

}  // namespace

api::CallContext call_context(const Exchange& exchange) {
  return {.certificate_name = exchange.identity.common_name,
          .authorization = std::string(exchange.request.header("authorization").value_or("")),
          .client_address = exchange.identity.address};
}

std::optional<Error> exchange_marks(Exchange& exchange, const api::Gateway& gateway) {
  if (const Edge* edge = gateway.edge()) exchange.mark = edge->mark();
  if (!identity::is_later_mark(exchange.request.header(kMarkHeader).value_or(""), exchange.mark))
    return std::nullopt;
  return Error{
      ErrorCode::NotLeader,
      "this cluster has been replaced: the client has been served by one that was restored from it, so "
      "numbers would repeat here; use that cluster"};
}

Task<auth::Denial> require_login(Exchange& exchange, api::Gateway& gateway, api::CallContext& context) {
  if (gateway.access().is_open()) co_return std::nullopt;
  context = api::with_login(std::move(context));
  Completion<auth::Identity> completion(exchange.port.loop);
  gateway.require(context, auth::require_user, completion.callback());
  const auth::Identity identity = co_await completion.get();
  if (!identity) co_return identity.error();
  co_return std::nullopt;
}

Task<api::Response> call_unary(Exchange& exchange, api::Gateway& gateway, const api::Method& method,
                               const api::CallContext& context, api::MessagePtr request, Reservation& memory,
                               EncodeResponse encode) {
  while (true) {
    Completion<api::Response> completion(exchange.port.loop);
    method.unary(gateway, context, method.writes ? std::exchange(request, nullptr) : copy_of(*request),
                 completion.callback());
    api::Response response = co_await completion.get();
    if (response && !method.writes) memory.set((*response)->ByteSizeLong());
    if (encode && memory.fits()) {
      const std::size_t bytes = encode(response);
      if (response && !method.writes) memory.set(bytes);
    }
    if (memory.fits()) co_return std::move(response);
    response = std::unexpected(no_memory());
    if (encode) encode(response);
    memory.wait_for_turn(read_monotonic(), [&exchange] { exchange.changed.notify(); });
    while (memory.is_waiting() && exchange.is_open()) co_await exchange.changed.wait();
    if (!memory.has_turn() || !exchange.is_open()) co_return std::move(response);
  }
}

Task<std::optional<wire::ApiError>> call_stream(Exchange& exchange, api::Gateway& gateway,
                                                const api::Method& method, const api::CallContext& context,
                                                api::MessagePtr request, SendReply send) {
  exchange.is_canceled_by_end_of_input = true;
  if (method.descriptor->name() == "Watch" || method.descriptor->name() == "Observe")
    if (std::string refusal = exchange.begin_watch(); !refusal.empty())
      co_return wire::ApiError{{ErrorCode::Overloaded, std::move(refusal)}, {}};
  const auto inbox = std::make_shared<StreamInbox>(exchange.port.loop, exchange.changed);
  const api::Cancel cancel = method.stream(gateway, context, *request, inbox);
  request.reset();
  while (exchange.is_open()) {
    if (inbox->reply) send(std::exchange(inbox->reply, nullptr));
    if (inbox->is_finished) break;
    if (inbox->written && !exchange.is_congested()) std::exchange(inbox->written, nullptr)();
    if (exchange.is_open()) co_await exchange.changed.wait();
  }
  inbox->changed = nullptr;
  if (!inbox->is_finished) cancel();
  if (inbox->written) std::exchange(inbox->written, nullptr)();
  co_return inbox->error;
}

}  // namespace pawl::real::http
