#include "real/edges/etcd/context.h"

#include <algorithm>

#include "core/client/request_key.h"

namespace pawl::real::etcd {
namespace {

constexpr Duration kRetryDelayMin = milliseconds(2);
constexpr Duration kRetryDelayMax = milliseconds(100);
constexpr Duration kOverloadTimeout = seconds(1);

/// The request was not executed, which says nothing about an earlier attempt.
bool is_refusal(ErrorCode code) {
  return code == ErrorCode::NotLeader || code == ErrorCode::Overloaded || code == ErrorCode::ShuttingDown ||
         code == ErrorCode::QuotaExceeded;
}

bool is_key_refusal(ErrorCode code) {
  return code == ErrorCode::KeyExpired || code == ErrorCode::KeyFromFuture || code == ErrorCode::KeysFull;
}

/// How far the clock is behind the timestamp of a write; 0 if nothing was written.
Duration lag_behind(const machine::Answer& answer, WallTime clock) {
  std::uint64_t timestamp = 0;
  const auto add = [&](const auto& it) {
    if (const auto* write = store::reply_as<store::WriteReply>(it))
      timestamp = std::max(timestamp, write->timestamp);
  };
  add(answer);
  if (const auto* done = std::get_if<machine::Transacted>(&answer)) std::ranges::for_each(done->answers, add);
  const std::int64_t latest = static_cast<std::int64_t>(std::min<std::uint64_t>(timestamp, INT64_MAX / 1000));
  return std::max(WallTime{microseconds(latest).ns} - clock, Duration{});
}

machine::Outcome unknown_outcome() { return std::unexpected(Error{ErrorCode::TimedOut, ""}); }

}  // namespace

Task<machine::Outcome> Context::query(machine::Query query) {
  if (reads_replica) return read_replica(std::move(query));
  return submit(std::move(query));
}

Task<machine::Outcome> Context::read_replica(machine::Query query) {
  Completion<Answered> completion(backend.loop);
  backend.gateway.submit_unchecked({std::move(query), node::WhenNotLeader::ReadStale}, completion.callback());
  Answered answered = co_await completion.get();
  co_return std::move(answered.outcome);
}

Task<machine::Outcome> Context::write(machine::Operation operation) {
  return submit(machine::Request{
      client::make_port_key(backend.loop.wall() + backend.clock_lag, backend.choices), std::move(operation)});
}

Task<machine::Outcome> Context::write_repeatable(machine::Operation operation) {
  return submit(machine::Request{std::nullopt, std::move(operation)});
}

Task<machine::Outcome> Context::submit(node::Ask ask) {
  const Instant start = backend.loop.monotonic();
  bool is_in_doubt = false;
  bool is_safe_to_repeat = true;
  bool had_expired_key = false;
  const CallerPtr caller =
      call == nullptr
          ? nullptr
          : std::make_shared<const Caller>(
                Caller{call->metadata().client_address, user ? user->name : "", node::kNoPipeline, method});
  while (!is_canceled()) {
    Completion<Answered> completion(backend.loop);
    backend.gateway.submit_unchecked({ask, node::WhenNotLeader::Forward}, completion.callback(),
                                     start + timeout, caller);
    Answered answered = co_await completion.get();
    group_count = std::max(group_count, answered.groups);
    if (answered.outcome && had_expired_key)
      backend.clock_lag = lag_behind(*answered.outcome, backend.loop.wall());
    if (answered.outcome) co_return std::move(answered.outcome);

    const ErrorCode code = answered.outcome.error().code;
    if (auto* request = std::get_if<machine::Request>(&ask); request != nullptr && is_key_refusal(code)) {
      // A wrong clock on this node must not stop its writes.
      if (is_in_doubt || !std::exchange(is_safe_to_repeat, false)) break;
      request->key.reset();
      had_expired_key = code == ErrorCode::KeyExpired;
      if (code == ErrorCode::KeyFromFuture) backend.clock_lag = {};
      continue;
    }
    if (certainty(code) == Certainty::MayHaveHappened) {
      is_in_doubt = true;
      if (!is_safe_to_repeat) break;
    } else if (!is_refusal(code)) {
      co_return std::move(answered.outcome);
    }

    const Duration elapsed = backend.loop.monotonic() - start;
    const Duration delay = std::clamp(nanoseconds(elapsed.ns / 16), kRetryDelayMin, kRetryDelayMax);
    const Duration limit = code == ErrorCode::Overloaded && !is_in_doubt ? kOverloadTimeout : timeout;
    if (elapsed + delay * 2 >= limit || code == ErrorCode::QuotaExceeded || backend.is_retired) {
      if (is_in_doubt) break;
      co_return std::move(answered.outcome);
    }
    co_await Sleep(backend.loop, delay);
  }
  co_return unknown_outcome();
}

Task<Status> Context::read_space(store::SpaceReply& space) {
  const store::GetSpaceRequest request{.space = kSpace};
  const machine::Outcome outcome = co_await run(request);
  if (!outcome) co_return status_of(outcome);
  space = reply_in<store::SpaceReply>(*outcome);
  co_return space.importing ? kImporting : kOk;
}

Task<Status> Context::read_revision(pb::ResponseHeader& header) {
  store::SpaceReply space;
  const Status status = co_await read_space(space);
  header.set_revision(as_signed(space.revision));
  co_return status;
}

bool Context::permits(auth::Right right, const store::KeyRange& range) const {
  if (!user) return true;
  store::Selection names{.space = kSpace, .start = range.start, .end = range.end};
  if (range.end == range.start + '\0') names = {.space = kSpace, .key = range.start};
  const auth::Denial denial = auth::decide(user.get(), right, names);
  if (denial)
    backend.gateway.access().audit().denial(*denial, call == nullptr ? "" : call->metadata().client_address);
  return !denial;
}

}  // namespace pawl::real::etcd
