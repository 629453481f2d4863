#pragma once
// The retry loop that every call goes through. Thread-safe; attempts run on the caller's thread.

#include <atomic>
#include <functional>
#include <memory>
#include <string>

#include "core/client/client.h"
#include "real/clients/cpp/client.h"
#include "real/clients/cpp/internal/errors.h"
#include "real/clients/cpp/internal/rpc.h"
#include "real/clients/cpp/internal/waiting.h"

namespace pawl::client {

struct RetryPolicy {
  Instant deadline;
  Duration attempt_timeout;
  std::stop_token stop;
  /// Empty for a call that is harmless to repeat.
  std::string idempotency_key{};
  /// The state machine's refusals are stored under the key, so they also settle earlier attempts.
  bool refusals_are_recorded = true;
};

/// Whether another attempt can succeed.
bool is_transient(ErrorCode code);

/// A new UUIDv7, dated by this machine's clock plus the offset.
std::string make_key(Duration clock_offset);

/// Gives a protobuf request the caller's guard.
void set_guard(const CallOptions& options, auto& request) {
  if (!options.guard) return;
  auto& guard = *request.mutable_options()->mutable_guard();
  guard.set_lock(options.guard->lock);
  guard.set_token(options.guard->token);
}

class Transport {
 public:
  using Attempt = std::function<ClientResult<void>(const Connection&, Instant until)>;

  Transport(std::unique_ptr<Endpoints> endpoints, const ClientOptions& options);

  Endpoints& endpoints() { return *endpoints_; }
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
  /// `check` can find the attempt's error inside the response.
  ClientResult<void> unary(const char* method, const Message& request, Message& reply,
                           const RetryPolicy& policy, const std::function<ClientResult<void>()>& check = {});
  /// Validates `request`, which each attempt sends.
  ClientResult<void> retry(const Message& request, const RetryPolicy& policy, const Attempt& attempt);

 private:
  /// If the error is about a key's date, adopts the cluster's clock. Returns whether a new key is safe.
  bool may_redate(const ClientError& error, RetryPolicy policy);

  std::unique_ptr<Endpoints> endpoints_;
  Duration timeout_;
  Duration attempt_timeout_;
  std::atomic<Duration> clock_offset_{};
};

}  // namespace pawl::client
