// Interactive transactions, over the service Transactions.

#include "core/wire/api.h"
#include "core/wire/transactions.pb.h"
#include "real/clients/cpp/client.h"
#include "real/clients/cpp/internal/transaction_token.h"
#include "real/clients/cpp/internal/transport.h"
#include "real/clients/cpp/internal/write_buffer.h"

namespace pawl {
namespace {

/// Sequence operations have the same field numbers in Call and Step, and in Answer and StepResult.
bool encode_step(const machine::Step& from, v1::Step& to) {
  const auto ask_of = []<class T>(const T& step) -> node::Ask {
    if constexpr (std::is_same_v<T, machine::SequenceGet>)
      return machine::Query(step);
    else
      return machine::Request{std::nullopt, step};
  };
  const v1::Call call = wire::write_call(std::visit(ask_of, from), node::WhenNotLeader::Forward);
  return to.ParseFromString(call.has_store() ? call.store() : call.SerializeAsString());
}

/// NotFound for a missing sequence.
ClientResult<machine::Answer> decode_step(const v1::StepResult& result) {
  v1::Answer answer;
  if (static_cast<int>(result.result_case()) < v1::Call::kStoreFieldNumber)
    answer.ParseFromString(result.SerializeAsString());
  else
    answer.set_store(result.SerializeAsString());
  auto read = wire::read_answer(answer);
  if (!read) return client::failure({ErrorCode::Unsupported, "the node's response cannot be decoded"});
  if (!read->outcome) return client::failure(read->outcome.error());
  return *std::move(read->outcome);
}

class InteractiveTransaction final : public ClientOperations {
 public:
  InteractiveTransaction(client::Transport& transport, const CallOptions& options)
      : transport_(transport),
        policy_(transport.policy(options)),
        commit_policy_(policy_),
        has_own_key_(!options.idempotency_key),
        token_([this](const char* method, const auto& request, auto& reply) {
          return transport_.unary(method, request, reply, policy_);
        }) {
    commit_policy_.idempotency_key = has_own_key_ ? transport.new_key() : *options.idempotency_key;
    client::set_guard(options, commit_);
  }

  /// Pins expire within a second, so the rollback is brief and may fail.
  ~InteractiveTransaction() {
    if (!has_pins_) return;
    v1::RollbackRequest request;
    v1::RollbackReply reply;
    request.set_transaction(token_.whole());
    (void)transport_.unary("/pawl.v1.Transactions/Rollback", request, reply,
                           transport_.policy({.timeout = std::chrono::milliseconds(100)}));
  }

  ClientResult<std::uint64_t> complete(const Client::TransactionBody& body) {
    while (true) {
      if (const auto begun = begin(); !begun) return std::unexpected(begun.error());
      const auto status = run_body(body);
      const bool needs_execute = !token_.has_begun() || !buffer_.steps().empty();
      if (status && !step_error_ && !token_.is_in_parts() && needs_execute) (void)send({});
      if (has_conflict_) continue;
      if (!status) return std::unexpected(status.error());
      if (step_error_) return std::unexpected(*step_error_);
      auto timestamp = commit();
      if (timestamp || timestamp.error().code != ErrorCode::Conflict) return timestamp;
    }
  }

 private:
  /// A conflict that value() throws must restart the transaction too.
  ClientResult<void> run_body(const Client::TransactionBody& body) const {
    try {
      return body(*this);
    } catch (const std::bad_expected_access<ClientError>& thrown) {
      return std::unexpected(thrown.error());
    }
  }

  ClientResult<void> begin() {
    if (auto status = token_.begin_again(); !status) return status;
    has_pins_ = token_.has_begun();
    has_conflict_ = false;
    step_error_.reset();
    buffer_ = {};
    return {};
  }

  ClientResult<std::uint64_t> commit() {
    commit_.set_transaction(token_.whole());
    commit_.clear_steps();
    for (const machine::Step& step : buffer_.steps())
      if (!encode_step(step, *commit_.add_steps())) return client::invalid("names must be UTF-8");
    v1::CommitReply reply;
    const auto status = transport_.with_key(
        commit_policy_.idempotency_key, has_own_key_, policy_, [&](const std::string& key) {
          commit_.set_idempotency_key(key);
          return transport_.unary("/pawl.v1.Transactions/Commit", commit_, reply, commit_policy_);
        });
    if (!status) return std::unexpected(status.error());
    has_pins_ = false;
    return reply.timestamp();
  }

  ClientResult<machine::Answer> execute(Command command, const CallOptions& options) const override {
    if (options.timeout || options.stop.stop_possible() || options.idempotency_key || options.guard)
      return fail(client::invalid("pass call options to transact(), not to its steps").error());
    auto* write = std::get_if<machine::Operation>(&command);
    if (const auto* batch = std::get_if<machine::Transaction>(write)) {
      auto answers = send(batch->steps);
      if (!answers) return std::unexpected(answers.error());
      return machine::Transacted{*std::move(answers)};
    }
    const auto step = write != nullptr ? machine::step_of(std::move(*write))
                                       : wire::step_in({std::get<machine::Query>(command)});
    if (!step) return fail(client::invalid("this operation cannot be a step of a transaction").error());
    if (auto known = buffer_.hold(*step)) return *std::move(known);
    const auto answers = send({*step});
    if (!answers) return std::unexpected(answers.error());
    return std::visit(
        []<class T>(const T& answer) -> ClientResult<machine::Answer> {
          if constexpr (std::is_same_v<T, machine::Missing>)
            return client::failure({ErrorCode::NotFound, "no such sequence"});
          else
            return answer;
        },
        answers->front());
  }

  /// Sends the sets that were held back, and then these steps. Returns one response for each of the latter.
  ClientResult<std::vector<machine::StepAnswer>> send(const std::vector<machine::Step>& steps) const {
    v1::ExecuteRequest request;
    for (const auto* part : {&buffer_.steps(), &steps})
      for (const machine::Step& step : *part)
        if (!encode_step(step, *request.add_steps()))
          return fail(client::invalid("names must be UTF-8").error());
    const auto reply = token_.execute(std::move(request));
    if (!reply) return fail(reply.error());
    std::vector<machine::StepAnswer> answers;
    for (int i = static_cast<int>(buffer_.steps().size()); i < reply->results_size(); ++i) {
      auto answer = decode_step(reply->results(i));
      if (answer)
        machine::add_step_answer(*std::move(answer), answers);
      else if (answer.error().code == ErrorCode::NotFound)
        answers.emplace_back(machine::Missing{});
      else
        return fail(answer.error());
    }
    if (answers.size() != steps.size())
      return fail({ErrorCode::Unsupported, "the node's response is incomplete"});
    buffer_.sent(steps, answers);
    return answers;
  }

  /// The commit would lack the failed step and its reads, even if the body ignores the error.
  client::Failure fail(const ClientError& error) const {
    if (!step_error_) step_error_ = error;
    has_conflict_ = has_conflict_ || error.code == ErrorCode::Conflict;
    return client::Failure(error);
  }

  client::Transport& transport_;
  client::RetryPolicy policy_;
  client::RetryPolicy commit_policy_;
  bool has_own_key_;
  /// All runs share its idempotency key, so at most one of them commits.
  v1::CommitRequest commit_;
  bool has_pins_ = false;
  mutable client::WriteBuffer buffer_;
  mutable client::TransactionToken token_;
  mutable bool has_conflict_ = false;
  mutable std::optional<ClientError> step_error_;
};

}  // namespace

ClientResult<std::uint64_t> Client::transact(const TransactionBody& body, const CallOptions& options) const {
  return InteractiveTransaction(*transport_, options).complete(body);
}

}  // namespace pawl
