#include "real/clients/cpp/internal/transport.h"

#include "core/client/verdict.h"
#include "core/wire/api.h"
#include "real/base/random_choices.h"

namespace pawl::client {
namespace {

Verdict verdict_of(ErrorCode code) { return judge(machine::Request{}, code); }

/// gRPC would drop these requests without a pawl error, which looks like a lost response.
ClientResult<void> check_encoding(const Message& request) {
  constexpr std::size_t kMessageBytesMax = 4U << 20U;
  if (request.ByteSizeLong() > kMessageBytesMax) return invalid("the request is larger than 4 MiB");
  if (!std::unique_ptr<Message>(request.New())->ParseFromString(request.SerializeAsString()))
    return invalid("names, idempotency keys and scripts must be UTF-8");
  return {};
}

/// The pause after every node has failed `round` times. It stays short during an election.
Duration backoff(std::size_t round, ErrorCode code) {
  thread_local real::RandomChoices jitter;
  const Duration limit = milliseconds(code == ErrorCode::Overloaded ? 500 : 40);
  const std::int64_t half = std::min(milliseconds(5 << std::min<std::size_t>(round, 7)), limit).ns / 2;
  return {half +
          static_cast<std::int64_t>(jitter.choose("client-backoff", static_cast<std::uint64_t>(half)))};
}

/// The error of a whole call, from that of its last attempt.
Failure call_error(ClientError error, bool any_unknown, const RetryPolicy& policy) {
  if (is_transient(error.code) && policy.stop.stop_requested()) error = cancelled().error();
  error.idempotency_key = policy.idempotency_key;
  const bool is_settled = error.code == ErrorCode::AlreadyDone ||
                          (policy.refusals_are_recorded && verdict_of(error.code) == Verdict::Final);
  if (policy.idempotency_key.empty()) {
    error.certainty = Certainty::DidNotHappen;
  } else if (any_unknown && !is_settled) {
    if (is_transient(error.code)) error.code = ErrorCode::TimedOut;
    error.certainty = Certainty::MayHaveHappened;
    error.message += "; an attempt may have taken effect";
  }
  return Failure(std::move(error));
}

}  // namespace

bool is_transient(ErrorCode code) {
  const Verdict verdict = verdict_of(code);
  return verdict != Verdict::Final && verdict != Verdict::Refused;
}

std::string key_for(const CallOptions& options) {
  return options.idempotency_key ? *options.idempotency_key : make_idempotency_key();
}

Transport::Transport(std::unique_ptr<Endpoints> endpoints, const ClientOptions& options)
    : endpoints_(std::move(endpoints)),
      timeout_(duration_of(options.timeout)),
      attempt_timeout_(duration_of(options.attempt_timeout)) {}

RetryPolicy Transport::policy(const CallOptions& options) const {
  return {now() + (options.timeout ? duration_of(*options.timeout) : timeout_), attempt_timeout_,
          options.stop};
}

ClientResult<machine::Answer> Transport::exchange(const Content& content, RetryPolicy policy) {
  constexpr Duration kLongPollMax = seconds(1);
  const auto valid = std::visit([](const auto& it) { return machine::validate(it); }, content);
  if (!valid) return failure(valid.error());
  if (const auto* write = std::get_if<machine::Request>(&content))
    policy.idempotency_key = write->key.value_or("");
  else if (machine::may_wait(std::get<machine::Query>(content)))
    policy.attempt_timeout = policy.attempt_timeout + kLongPollMax;

  v1::ExchangeRequest request;
  *request.add_calls() = wire::write_call(content, node::WhenNotLeader::Forward);
  v1::ExchangeReply reply;
  machine::Answer answer;
  const auto decode = [&]() -> ClientResult<void> {
    auto read =
        wire::read_answer(reply.answers().empty() ? v1::Answer::default_instance() : reply.answers(0));
    if (!read) return failure({ErrorCode::TimedOut, "the node's response cannot be decoded"});
    if (!read->outcome) return failure(read->outcome.error());
    answer = *std::move(read->outcome);
    return {};
  };
  const auto status = unary("/pawl.v1.Sequencer/Exchange", request, reply, policy, decode);
  if (!status) return Failure(status.error());
  return answer;
}

ClientResult<void> Transport::unary(const char* method, const Message& request, Message& reply,
                                    const RetryPolicy& policy,
                                    const std::function<ClientResult<void>()>& check) {
  return retry(request, policy, [&](const Connection& connection, Instant until) {
    Rpc rpc(*endpoints_, connection, method, request, reply);
    auto status = rpc.read(until, policy.stop);
    if (!status) return status;
    rpc.finish();
    return check ? check() : status;
  });
}

ClientResult<void> Transport::retry(const Message& request, const RetryPolicy& policy,
                                    const Attempt& attempt) {
  if (auto valid = check_encoding(request); !valid) return valid;
  ClientError last = expired().error();
  bool any_unknown = false;
  Duration attempt_timeout = policy.attempt_timeout;
  std::size_t timeouts = 0;
  const std::size_t nodes = endpoints_->size();
  Connection connection = endpoints_->current();
  for (std::size_t count = 1; !policy.stop.stop_requested() && now() < policy.deadline; ++count) {
    const Instant until = std::min(now() + attempt_timeout, policy.deadline);
    auto status = attempt(connection, until);
    if (status) return status;
    last = std::move(status).error();
    any_unknown = any_unknown || last.certainty == Certainty::MayHaveHappened;
    if (!is_transient(last.code) || policy.stop.stop_requested()) break;
    if (now() >= until && ++timeouts % nodes == 0) attempt_timeout = attempt_timeout * 2;
    if (count % nodes == 0)
      sleep_until(std::min(now() + backoff(count / nodes, last.code), policy.deadline), policy.stop);
    connection = endpoints_->after(connection);
  }
  return call_error(std::move(last), any_unknown, policy);
}

}  // namespace pawl::client
