#pragma once
// Every bound on what comes from outside, in one place. Each has a test at the limit and one above it.

#include <cstdint>

#include "core/base/time.h"

namespace pawl {

inline constexpr std::uint64_t kNameBytesMax = 1024;
inline constexpr std::uint64_t kKeyBytesMax = 1024;
/// How long a lock may be held without a renewal.
inline constexpr Duration kLeaseMin = milliseconds(100);
inline constexpr Duration kLeaseMax = seconds(24 * 3600);
/// The longest lease of an ephemeral lock. A new leader waits this long before it grants one.
inline constexpr Duration kEphemeralLeaseMax = seconds(10);
/// Who may hold one lock together.
inline constexpr std::uint64_t kLockHoldersMax = 1000;
/// Values that one reserve may ask for: whether there are so many is the sequence's to say.
inline constexpr std::int64_t kReserveCountMax = INT64_MAX;
/// Locks that were taken under one, and end with it.
inline constexpr std::uint64_t kLocksUnderOneMax = 1000;
/// Conditions and steps of one transaction, those of both branches, each counted as its name and its numbers
/// at their longest; and what either branch may be answered, counted likewise.
inline constexpr std::uint64_t kTransactionBytesMax = 2U << 20U;
/// Keys that one request may visit in one group. Writing a key counts as kVisitsPerWrite visits.
inline constexpr std::uint64_t kVisitsMax = 1'000'000;
inline constexpr std::uint64_t kVisitsPerWrite = 8;
/// No transaction holds its keys so long while its groups have a quorum.
inline constexpr Duration kOldHold = seconds(30);
/// Free-form keys of which a leader may say that they are remembered (machine::Retention).
inline constexpr std::uint64_t kRememberedMax = 1U << 30U;
/// Names that one page of a listing may hold.
inline constexpr std::uint64_t kListPageMax = 1000;
/// Bytes of one frame between peers, and of one log entry inside it.
inline constexpr std::uint64_t kFrameBytesMax = 16U << 20U;
inline constexpr std::uint64_t kEntryBytesMax = 4U << 20U;
/// Voters, leaving voters and learners of one group together.
inline constexpr std::uint64_t kGroupMembersMax = 256;
/// Nodes of one cluster, voters and learners together.
inline constexpr std::uint64_t kNodesMax = 9;
/// A "host:port".
inline constexpr std::uint64_t kAddressBytesMax = 512;
/// Where terms, indices, incarnations, revisions and the orders of keys end: readers may take them for signed
/// numbers. No cluster lives so long; one that came there refuses, and nothing wraps.
inline constexpr std::uint64_t kNumberMax = INT64_MAX;
/// How far a member's term may lie ahead of this node's: nobody misses so many elections.
inline constexpr std::uint64_t kTermsAheadMax = 1U << 24U;
/// The last indices are kept for what leaders write of their own, so that what is there can still be read.
inline constexpr std::uint64_t kRequestIndexMax = kNumberMax - (1U << 20U);

}  // namespace pawl
