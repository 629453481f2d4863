// Interactive transactions, over the service Transactions.

#include "core/wire/api.h"
#include "core/wire/transactions.pb.h"
#include "real/clients/cpp/internal/transport.h"

namespace pawl {
namespace {

/// Sequence operations have the same field numbers in Call and Step, and in Answer and StepResult.
bool encode_step(const node::Ask& ask, v1::Step& step) {
  const v1::Call call = wire::write_call(ask, node::WhenNotLeader::Forward);
  return step.ParseFromString(call.has_store() ? call.store() : call.SerializeAsString());
}

ClientResult<machine::Answer> decode_step(const v1::ExecuteReply& reply) {
  v1::Answer answer;
  for (const v1::StepResult& result : reply.results()) {
    if (static_cast<int>(result.result_case()) < v1::Call::kStoreFieldNumber)
      answer.ParseFromString(result.SerializeAsString());
    else
      answer.set_store(result.SerializeAsString());
  }
  auto read = wire::read_answer(answer);
  if (!read) return client::failure({ErrorCode::Unsupported, "the node's response cannot be decoded"});
  if (!read->outcome) return client::failure(read->outcome.error());
  return *std::move(read->outcome);
}

class InteractiveTransaction final : public ClientOperations {
 public:
  InteractiveTransaction(client::Transport& transport, const CallOptions& options)
      : transport_(transport), policy_(transport.policy(options)), commit_policy_(policy_) {
    client::prepare_write(options, commit_, commit_policy_);
  }

  /// Pins expire within a second, so the rollback is brief and may fail.
  ~InteractiveTransaction() {
    if (!has_pins_) return;
    v1::RollbackRequest request;
    v1::RollbackReply reply;
    request.set_transaction(token_);
    (void)transport_.unary("/pawl.v1.Transactions/Rollback", request, reply,
                           transport_.policy({.timeout = std::chrono::milliseconds(100)}));
  }

  ClientResult<std::uint64_t> complete(const Client::TransactionBody& body) {
    while (true) {
      if (const auto begun = begin(); !begun) return std::unexpected(begun.error());
      const auto status = run_body(body);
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
    v1::BeginRequest request;
    v1::BeginReply reply;
    request.set_retry(token_);
    auto status = transport_.unary("/pawl.v1.Transactions/Begin", request, reply, policy_);
    if (!status) return status;
    has_pins_ = !token_.empty();
    has_conflict_ = false;
    step_error_.reset();
    token_ = reply.transaction();
    return {};
  }

  ClientResult<std::uint64_t> commit() {
    commit_.set_transaction(token_);
    v1::CommitReply reply;
    const auto status = transport_.unary("/pawl.v1.Transactions/Commit", commit_, reply, commit_policy_);
    if (!status) return std::unexpected(status.error());
    has_pins_ = false;
    return reply.timestamp();
  }

  ClientResult<machine::Answer> execute(Command command, const CallOptions& options) const override {
    v1::ExecuteReply reply;
    if (const auto status = send_step(std::move(command), options, reply); !status) {
      // The commit would lack this step and its reads, even if the body ignores the error.
      if (!step_error_) step_error_ = status.error();
      has_conflict_ = has_conflict_ || status.error().code == ErrorCode::Conflict;
      return std::unexpected(status.error());
    }
    token_ = reply.transaction();
    return decode_step(reply);
  }

  ClientResult<void> send_step(Command command, const CallOptions& options, v1::ExecuteReply& reply) const {
    if (options.timeout || options.stop.stop_possible() || options.idempotency_key || options.guard)
      return client::invalid("pass call options to transact(), not to its steps");
    auto* write = std::get_if<machine::Operation>(&command);
    const auto ask = write != nullptr ? node::Ask(machine::Request{std::nullopt, std::move(*write)})
                                      : node::Ask(std::get<machine::Query>(command));
    v1::ExecuteRequest request;
    request.set_transaction(token_);
    if (!encode_step(ask, *request.add_steps())) return client::invalid("names must be UTF-8");
    return transport_.unary("/pawl.v1.Transactions/Execute", request, reply, policy_);
  }

  client::Transport& transport_;
  client::RetryPolicy policy_;
  client::RetryPolicy commit_policy_;
  /// All runs share its idempotency key, so at most one of them commits.
  v1::CommitRequest commit_;
  bool has_pins_ = false;
  mutable std::string token_;
  mutable bool has_conflict_ = false;
  mutable std::optional<ClientError> step_error_;
};

}  // namespace

ClientResult<std::uint64_t> Client::transact(const TransactionBody& body, const CallOptions& options) const {
  return InteractiveTransaction(*transport_, options).complete(body);
}

}  // namespace pawl
