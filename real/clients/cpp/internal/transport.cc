#include "real/clients/cpp/internal/transport.h"

#include <random>

#include "core/client/request_key.h"
#include "core/client/verdict.h"
#include "core/wire/api.h"
#include "core/wire/transactions.pb.h"
#include "real/base/clock.h"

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

/// Has no seed, which a forked process or a cloned machine would share.
class SystemEntropy final : public Choices {
 public:
  std::uint64_t choose(const char* /*label*/, std::uint64_t count) override {
    return std::uniform_int_distribution<std::uint64_t>(0, count - 1)(device_);
  }

 private:
  std::random_device device_;
};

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

std::string make_key(Duration clock_offset) {
  thread_local SystemEntropy entropy;
  return make_request_key({real::read_wall().ns + clock_offset.ns}, entropy);
}

Transport::Transport(std::unique_ptr<Endpoints> endpoints, const ClientOptions& options)
    : endpoints_(std::move(endpoints)),
      timeout_(duration_of(options.timeout)),
      attempt_timeout_(duration_of(options.attempt_timeout)) {}

RetryPolicy Transport::policy(const CallOptions& options) const {
  return {now() + (options.timeout ? duration_of(*options.timeout) : timeout_), attempt_timeout_,
          options.stop};
}

bool Transport::may_redate(const ClientError& error, RetryPolicy policy) {
  // A UUIDv7 gets these errors only for its date.
  if (error.code != ErrorCode::KeyFromFuture && error.code != ErrorCode::KeyExpired &&
      error.code != ErrorCode::KeysFull)
    return false;
  v1::RunScriptRequest request;
  v1::RunScriptReply reply;
  request.set_source("local now = redis.call('time') return now[1] * 1000 + math.floor(now[2] / 1000)");
  policy.idempotency_key.clear();
  if (!unary("/pawl.v1.Scripts/Run", request, reply, policy) || !reply.value().has_integer()) return false;
  const std::int64_t offset_ms = reply.value().integer() - real::read_wall().ns / milliseconds(1).ns;
  clock_offset_ = duration_of(std::chrono::milliseconds(offset_ms));
  endpoints_->reporter().log(
      ClientLogLevel::Warning,
      "using the cluster's clock for idempotency keys offset_ms=" + std::to_string(offset_ms));
  return error.certainty == Certainty::DidNotHappen;
}

ClientResult<machine::Answer> Transport::write(machine::Request request, const RetryPolicy& policy) {
  const bool is_own = !request.key;
  if (is_own) request.key = new_key();
  Content content = std::move(request);
  return with_key(*std::get<machine::Request>(content).key, is_own, policy,
                  [&](const std::string&) { return exchange(content, policy); });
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
    auto status = rpc.read(until, policy.deadline, policy.stop);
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
  Backoff refusals;
  bool has_attempted = false;
  while (auto connection = endpoints_->current(policy.deadline, policy.stop)) {
    const Instant until = std::min(now() + attempt_timeout, policy.deadline);
    auto status = attempt(*connection, until);
    if (status) return status;
    has_attempted = true;
    last = std::move(status).error();
    any_unknown = any_unknown || last.certainty == Certainty::MayHaveHappened;
    if (last.code == ErrorCode::Unauthenticated && endpoints_->reload(*connection)) continue;
    if (!is_transient(last.code) || policy.stop.stop_requested()) break;
    if (now() >= until && ++timeouts % nodes == 0) attempt_timeout = attempt_timeout * 2;
    // After a failed connection, current() pauses instead.
    if (endpoints_->leave(*connection))
      sleep_until(std::min(now() + refusals.next(now()), policy.deadline), policy.stop);
  }
  if (const std::string cause = has_attempted ? "" : endpoints_->last_failure(); !cause.empty())
    last = failure({ErrorCode::NotLeader, "cannot connect to " + cause}).error();
  return call_error(std::move(last), any_unknown, policy);
}

}  // namespace pawl::client
