#include "real/clients/cpp/internal/rpc.h"

#include <grpcpp/generic/generic_stub.h>
#include <grpcpp/impl/codegen/proto_utils.h>

#include <map>
#include <string_view>
#include <utility>

#include "core/base/check.h"
#include "core/wire/api.h"

namespace pawl::client {

struct Rpc::State {
  struct Step final : Completion {
    Step(State& owner, void (State::*handler)(bool)) : state(owner), then(handler) {}

    void* begin() {
      ++state.pending;
      return static_cast<Completion*>(this);
    }
    void complete(bool ok) override {
      --state.pending;
      if (!state.is_abandoned)
        (state.*then)(ok);
      else if (state.pending == 0)
        delete &state;
    }

    State& state;
    void (State::*then)(bool);
  };

  void encode(const Message& request) {
    bool owns_buffer = false;
    outgoing.Clear();
    const grpc::Status encoded =
        grpc::SerializationTraits<Message>::Serialize(request, &outgoing, &owns_buffer);
    PAWL_CHECK(encoded.ok());
  }

  void send(grpc::WriteOptions options) {
    can_write = false;
    was_sent = true;
    stream->Write(outgoing, options, wrote.begin());
  }

  void receive() { stream->Read(&incoming, received.begin()); }

  void finish() {
    can_write = false;
    is_finishing = true;
    stream->Finish(&status, finished.begin());
  }

  void on_started(bool ok) {
    if (!ok) return finish();
    if (has_one_request)
      send(grpc::WriteOptions().set_last_message());
    else
      can_write = true;
    receive();
  }

  /// A failed write is followed by a failed read, which ends the call.
  void on_wrote(bool ok) { can_write = ok && !has_one_request && !is_finishing; }

  void on_received(bool ok) {
    has_response = ok;
    if (!std::exchange(has_headers, true)) observe_mark(context.GetServerInitialMetadata());
    if (!ok) finish();
  }

  void on_finished(bool /*ok*/) {
    has_ended = true;
    // An error comes without headers of its own.
    observe_mark(context.GetServerTrailingMetadata());
  }

  void observe_mark(const std::multimap<grpc::string_ref, grpc::string_ref>& metadata) {
    const auto found = metadata.find(LatestMark::kHeader);
    if (!latest_mark || found == metadata.end()) return;
    const std::string_view seen(found->second.data(), found->second.size());
    latest_mark->observe(seen);
    if (seen > mark) mark = seen;
  }

  std::string method;
  std::shared_ptr<LatestMark> latest_mark;
  /// The greater of the marks that the call has sent and received.
  std::string mark;
  grpc::ClientContext context;
  std::unique_ptr<grpc::GenericClientAsyncReaderWriter> stream;
  grpc::ByteBuffer outgoing;
  grpc::ByteBuffer incoming;
  grpc::Status status;
  int pending = 0;
  bool has_one_request = false;
  bool can_write = false;
  bool was_sent = false;
  bool has_headers = false;
  bool has_response = false;
  bool is_finishing = false;
  bool has_ended = false;
  bool is_abandoned = false;
  Step started{*this, &State::on_started};
  Step wrote{*this, &State::on_wrote};
  Step received{*this, &State::on_received};
  Step finished{*this, &State::on_finished};
};

Rpc::Rpc(EventQueue& queue, Connection connection, const std::string& method, const Message* only_request)
    : connection_(std::move(connection)), state_(new State) {
  if (connection_.credentials && !connection_.credentials->authorization.empty())
    state_->context.AddMetadata("authorization", connection_.credentials->authorization);
  state_->latest_mark = connection_.mark;
  if (connection_.mark) state_->mark = connection_.mark->get();
  if (!state_->mark.empty()) state_->context.AddMetadata(LatestMark::kHeader, state_->mark);
  state_->method = method;
  state_->has_one_request = only_request != nullptr;
  if (only_request != nullptr) state_->encode(*only_request);
  state_->stream =
      grpc::GenericStub(connection_.channel).PrepareCall(&state_->context, state_->method, queue.get());
  state_->stream->StartCall(state_->started.begin());
}

Rpc::~Rpc() {
  if (!state_->has_ended) state_->context.TryCancel();
  state_->is_abandoned = true;
  if (state_->pending == 0) delete state_;
}

bool Rpc::has_outdated_mark() const {
  return state_->has_headers && connection_.mark && connection_.mark->get() > state_->mark;
}

bool Rpc::can_write() const { return state_->can_write; }

void Rpc::write(const Message& request) {
  PAWL_CHECK(can_write());
  state_->encode(request);
  state_->send({});
}

bool Rpc::was_sent() const { return state_->was_sent; }

bool Rpc::read(Message& reply) {
  if (!std::exchange(state_->has_response, false)) return false;
  if (grpc::SerializationTraits<Message>::Deserialize(&state_->incoming, &reply).ok()) {
    state_->receive();
    return true;
  }
  state_->context.TryCancel();
  state_->status = {grpc::StatusCode::INTERNAL, "the response cannot be decoded"};
  state_->can_write = false;
  state_->is_finishing = state_->has_ended = true;
  return false;
}

const grpc::Status* Rpc::status() const { return state_->has_ended ? &state_->status : nullptr; }

std::optional<Error> Rpc::refusal() const {
  if (!state_->has_ended) return std::nullopt;
  auto details = wire::decode_status_details(state_->status.error_details());
  return details ? std::optional(std::move(details->error)) : std::nullopt;
}

std::optional<Error> Rpc::wrong_port() const {
  if (!state_->has_ended || state_->status.error_code() != grpc::StatusCode::UNIMPLEMENTED)
    return std::nullopt;
  const std::string message = state_->status.error_message();
  // What gRPC reports of the REST port, what the etcd port sends, and what the remaining ports send.
  if (!message.ends_with("with status: 404") && message != "pawl: this method is not implemented" &&
      !message.starts_with("pawl: this is the port of "))
    return std::nullopt;
  return Error{ErrorCode::Unsupported,
               "wrong port: " + connection_.address + " is not the address of pawld's --grpc"};
}

}  // namespace pawl::client
