#pragma once
// The places in lock queues that users took through this node. No call need wait on such a place, so the node
// itself gives it up when its user loses the right to the lock. Thread-safe.

#include <cstdint>
#include <functional>
#include <map>
#include <mutex>
#include <string>
#include <utility>

#include "real/api/gateway.h"

namespace pawl::real::api {

class QueuedLocks {
 public:
  explicit QueuedLocks(Gateway& gateway) : gateway_(gateway) {}

  /// Returns `done`, wrapped if the request can take, extend or end a place.
  std::function<void(Answered)> observe(const auth::LoginPtr& login, const node::Ask& ask,
                                        std::function<void(Answered)> done);
  /// After a change of the policy.
  void recheck();

 private:
  struct Claim {
    std::string lock;
    std::uint64_t token = 0;
    bool in_memory = false;
    auto operator<=>(const Claim&) const = default;
  };
  struct Place {
    auth::LoginPtr login;
    Instant ends;
  };

  void remember(const Claim& claim, const Place& place);
  void forget(const Claim& claim);
  void release_if_revoked(const Claim& claim, const Place& place);

  Gateway& gateway_;
  std::mutex mutex_;
  std::map<Claim, Place> places_;
  Instant next_sweep_;
};

}  // namespace pawl::real::api
