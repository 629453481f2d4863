#pragma once
// Locks: what clients ask for and what they are told. A lock is held for as long as a lease goes on, by one,
// or by as many as all of them allow, and passes to whoever has waited longest. Each holding has a token,
// larger than that of every holding before it: who checks tokens refuses a holder that slept through the end
// of its lease (Kleppmann, "How to do distributed locking", 2016). Leases are counted in cluster time
// (core/base/time.h): they may last longer than was told, never shorter.

#include <cstdint>
#include <optional>
#include <string>
#include <type_traits>
#include <vector>

#include "core/base/time.h"

namespace pawl::machine {

/// How long a lock stays held that was told to be for `lease`: a sixteenth longer, because the clock of its
/// holder may run slower than that of the leader. Clocks that run apart by more are out of order.
constexpr Duration with_drift(Duration lease) { return lease + nanoseconds(lease.ns / 16); }
/// On how much of that its holder may count.
constexpr Duration without_drift(Duration held) { return held - nanoseconds(held.ns / 17); }

/// What a change may depend on: that the lock is held under that token when the change is applied. Else it is
/// refused as Fenced. So a holder that slept through the end of its lease harms nothing that the cluster
/// keeps. A lock that is taken so also ends with the other one: who renews one lock, its session, keeps all
/// that it has taken under it without leases of their own.
struct Guard {
  std::string lock;
  std::uint64_t token = 0;
  bool operator==(const Guard&) const = default;
};

/// When a lock ends that has no lease of its own: with its session.
inline constexpr ClusterTime kNoEnd{INT64_MAX / 2};

/// What somebody has of a lock: it holds it, or stands in line for it. The claims on a lock are in the order
/// of their tokens. Each says how many may hold the lock together with it, and as many from the first one on
/// hold it as all of these allow: so 1 is a lock of one's own, n a semaphore, and who wants it alone waits
/// for those who share it, and they for him. A lock that nobody claims is not there.
struct Lock {
  std::string name;
  /// What the claimant calls itself, for others to read; may be empty.
  std::string owner;
  std::uint64_t token = 0;
  /// From the moment on that it holds the lock, or from the newest renewal; 0: for as long as its session.
  Duration lease{};
  /// When the holding is over; of who waits: when it leaves the line.
  ClusterTime ends{};
  /// Itself included.
  std::uint64_t holders_max = 1;
  /// The holding that it ends with, at the latest.
  std::optional<Guard> session{};
  bool operator==(const Lock&) const = default;
};

/// Takes the lock if nobody holds it, or those who do allow one more. Else it stands in line for `wait`, or
/// longer if it renews its place; if that is 0: LockHeld, whoever asks. A request that was given up can still
/// be on its way, and must not touch what its sender holds by now; to ask again for an answer that was lost
/// is what idempotency keys are for.
struct LockAcquire {
  std::string name;
  std::string owner;
  /// 0: for as long as the lock under which it is taken; not without one.
  Duration lease{};
  Duration wait{};
  /// How many may hold it together, itself included.
  std::uint64_t holders_max = 1;
  /// In every operation: selects the separate, ephemeral locks in the leader's memory.
  bool in_memory = false;
  bool operator==(const LockAcquire&) const = default;
};

/// The holding with this token goes on for `lease` from now, and a place in line for as long; never shorter
/// than it would have. If it is over: Fenced.
struct LockRenew {
  std::string name;
  std::uint64_t token = 0;
  Duration lease{};
  /// What the claimant calls itself from now on; none: as before.
  std::optional<std::string> owner{};
  /// The log lets a holding go on for twice as long as its holder is told, says the leader who will end it in
  /// time. No client says so.
  bool is_generous = false;
  bool in_memory = false;
  bool operator==(const LockRenew&) const = default;
};

/// Ends the holding with this token, or leaves the line. If it is over: Fenced.
struct LockRelease {
  std::string name;
  std::uint64_t token = 0;
  /// Nobody has renewed it in time, says the leader who kept count. No client says so.
  bool is_over = false;
  /// Only if it still stands in line: a holding goes on.
  bool only_in_line = false;
  bool in_memory = false;
  bool operator==(const LockRelease&) const = default;
};

template <class T>
inline constexpr bool kChangesLocks =
    std::is_same_v<T, LockAcquire> || std::is_same_v<T, LockRenew> || std::is_same_v<T, LockRelease>;

/// What somebody was told of who holds a lock.
struct HolderSeen {
  /// 0: nobody did.
  std::uint64_t token = 0;
  std::string owner{};
  bool operator==(const HolderSeen&) const = default;
};

/// Who holds the lock, the one who has held it for longest; NotFound if nobody does.
struct LockGet {
  std::string name;
  /// Known already: as long as nothing else can be told, a node keeps the question for a while
  /// (core/node/group/awaiting.h).
  std::optional<HolderSeen> seen{};
  bool in_memory = false;
  bool operator==(const LockGet&) const = default;
};

/// Whether the claim with this token holds the lock by now (Locked) or stands in line (InLine); Fenced if
/// there is none. A node keeps who stands in line waiting for a while (core/node/group/awaiting.h).
struct LockAwait {
  std::string name;
  std::uint64_t token = 0;
  bool in_memory = false;
  bool operator==(const LockAwait&) const = default;
};

/// Who holds locks whose names begin with `prefix`, and who waits for them, by names and then in line; only
/// those behind the claim `after`, of which there need be none; at most `limit` of them.
struct LockList {
  std::string prefix{};
  std::string after{};
  std::uint64_t after_token = 0;
  std::uint64_t limit = 100;
  bool in_memory = false;
  bool operator==(const LockList&) const = default;
};

/// A claim as it is listed.
struct ListedClaim {
  Lock lock;
  /// False: it stands in line.
  bool holds = false;
  bool operator==(const ListedClaim&) const = default;
};

struct LocksListed {
  std::vector<ListedClaim> claims;
  /// More follow: ask again with `after` set to the last one here.
  bool more = false;
  bool operator==(const LocksListed&) const = default;
};

/// To who holds the lock, and who asks about it.
struct Locked {
  Lock lock;
  /// To who asks about it: how long it goes on unless it is renewed or given back, as its leader knows; 0:
  /// for as long as its session, or nobody said.
  Duration left{};
  bool operator==(const Locked&) const = default;
};

/// To who stands in line.
struct InLine {
  std::uint64_t token = 0;
  bool operator==(const InLine&) const = default;
};

struct Released {
  std::uint64_t token = 0;
  bool operator==(const Released&) const = default;
};

}  // namespace pawl::machine
