#include "real/api/transactions.h"

#include <fmt/format.h>

#include <utility>
#include <vector>

#include "core/client/request_key.h"
#include "core/machine/commit/operations.h"
#include "core/machine/ranges/routing.h"
#include "core/wire/store_api.h"
#include "core/wire/transactions.pb.h"
#include "real/api/transaction_token.h"
#include "real/base/clock.h"
#include "real/base/random_choices.h"

namespace pawl::real::api {
namespace {

/// gRPC's default message limit.
constexpr std::size_t kExecuteReplyBytesMax = 4U << 20U;
/// Steps that run before the other tasks of the gateway's thread get a turn.
constexpr int kStepsPerTask = 64;

GroupId pinned_group(const machine::Request& pin) {
  return std::get<machine::CommitOperation>(pin.operation).group;
}

/// One call. Its pending callback keeps it alive.
class TransactionCall : public std::enable_shared_from_this<TransactionCall> {
 public:
  TransactionCall(Gateway& gateway, const CallContext& context, Respond respond)
      : gateway_(gateway), context_(context), respond_(std::move(respond)) {}

  void begin(const v1::BeginRequest& request) {
    if (request.retry().empty()) return take_snapshot();
    if (!open(request.retry()) || !is_allowed(machine::Request{{}, transaction_.work.state().work})) return;
    read_clock([this](std::uint64_t) {
      release_pins();
      transaction_.pins.owner = RandomChoices::fresh() | 1U;
      wanted_pins_ = pin_requests();
      pin_next();
    });
  }

  void execute(v1::ExecuteRequest& request) {
    if (!open(request.transaction())) return;
    v1::TxnRequest steps;
    steps.mutable_steps()->Swap(request.mutable_steps());
    auto ask = wire::read_call(std::move(steps));
    if (!ask) return fail({ErrorCode::InvalidArgument, ask.error().detail});
    if (!is_allowed(ask->content)) return;
    steps_ =
        std::move(std::get<machine::Transaction>(std::get<machine::Request>(ask->content).operation).steps);
    run_steps();
  }

  void commit(v1::CommitRequest& request) {
    if (!open(request.transaction())) return;
    store::Receipt receipt = transaction_.work.receipt(request.has_idempotency_key());
    receipt.pin_owner = transaction_.pins.owner;
    if (!request.has_idempotency_key()) request.set_idempotency_key(transaction_.idempotency_key);
    submit(wire::ask_of(request, transaction_.work.commit(receipt)),
           [this](const Answered& answered) { finish_commit(answered); });
  }

  void rollback(const v1::RollbackRequest& request) {
    if (!open(request.transaction())) return;
    if (transaction_.pins.groups.empty()) return respond_(std::make_unique<v1::RollbackReply>());
    read_clock([this](std::uint64_t) {
      release_pins();
      respond_(std::make_unique<v1::RollbackReply>());
    });
  }

 private:
  void fail(Error error, wire::LeaderHint leader = {}) {
    respond_(std::unexpected(wire::ApiError{std::move(error), std::move(leader)}));
  }

  /// For what reaches the node later or not at all: buffered writes, and the names that a retry pins.
  bool is_allowed(node::Ask ask) {
    const auth::Denial denial =
        gateway_.access().authorize(gateway_.access().recall(*login_of(context_)), ask);
    if (denial) fail(*denial);
    return !denial;
  }

  bool open(const std::string& token) {
    auto decoded = decode_token(token);
    if (!decoded) {
      fail(decoded.error());
      return false;
    }
    transaction_ = *std::move(decoded);
    return true;
  }

  /// `next` runs on the gateway's thread, so that a large transaction does not delay the node's loop.
  void submit(wire::ApiAsk ask, std::function<void(const Answered&)> next) {
    gateway_.submit(
        context_, std::move(ask), [self = shared_from_this(), next = std::move(next)](Answered it) {
          self->groups_ = it.groups;
          self->gateway_.run_after({}, [self, next, answered = std::move(it)] { next(answered); });
        });
  }

  /// Passes on a timestamp that covers every acknowledged write. Also sets groups_.
  void read_clock(std::function<void(std::uint64_t)> next) {
    submit({machine::Query(store::operation({store::GetSpaceRequest{}})), node::WhenNotLeader::Forward},
           [this, next = std::move(next)](const Answered& answered) {
             if (!answered.outcome) return fail(answered.outcome.error(), hint_of(answered));
             if (const auto* space = store::reply_as<store::SpaceReply>(*answered.outcome))
               return next(space->timestamp);
             fail({ErrorCode::NotLeader, "the leader sent a response of the wrong type"});
           });
  }

  void take_snapshot() {
    read_clock([this](std::uint64_t timestamp) {
      thread_local RandomChoices choices;
      transaction_.work = transactions::Optimistic(timestamp);
      transaction_.idempotency_key = client::make_request_key(read_wall(), choices);
      auto reply = std::make_unique<v1::BeginReply>();
      reply->set_transaction(encode_token(transaction_));
      reply->set_timestamp(timestamp);
      respond_(std::move(reply));
    });
  }

  std::vector<machine::Request> pin_requests() const {
    return commit::pins_for({.key = {}, .operation = transaction_.work.state().work}, groups_,
                            {.owner = transaction_.pins.owner, .duration_ms = commit::kPinMsMax});
  }

  /// Pins only help progress, so the transaction begins even if one is refused.
  void pin_next() {
    std::set<GroupId>& pinned = transaction_.pins.groups;
    if (pinned.size() == wanted_pins_.size()) return take_snapshot();
    const machine::Request& pin = wanted_pins_[pinned.size()];
    pinned.insert(pinned_group(pin));
    submit({pin, node::WhenNotLeader::Forward},
           [this](const Answered& answered) { answered.outcome ? pin_next() : take_snapshot(); });
  }

  /// Does not wait: pins also expire.
  void release_pins() {
    const Pins pins = std::exchange(transaction_.pins, {});
    for (const GroupId group : pins.groups) {
      if (group.value >= groups_) break;
      gateway_.submit(
          context_,
          {commit::request(group, {commit::Abandon{.owner = pins.owner}}), node::WhenNotLeader::Forward},
          [](const Answered&) {});
    }
  }

  void run_steps() {
    if (read_monotonic() >= context_.deadline)
      return fail({ErrorCode::Overloaded, "the deadline passed while the steps ran; send fewer at once"});
    for (int i = 0; i < kStepsPerTask; ++i) {
      const std::size_t at = done_.answers.size();
      if (at == steps_.size() || result_bytes_ > kExecuteReplyBytesMax) return finish_steps();
      auto progress = transaction_.work.execute(steps_[at], read_wall());
      if (auto* query = std::get_if<machine::Query>(&progress)) return read_for_step(std::move(*query));
      if (const auto* error = std::get_if<Error>(&progress))
        return fail({error->code, fmt::format("step {} of {}: {}", at + 1, steps_.size(), error->detail)});
      done_.answers.push_back(std::get<machine::StepAnswer>(std::move(progress)));
      if (const auto* result = std::get_if<machine::StoreResult>(&done_.answers.back()))
        result_bytes_ += encoded_size(*result->result);
    }
    gateway_.run_after({}, [self = shared_from_this()] { self->run_steps(); });
  }

  void read_for_step(machine::Query query) {
    submit({std::move(query), node::WhenNotLeader::Forward}, [this](const Answered& answered) {
      if (auto status = transaction_.work.supply(answered.outcome); !status)
        return fail(status.error(), hint_of(answered));
      run_steps();
    });
  }

  void finish_steps() {
    v1::TxnReply results;
    wire::write_answer(done_, results);
    auto reply = std::make_unique<v1::ExecuteReply>();
    reply->mutable_results()->Swap(results.mutable_results());
    reply->set_transaction(encode_token(transaction_));
    if (done_.answers.size() < steps_.size() || reply->ByteSizeLong() > kExecuteReplyBytesMax)
      return fail({ErrorCode::Exhausted, "the results and the token would exceed 4 MiB: read less at once"});
    respond_(std::move(reply));
  }

  void finish_commit(const Answered& answered) {
    const auto timestamp = transaction_.work.commit_timestamp(answered.outcome);
    // A commit releases the pins in its own groups. For ranged keys, only the coordinator knows which these
    // are.
    if (timestamp && !transaction_.pins.groups.empty() &&
        ranges::spaces_of({{}, transaction_.work.state().work}).empty())
      for (const machine::Request& pin : pin_requests()) transaction_.pins.groups.erase(pinned_group(pin));
    release_pins();
    if (!timestamp) return fail(timestamp.error(), hint_of(answered));
    auto reply = std::make_unique<v1::CommitReply>();
    reply->set_timestamp(*timestamp);
    reply->set_writes(static_cast<std::uint32_t>(transaction_.work.state().work.steps.size()));
    respond_(std::move(reply));
  }

  Gateway& gateway_;
  CallContext context_;
  Respond respond_;
  OpenTransaction transaction_;
  /// Known after the node's first response.
  std::uint64_t groups_ = 0;
  // Begin.
  std::vector<machine::Request> wanted_pins_;
  // Execute.
  std::vector<machine::Step> steps_;
  machine::Transacted done_;
  std::size_t result_bytes_ = 0;
};

}  // namespace

void serve_begin(Gateway& gateway, const CallContext& context, MessagePtr request, Respond respond) {
  std::make_shared<TransactionCall>(gateway, context, std::move(respond))
      ->begin(static_cast<v1::BeginRequest&>(*request));
}

void serve_execute(Gateway& gateway, const CallContext& context, MessagePtr request, Respond respond) {
  std::make_shared<TransactionCall>(gateway, context, std::move(respond))
      ->execute(static_cast<v1::ExecuteRequest&>(*request));
}

void serve_commit(Gateway& gateway, const CallContext& context, MessagePtr request, Respond respond) {
  std::make_shared<TransactionCall>(gateway, context, std::move(respond))
      ->commit(static_cast<v1::CommitRequest&>(*request));
}

void serve_rollback(Gateway& gateway, const CallContext& context, MessagePtr request, Respond respond) {
  std::make_shared<TransactionCall>(gateway, context, std::move(respond))
      ->rollback(static_cast<v1::RollbackRequest&>(*request));
}

}  // namespace pawl::real::api
