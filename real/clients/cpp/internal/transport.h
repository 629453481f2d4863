#pragma once
// Blocking calls, each of which runs a Session on the caller's thread. Its instants are readings of the lease
// clock.

#include <atomic>
#include <functional>
#include <memory>
#include <string>

#include "real/clients/cpp/internal/background_tasks.h"
#include "real/clients/cpp/internal/errors.h"
#include "real/clients/cpp/internal/loss_witnesses.h"
#include "real/clients/cpp/internal/renewer.h"
#include "real/clients/cpp/internal/session.h"
#include "real/clients/cpp/internal/waiting.h"
#include "real/clients/cpp/options.h"

namespace pawl::client {

struct RetryPolicy {
  Instant deadline;
  Duration attempt_timeout;
  std::stop_token stop{};
  /// Of a write. Empty for a call that is harmless to repeat, unless `is_unkeyed_write` is set.
  std::string idempotency_key{};
  /// The call is not repeated once it may have taken effect.
  bool is_unkeyed_write = false;
  /// See Call.
  bool refusals_are_recorded = true;
  /// Called regularly with the time that the call has taken so far. It may request a stop.
  std::function<void(Duration waited)> on_wait{};
  /// The application's, for LossWitnesses.
  std::optional<machine::Guard> guard{};
};

/// A new UUIDv7, dated by this machine's clock plus the offset.
std::string make_key(Duration clock_offset);

/// Gives a protobuf request the caller's guard.
void set_guard(const CallOptions& options, auto& request) {
  if (!options.guard) return;
  auto& guard = *request.mutable_options()->mutable_guard();
  guard.set_lock(options.guard->lock);
  guard.set_token(options.guard->token);
}

/// gRPC would drop some requests without a pawl error, which looks like a lost response.
ClientResult<void> check_encoding(const Message& request);

/// Runs a call on a session that has no other, and waits for its end. Without `carrier`, it is batched.
ClientResult<machine::Answer> run_call(Session& session, Call call, MethodCall* carrier,
                                       const RetryPolicy& policy);

/// Lets a session wait for one event, but no longer than `until` or a stop request. Calls `policy.on_wait`.
void wait_for_event(Session& session, Instant until, const RetryPolicy& policy, Instant began);

class Transport {
 public:
  /// Thread-safe: each call gets a session of its own.
  Transport(std::shared_ptr<Endpoints> endpoints, Duration timeout, Duration attempt_timeout);
  /// For one thread at a time: all calls use `session`, and what it has learned about leaders.
  Transport(Session& session, Duration timeout);

  const std::shared_ptr<Endpoints>& endpoints() const { return endpoints_; }
  LossWitnesses& loss_witnesses() { return loss_witnesses_; }
  /// It has sessions of its own, which go to the leader if that of this transport does.
  Renewer& renewer() { return renewer_; }
  /// For a call that begins now.
  RetryPolicy policy(const CallOptions& options) const;

  std::string new_key() const { return make_key(clock_offset_); }
  /// Calls `send` with `key`. If this library made the key and the cluster refuses its date, replaces it and
  /// calls `send` once more.
  auto with_key(std::string& key, bool is_own, const RetryPolicy& policy, const auto& send) {
    auto result = send(key);
    if (result || !is_own || !may_redate(result.error(), policy)) return result;
    key = new_key();
    return send(key);
  }

  /// exchange() for a write, with a new idempotency key unless it has one.
  ClientResult<machine::Answer> write(machine::Request request, const RetryPolicy& policy);
  /// Runs an operation of the state machine.
  ClientResult<machine::Answer> exchange(const Content& content, RetryPolicy policy);
  ClientResult<void> unary(const char* method, const Message& request, Message& reply,
                           const RetryPolicy& policy);

  /// Returns false if it must be tried again.
  using Cleanup = std::function<bool(Transport&, const RetryPolicy&)>;
  /// Tries for two seconds, which the caller cannot cancel. After that it continues in the background, for
  /// `useful_for` or until this transport is destroyed.
  void clean_up(Cleanup cleanup, Duration useful_for);

 private:
  ClientResult<machine::Answer> run(Call call, Method method, const RetryPolicy& policy);
  /// If the error is about a key's date, adopts the cluster's clock. Returns whether a new key is safe.
  bool may_redate(const ClientError& error, RetryPolicy policy);

  std::shared_ptr<Endpoints> endpoints_;
  Session* session_ = nullptr;
  Duration timeout_;
  Duration attempt_timeout_;
  std::atomic<Duration> clock_offset_{};
  LossWitnesses loss_witnesses_;
  Renewer renewer_{endpoints_, session_ != nullptr ? Routing::Leader : Routing::Sticky, attempt_timeout_};
  BackgroundTasks background_;
};

}  // namespace pawl::client
