#include "real/api/transactions.h"

#include <utility>

#include "core/client/request_key.h"
#include "core/wire/store_api.h"
#include "core/wire/transactions.pb.h"
#include "real/api/client_call.h"
#include "real/api/transaction_token.h"
#include "real/base/clock.h"
#include "real/base/random_choices.h"

namespace pawl::real::api {
namespace {

using transactions::InteractiveCall;

/// The gateway as one call uses it.
class GatewayPort final : public transactions::Port, public std::enable_shared_from_this<GatewayPort> {
 public:
  GatewayPort(Gateway& gateway, const CallContext& context, Respond respond)
      : gateway_(gateway), context_(context), respond_(std::move(respond)) {}

  /// `done` runs on the gateway's thread, so that a large transaction does not delay the node's loop.
  void submit(transactions::Ask ask, std::function<void(const Response&)> done) override {
    const auto* request = std::get_if<machine::Request>(&ask);
    const bool is_commit = request != nullptr && request->key;
    gateway_.submit(context_, {std::move(ask), is_commit ? commit_route_ : node::WhenNotLeader::Forward},
                    [self = shared_from_this(), done = std::move(done)](Answered it) {
                      self->gateway_.run_after({}, [self, done, answered = std::move(it)] {
                        self->leader_ = hint_of(answered);
                        done({answered.outcome, answered.groups});
                      });
                    });
  }
  void post(machine::Request request) override {
    gateway_.submit(context_, {std::move(request), node::WhenNotLeader::Forward}, [](const Answered&) {});
  }
  void yield(std::function<void()> next) override { gateway_.run_after({}, std::move(next)); }
  bool is_past_deadline() override { return read_monotonic() >= context_.deadline; }
  WallTime wall() override { return read_wall(); }
  std::uint64_t fresh_id() override { return RandomChoices::fresh(); }
  std::string fresh_key() override {
    thread_local RandomChoices choices;
    return client::make_request_key(read_wall(), choices);
  }

  void route_commit(node::WhenNotLeader route) { commit_route_ = route; }
  void fail(Error error) { respond_(std::unexpected(wire::ApiError{std::move(error), leader_})); }

  /// For what reaches the node later or not at all: buffered writes, and the names of a turn.
  bool is_allowed(node::Ask ask) {
    const auth::Denial denial =
        gateway_.access().authorize(gateway_.access().recall(*login_of(context_)), ask);
    if (denial) fail(*denial);
    return !denial;
  }

  std::optional<transactions::OpenTransaction> open(const std::string& token) {
    auto decoded = decode_token(token);
    if (decoded) return *std::move(decoded);
    fail(decoded.error());
    return std::nullopt;
  }

  /// `reply_of` makes the response to a call that has succeeded.
  std::shared_ptr<InteractiveCall> call(transactions::OpenTransaction transaction,
                                        api::Response (*reply_of)(const InteractiveCall&)) {
    return std::make_shared<InteractiveCall>(
        shared_from_this(), std::move(transaction),
        [this, reply_of](const std::expected<void, Error>& status, const InteractiveCall& it) {
          status ? respond_(reply_of(it)) : fail(status.error());
        });
  }

 private:
  Gateway& gateway_;
  CallContext context_;
  Respond respond_;
  node::WhenNotLeader commit_route_ = node::WhenNotLeader::Forward;
  /// Of the latest response.
  wire::LeaderHint leader_;
};

Response begin_reply(const InteractiveCall& call) {
  auto reply = std::make_unique<v1::BeginReply>();
  reply->set_transaction(encode_token(call.transaction()));
  reply->set_timestamp(call.timestamp());
  return reply;
}

Response execute_reply(const InteractiveCall& call) {
  v1::TxnReply results;
  wire::write_answer(call.results(), results);
  auto reply = std::make_unique<v1::ExecuteReply>();
  reply->mutable_results()->Swap(results.mutable_results());
  reply->set_transaction(encode_token(call.transaction()));
  if (reply->ByteSizeLong() <= InteractiveCall::kResultBytesMax) return reply;
  return std::unexpected(wire::ApiError{
      {ErrorCode::Exhausted, "the results and the token would exceed 4 MiB: read less at once"}, {}});
}

Response commit_reply(const InteractiveCall& call) {
  auto reply = std::make_unique<v1::CommitReply>();
  reply->set_timestamp(call.timestamp());
  reply->set_writes(static_cast<std::uint32_t>(call.transaction().work.state().work.steps.size()));
  return reply;
}

Response rollback_reply(const InteractiveCall& /*call*/) { return std::make_unique<v1::RollbackReply>(); }

}  // namespace

void serve_begin(Gateway& gateway, const CallContext& context, MessagePtr request, Respond respond) {
  const auto port = std::make_shared<GatewayPort>(gateway, context, std::move(respond));
  const std::string& retry = static_cast<v1::BeginRequest&>(*request).retry();
  if (retry.empty()) return port->call({}, begin_reply)->begin();
  auto transaction = port->open(retry);
  if (transaction && port->is_allowed(machine::Request{{}, transaction->work.state().work}))
    port->call(*std::move(transaction), begin_reply)->retry();
}

void serve_execute(Gateway& gateway, const CallContext& context, MessagePtr message, Respond respond) {
  const auto port = std::make_shared<GatewayPort>(gateway, context, std::move(respond));
  auto& request = static_cast<v1::ExecuteRequest&>(*message);
  auto transaction = port->open(request.transaction());
  if (!transaction) return;
  v1::TxnRequest steps;
  steps.mutable_steps()->Swap(request.mutable_steps());
  auto ask = read_client_call(std::move(steps));
  if (!ask) return port->fail({ErrorCode::InvalidArgument, ask.error().detail});
  if (!port->is_allowed(ask->content)) return;
  auto& parsed = std::get<machine::Transaction>(std::get<machine::Request>(ask->content).operation);
  port->call(*std::move(transaction), execute_reply)->execute(std::move(parsed.steps));
}

void serve_commit(Gateway& gateway, const CallContext& context, MessagePtr message, Respond respond) {
  const auto port = std::make_shared<GatewayPort>(gateway, context, std::move(respond));
  auto& request = static_cast<v1::CommitRequest&>(*message);
  auto transaction = port->open(request.transaction());
  if (!transaction) return;
  wire::ApiAsk ask = wire::ask_of(request, machine::Transaction{});
  auto& options = std::get<machine::Request>(ask.content);
  port->route_commit(ask.when_not_leader);
  port->call(*std::move(transaction), commit_reply)->commit(std::move(options.key), std::move(options.guard));
}

void serve_rollback(Gateway& gateway, const CallContext& context, MessagePtr request, Respond respond) {
  const auto port = std::make_shared<GatewayPort>(gateway, context, std::move(respond));
  if (auto transaction = port->open(static_cast<v1::RollbackRequest&>(*request).transaction()))
    port->call(*std::move(transaction), rollback_reply)->rollback();
}

}  // namespace pawl::real::api
