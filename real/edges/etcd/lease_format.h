#pragma once
// How a lease is stored. It is a lock, which its keys have as their session. The lock's owner text holds the
// granted TTL and the granting user.
//
// A lock lasts at most a day. A longer lease also has a timer, a key of kMetaSpace with the lease's TTL, and
// every node renews the lock for as long as the timer has left. Renewals never shorten a lock, so they need
// no coordination.

#include <fmt/format.h>

#include <algorithm>
#include <charconv>
#include <cstdint>
#include <string>

#include "real/edges/etcd/keys.h"

namespace pawl::real::etcd {

inline constexpr std::int64_t kTtlSecondsMin = 2;
inline constexpr std::int64_t kTtlSecondsMax = 9'000'000'000;
/// The longest time to live of a key: 100 years.
inline constexpr std::int64_t kTimerSecondsMax = 3'155'760'000;
inline constexpr const char* kTimerPrefix = "timers/";

struct Lease {
  std::int64_t id = 0;
  std::uint64_t token = 0;
  std::int64_t ttl_seconds = 0;
  /// Empty if access control was off.
  std::string user{};
  /// Of the lock.
  Duration left{};

  /// The ID is 0 if the lock is no lease.
  static Lease of(const machine::Lock& lock) {
    const std::string& owner = lock.owner;
    Lease lease{.id = lease_id(lock.name), .token = lock.token, .user = owner.substr(owner.find(' ') + 1)};
    std::from_chars(owner.data(), owner.data() + owner.size(), lease.ttl_seconds);
    lease.ttl_seconds = std::clamp(lease.ttl_seconds, kTtlSecondsMin, kTtlSecondsMax);
    return lease;
  }

  std::string owner() const { return fmt::format("{} {}", ttl_seconds, user); }
  Duration lock_lease() const { return std::min(seconds(ttl_seconds), kLeaseMax); }
  bool has_timer() const { return seconds(ttl_seconds) > kLeaseMax; }
  /// The token is unique even if a lease ID is used again.
  std::string timer_key() const { return fmt::format("{}{}", kTimerPrefix, token); }
  store::SetKeyRequest timer(std::int64_t extra_seconds = 0) const {
    return {
        .space = kMetaSpace,
        .key = timer_key(),
        .value = Bytes(lease_lock(id)),
        .ttl_ms = static_cast<std::uint64_t>(std::min(ttl_seconds + extra_seconds, kTimerSecondsMax)) * 1000};
  }
};

}  // namespace pawl::real::etcd
