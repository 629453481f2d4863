#pragma once
// Checks how core/client retries one call: it follows a leader hint, asks each node at most once between two
// pauses, pauses when a node is overloaded, and doubles its pauses. Functions that return a text return what
// is wrong, or nothing.

#include <cstdint>
#include <optional>
#include <string>

#include "core/client/client.h"

namespace pawl::sim {

class RetryAudit {
 public:
  RetryAudit() = default;
  /// For a call that ends at `deadline` at the latest.
  RetryAudit(const client::Options& options, Instant deadline)
      : endpoints_(options.endpoints.size()),
        next_pause_(options.backoff_min),
        pause_max_(options.backoff_max),
        deadline_(deadline) {}

  std::string sent(Instant now, const client::Send& send);
  // Before the client is told of the same.
  void received(const client::Reply& reply);
  void transport_failed(client::AttemptId attempt);
  void woken(Instant now);
  /// The client has sent what it wanted to, and the call goes on.
  std::string waits(Instant now, Instant wake_at);

 private:
  struct Attempt {
    client::AttemptId id;
    NodeId endpoint;
    Instant until;
  };

  std::uint64_t endpoints_ = 0;
  /// The longest that the next pause may be.
  Duration next_pause_;
  Duration pause_max_;
  Instant deadline_;
  std::optional<Attempt> current_;
  std::uint64_t attempts_since_pause_ = 0;
  bool is_pausing_ = false;
  // Of the response to the latest attempt.
  bool is_overloaded_ = false;
  std::optional<NodeId> hint_;
};

}  // namespace pawl::sim
