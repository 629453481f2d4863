#include "real/api/transactions.h"

#include <mutex>
#include <utility>

#include "core/base/feature_level.h"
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
using transactions::TokenPosition;

/// A smaller token is cheaper to send than to keep.
constexpr std::size_t kKeptTokenBytesMin = 1024;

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
  FeatureLevel feature_level() const override { return gateway_.feature_level(); }
  std::uint64_t fresh_id() override { return RandomChoices::fresh(); }
  std::string fresh_key() override {
    thread_local RandomChoices choices;
    return client::make_request_key(read_wall(), choices);
  }

  void route_commit(node::WhenNotLeader route) { commit_route_ = route; }
  void respond(api::Response response) { respond_(std::move(response)); }
  void fail(Error error) { respond_(std::unexpected(wire::ApiError{std::move(error), leader_})); }

  /// For what reaches the node later or not at all: buffered writes, and the names of a turn.
  bool is_allowed(node::Ask ask) {
    const auth::Denial denial = gateway_.access().authorize(gateway_.access().recall(*login_of(context_)),
                                                            ask, context_.client_address);
    if (denial) fail(*denial);
    return !denial;
  }

  std::optional<DecodedToken> open(const std::string& token) {
    auto decoded = decode_token(token);
    if (decoded) return *std::move(decoded);
    fail(decoded.error());
    return std::nullopt;
  }

  /// The steps of a request, if they are valid and the caller may use them.
  std::optional<std::vector<machine::Step>> take_steps(auto& request) {
    v1::TxnRequest steps;
    steps.mutable_steps()->Swap(request.mutable_steps());
    auto ask = read_client_call(std::move(steps));
    if (!ask) fail({ErrorCode::InvalidArgument, ask.error().detail});
    if (!ask || !is_allowed(ask->content)) return std::nullopt;
    return std::move(
        std::get<machine::Transaction>(std::get<machine::Request>(ask->content).operation).steps);
  }

  /// Calls `use` with the node's kept transactions and the caller's name.
  auto with_kept(const auto& use) {
    const auth::UserPtr user = gateway_.access().recall(*login_of(context_)).value_or(nullptr);
    const std::scoped_lock lock(gateway_.open_transactions().mutex);
    return use(gateway_.open_transactions().kept, user ? user->name : std::string());
  }

  /// `reply_of` makes the response to a call that has succeeded.
  std::shared_ptr<InteractiveCall> call(transactions::OpenTransaction transaction,
                                        std::function<api::Response(InteractiveCall&)> reply_of) {
    return std::make_shared<InteractiveCall>(
        shared_from_this(), std::move(transaction),
        [this, reply_of = std::move(reply_of)](const std::expected<void, Error>& status,
                                               InteractiveCall& it) {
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

Response begin_reply(bool is_in_parts, const InteractiveCall& call) {
  auto reply = std::make_unique<v1::BeginReply>();
  reply->set_transaction(is_in_parts ? encode_first_part(call.transaction()).text
                                     : encode_token(call.transaction()));
  reply->set_timestamp(call.timestamp());
  return reply;
}

/// The token that an Execute started from.
struct EarlierToken {
  bool is_in_parts = false;
  /// None if the call begins the transaction.
  std::optional<TokenPosition> position{};
  transactions::Optimistic::Extent extent{};
  /// At least this many.
  std::size_t bytes = 0;
};

void add_part(GatewayPort& port, const EarlierToken& earlier, InteractiveCall& call,
              v1::ExecuteReply& reply) {
  const transactions::Optimistic& work = call.transaction().work;
  TokenPosition position = earlier.position.value_or(TokenPosition{});
  if (!earlier.position || work.extent() != earlier.extent) {
    EncodedPart part = earlier.position ? encode_next_part(work.since(earlier.extent), position.last)
                                        : encode_first_part(call.transaction());
    position = {earlier.position ? position.first : part.digest, part.digest};
    reply.set_part(std::move(part.text));
  }
  const auto keep = [&](transactions::KeptTransactions& kept, const std::string& user) {
    return kept.keep(user, position, call.take_transaction());
  };
  if (earlier.bytes + reply.part().size() >= kKeptTokenBytesMin && port.with_kept(keep))
    reply.set_position(encode_position(position));
}

/// The call keeps its port alive.
Response execute_reply(GatewayPort* port, const EarlierToken& earlier, InteractiveCall& call) {
  v1::TxnReply results;
  wire::write_answer(call.results(), results);
  auto reply = std::make_unique<v1::ExecuteReply>();
  reply->mutable_results()->Swap(results.mutable_results());
  if (earlier.is_in_parts)
    add_part(*port, earlier, call, *reply);
  else
    reply->set_transaction(encode_token(call.transaction()));
  if (reply->ByteSizeLong() <= InteractiveCall::kResultBytesMax) return reply;
  return std::unexpected(wire::ApiError{
      {ErrorCode::Exhausted, "the results and the token would exceed 4 MiB: read less at once"}, {}});
}

/// If this node has kept none at the request's position, it responds.
std::optional<DecodedToken> take_kept(GatewayPort& port, const v1::ExecuteRequest& request) {
  const auto position = decode_position(request.position());
  const auto latest = decode_parts(request.transaction());
  if (!position || !latest) {
    port.fail(position ? latest.error() : position.error());
    return std::nullopt;
  }
  auto transaction = port.with_kept([&](transactions::KeptTransactions& kept, const std::string& user) {
    return kept.take(user, *position, *latest);
  });
  if (transaction) return DecodedToken{*std::move(transaction), *position};
  auto reply = std::make_unique<v1::ExecuteReply>();
  reply->set_needs_token(true);
  port.respond(std::move(reply));
  return std::nullopt;
}

/// For a call after which the transaction has no further steps.
std::optional<DecodedToken> open_at_end(GatewayPort& port, const std::string& text) {
  auto token = port.open(text);
  if (token && token->position && text.size() >= kKeptTokenBytesMin)
    port.with_kept([&](transactions::KeptTransactions& kept, const std::string& user) {
      kept.drop(user, *token->position);
    });
  return token;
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
  if (retry.empty()) return port->call({}, std::bind_front(begin_reply, false))->begin();
  auto token = open_at_end(*port, retry);
  if (token && port->is_allowed(machine::Request{{}, token->transaction.work.state().work}))
    port->call(std::move(token->transaction), std::bind_front(begin_reply, token->position.has_value()))
        ->retry();
}

void serve_execute(Gateway& gateway, const CallContext& context, MessagePtr message, Respond respond) {
  const auto port = std::make_shared<GatewayPort>(gateway, context, std::move(respond));
  auto& request = static_cast<v1::ExecuteRequest&>(*message);
  auto steps = port->take_steps(request);
  if (!steps) return;
  const bool has_position = !request.position().empty();
  if (request.begin()) {
    if (has_position || !request.transaction().empty())
      return port->fail({ErrorCode::InvalidArgument, "`begin` takes no token and no position"});
    return port->call({}, std::bind_front(execute_reply, port.get(), EarlierToken{.is_in_parts = true}))
        ->begin_with(*std::move(steps));
  }
  auto token = has_position ? take_kept(*port, request) : port->open(request.transaction());
  if (!token) return;
  const EarlierToken earlier{token->position.has_value(), token->position, token->transaction.work.extent(),
                             has_position ? kKeptTokenBytesMin : request.transaction().size()};
  port->call(std::move(token->transaction), std::bind_front(execute_reply, port.get(), earlier))
      ->execute(*std::move(steps));
}

void serve_commit(Gateway& gateway, const CallContext& context, MessagePtr message, Respond respond) {
  const auto port = std::make_shared<GatewayPort>(gateway, context, std::move(respond));
  auto& request = static_cast<v1::CommitRequest&>(*message);
  auto token = open_at_end(*port, request.transaction());
  if (!token) return;
  if (request.steps_size() > 0) {
    // A node of an earlier release would take the other form of token, and ignore the steps.
    if (!token->position)
      return port->fail({ErrorCode::InvalidArgument, "a commit takes steps only with a token in parts"});
    const auto sets = port->take_steps(request);
    if (!sets) return;
    if (auto added = token->transaction.work.add_blind_sets(*sets); !added) return port->fail(added.error());
  }
  wire::ApiAsk ask = wire::ask_of(request, machine::Transaction{});
  auto& options = std::get<machine::Request>(ask.content);
  port->route_commit(ask.when_not_leader);
  port->call(std::move(token->transaction), commit_reply)
      ->commit(std::move(options.key), std::move(options.guard));
}

void serve_rollback(Gateway& gateway, const CallContext& context, MessagePtr request, Respond respond) {
  const auto port = std::make_shared<GatewayPort>(gateway, context, std::move(respond));
  if (auto token = open_at_end(*port, static_cast<v1::RollbackRequest&>(*request).transaction()))
    port->call(std::move(token->transaction), rollback_reply)->rollback();
}

}  // namespace pawl::real::api
