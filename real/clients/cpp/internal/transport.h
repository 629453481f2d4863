#pragma once
// The retry loop that every call goes through. Thread-safe; attempts run on the caller's thread.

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

/// The caller's idempotency key, or a new one.
std::string key_for(const CallOptions& options);

/// Gives a protobuf request its idempotency key and guard.
void prepare_write(const CallOptions& options, auto& request, RetryPolicy& policy) {
  policy.idempotency_key = key_for(options);
  request.set_idempotency_key(policy.idempotency_key);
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

  /// Runs an operation of the state machine.
  ClientResult<machine::Answer> exchange(const Content& content, RetryPolicy policy);
  /// `check` can find the attempt's error inside the response.
  ClientResult<void> unary(const char* method, const Message& request, Message& reply,
                           const RetryPolicy& policy, const std::function<ClientResult<void>()>& check = {});
  /// Validates `request`, which each attempt sends.
  ClientResult<void> retry(const Message& request, const RetryPolicy& policy, const Attempt& attempt);

 private:
  std::unique_ptr<Endpoints> endpoints_;
  Duration timeout_;
  Duration attempt_timeout_;
};

}  // namespace pawl::client
