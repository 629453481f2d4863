#include "real/clients/cpp/internal/transport.h"

#include <optional>
#include <utility>

#include "core/client/request_key.h"
#include "core/client/verdict.h"
#include "core/machine/sequences/replay.h"
#include "core/wire/api.h"
#include "core/wire/transactions.pb.h"
#include "real/base/clock.h"
#include "real/clients/cpp/internal/entropy.h"
#include "real/clients/cpp/internal/exchange_messages.h"

namespace pawl::client {
namespace {

/// The core's error says by its code whether the call may have happened. The library has a field for that,
/// and keeps the code of a refusal.
Failure call_error(ClientError error, const std::optional<Error>& last, const RetryPolicy& policy) {
  if (last && !is_transient(last->code)) {
    error.code = last->code;
  } else if (is_transient(error.code) && policy.stop.stop_requested()) {
    const Certainty certainty = error.certainty;
    error = cancelled().error();
    error.certainty = certainty;
    if (certainty == Certainty::MayHaveHappened) error.message += "; an attempt may have taken effect";
  }
  error.idempotency_key = policy.idempotency_key;
  return Failure(std::move(error));
}

}  // namespace

std::string make_key(Duration clock_offset) {
  return make_request_key({real::read_wall().ns + clock_offset.ns}, SystemEntropy::of_this_thread());
}

ClientResult<void> check_encoding(const Message& request) {
  constexpr std::size_t kMessageBytesMax = 4U << 20U;
  if (request.ByteSizeLong() > kMessageBytesMax) return invalid("the request is larger than 4 MiB");
  if (!std::unique_ptr<Message>(request.New())->ParseFromString(request.SerializeAsString()))
    return invalid("names, idempotency keys and scripts must be UTF-8");
  return {};
}

void wait_for_event(Session& session, Instant until, const RetryPolicy& policy, Instant began) {
  const Duration slice = policy.on_wait ? milliseconds(100) : kClockCheckInterval;
  {
    const EventQueue::Interrupt interrupt(session.queue(), policy.stop);
    session.turn(real::read_monotonic() + std::min(until - now(), slice));
  }
  if (policy.on_wait) policy.on_wait(now() - began);
}

ClientResult<machine::Answer> run_call(Session& session, Call call, MethodCall* carrier,
                                       const RetryPolicy& policy) {
  const Instant began = now();
  if (policy.stop.stop_requested() || began >= policy.deadline)
    return call_error(expired().error(), std::nullopt, policy);
  const auto* request = std::get_if<machine::Request>(&call.content);
  const bool is_harmless = request == nullptr || (!request->key && is_repeatable(call.content));
  call.deadline = policy.deadline - began;
  call.attempt_timeout = policy.attempt_timeout;
  call.refusals_are_recorded = policy.refusals_are_recorded;
  std::optional<machine::Outcome> outcome;
  const auto done = [&](Done ended) { outcome = std::move(ended.outcome); };
  const CallId id = carrier != nullptr ? session.begin(std::move(call), done, *carrier)
                                       : session.begin(std::move(call), done);
  while (!outcome) {
    wait_for_event(session, kNever, policy, began);
    if (policy.stop.stop_requested() || now() >= policy.deadline) session.cancel(id);
  }
  if (*outcome) return **std::move(outcome);
  ClientError error = failure(outcome->error()).error();
  if (is_harmless) error.certainty = Certainty::DidNotHappen;
  return call_error(std::move(error), session.last_error(), policy);
}

Transport::Transport(std::shared_ptr<Endpoints> endpoints, Duration timeout, Duration attempt_timeout)
    : endpoints_(std::move(endpoints)), timeout_(timeout), attempt_timeout_(attempt_timeout) {}

Transport::Transport(Session& session, Duration timeout)
    : endpoints_(session.endpoints()),
      session_(&session),
      timeout_(timeout),
      attempt_timeout_(session.attempt_timeout()) {}

RetryPolicy Transport::policy(const CallOptions& options) const {
  return {.deadline = now() + (options.timeout ? duration_of(*options.timeout) : timeout_),
          .attempt_timeout = attempt_timeout_,
          .stop = options.stop,
          .guard = options.guard};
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
  auto& sent = std::get<machine::Request>(content);
  auto answer =
      with_key(*sent.key, is_own, policy, [&](const std::string&) { return exchange(content, policy); });
  machine::for_each_allocation(
      sent.operation, answer, [&](const std::string& name, const machine::Reserved& it) {
        if (it.incarnation_ended)
          endpoints_->reporter().log(ClientLogLevel::Warning,
                                     "replayed numbers of a deleted or altered sequence name=" + name);
      });
  return answer;
}

ClientResult<machine::Answer> Transport::exchange(const Content& content, RetryPolicy policy) {
  constexpr Duration kLongPollMax = seconds(1);
  const auto valid = std::visit([](const auto& it) { return machine::validate(it); }, content);
  if (!valid) return failure(valid.error());
  if (const auto* write = std::get_if<machine::Request>(&content))
    policy.idempotency_key = write->key.value_or("");
  else if (machine::may_wait(std::get<machine::Query>(content)))
    policy.attempt_timeout = policy.attempt_timeout + kLongPollMax;
  if (session_ != nullptr) return run_call(*session_, {.content = content}, nullptr, policy);

  ExchangeMessages messages(content);
  return run({.content = content}, messages.method(), policy);
}

ClientResult<void> Transport::unary(const char* method, const Message& request, Message& reply,
                                    const RetryPolicy& policy) {
  Call call{.content = machine::Query{}, .is_opaque = true};
  if (policy.is_unkeyed_write)
    call.content = machine::Request{};
  else if (!policy.idempotency_key.empty())
    call.content = machine::Request{policy.idempotency_key, {}};
  const auto answer = run(std::move(call), {method, request, reply}, policy);
  if (!answer) return Failure(answer.error());
  return {};
}

ClientResult<machine::Answer> Transport::run(Call call, Method method, const RetryPolicy& policy) {
  if (auto valid = check_encoding(method.request); !valid) return Failure(std::move(valid).error());
  Session session(endpoints_, Routing::Sticky, policy.attempt_timeout);
  MethodCall carrier(*endpoints_, session.queue(), std::move(method));
  auto answer = run_call(session, std::move(call), &carrier, policy);
  if (!answer) loss_witnesses_.note(answer.error(), policy.guard, policy.stop);
  return answer;
}

void Transport::clean_up(Cleanup cleanup, Duration useful_for) {
  const Instant useful_until = now() + useful_for;
  const RetryPolicy brief{now() + seconds(2), std::min(attempt_timeout_, milliseconds(700))};
  if (cleanup(*this, brief)) return;
  // The task cannot use this transport, which it must not keep alive.
  background_.add([transport = std::make_shared<Transport>(endpoints_, seconds(10), attempt_timeout_),
                   cleanup = std::move(cleanup), useful_until](const std::stop_token& stop) {
    return now() >= useful_until || cleanup(*transport, transport->policy({.stop = stop}));
  });
}

}  // namespace pawl::client
