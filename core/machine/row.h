#pragma once
// The replicated state as it leaves for the disk: one row a sequence, one a claim on a lock, one a root, one
// a remembered request, one for the whole. Rows are written and read once at boot; memory is the authority
// (rule 2 in docs/internals/architecture.md).

#include <compare>
#include <cstdint>
#include <optional>
#include <string>
#include <string_view>
#include <variant>
#include <vector>

#include "core/base/digest.h"
#include "core/base/time.h"
#include "core/machine/operation.h"
#include "core/machine/requests/request_key.h"

namespace pawl::machine {

/// A request that was answered and is remembered. `order` counts them all, those that were forgotten too.
struct RememberedRequest {
  std::uint64_t order = 0;
  RequestKey key;
  /// What the request asked for, hashed: another request under the same key is an error.
  std::uint64_t fingerprint = 0;
  ClusterTime at{};
  Outcome answer;
  bool operator==(const RememberedRequest&) const = default;
};

/// The usual one of them, of which there may be millions: numbers handed out under a key that tells its time.
struct RememberedNumbers {
  std::uint64_t order = 0;
  TimedKey key;
  std::uint64_t fingerprint = 0;
  ClusterTime at{};
  Reserved numbers;

  RememberedRequest whole() const { return {order, key, fingerprint, at, numbers}; }
};

/// A sequence that is kept in another form than Sequence.
struct SequenceView {
  std::string_view name;
  const SequenceParameters& parameters;
  std::int64_t current = 0;
  std::uint64_t revision = 0;
  std::uint64_t incarnation = 0;

  static SequenceView of(const Sequence& it) {
    return {it.name, it.parameters, it.current, it.revision, it.incarnation};
  }
  Sequence copy() const { return {std::string(name), parameters, current, revision, incarnation}; }
};

/// The counter of a root that has more under it than a sequence of its own name (root_table.h).
struct Root {
  std::string name;
  std::uint64_t counter = 0;
  bool operator==(const Root&) const = default;
};

/// What belongs to no single sequence.
struct MachineHead {
  /// Of the one counter that the group had before roots counted (legacy/editions.cc). None of them is below
  /// it.
  std::uint64_t next_incarnation = 1;
  std::uint64_t next_order = 1;
  /// Keys that carry a time at or before this one and are not remembered are expired.
  WallTime keys_expired_to{INT64_MIN};
  /// How many requests are remembered; none: written by a version that did not say.
  std::optional<std::uint64_t> remembered = std::nullopt;
  /// The same for the names of one root alone (requests/request_key.h), by the roots' numbers.
  struct RootExpired {
    std::uint64_t root = 0;
    WallTime to;
    bool operator==(const RootExpired&) const = default;
  };
  std::vector<RootExpired> roots_expired{};
  /// Roots that are new begin above it.
  std::uint64_t floor = 0;
  /// The latest time that the cluster's calendar has shown.
  WallTime calendar{};
  /// The latest time inside a key that came from a clock which was ahead; 0: none did.
  WallTime keys_ahead_to{};
  /// The voters' clocks at the latest entry, if they were far behind `calendar`; otherwise 0.
  WallTime lagging_clock{};
  /// When the latest entry was made, by the voters' clocks.
  WallTime last_written() const { return lagging_clock == WallTime{} ? calendar : lagging_clock; }
  bool operator==(const MachineHead&) const = default;
};

struct SequenceRowKey {
  std::string name;
  auto operator<=>(const SequenceRowKey&) const = default;
};
struct RequestRowKey {
  std::uint64_t order = 0;
  auto operator<=>(const RequestRowKey&) const = default;
};
/// Claims on one lock are in the order of their tokens.
struct LockRowKey {
  std::string name;
  std::uint64_t token = 0;
  auto operator<=>(const LockRowKey&) const = default;
};
struct RootRowKey {
  std::string name;
  auto operator<=>(const RootRowKey&) const = default;
};
struct HeadRowKey {
  auto operator<=>(const HeadRowKey&) const = default;
};

using RowKey = std::variant<SequenceRowKey, LockRowKey, RequestRowKey, HeadRowKey, RootRowKey, StoreRowKey>;
using Row = std::variant<Sequence, Lock, RememberedRequest, MachineHead, Root, StoreRow>;

RowKey key_of(const Row& row);

/// The hash of one row, of which the digest of the state is the sum. The texts of errors are left out: they
/// decide nothing, and versions that word them differently still agree.
Digest digest_of(const SequenceView& sequence);
Digest digest_of(const Sequence& sequence);
Digest digest_of(const Lock& lock);
Digest digest_of(const RememberedRequest& request);
/// That of the row which says the same.
Digest digest_of(const RememberedNumbers& request);
Digest digest_of_root(std::string_view name, std::uint64_t counter);
inline Digest digest_of(const Root& root) { return digest_of_root(root.name, root.counter); }
Digest digest_of(const MachineHead& head);
/// The part of it that each of them adds.
Digest digest_of(const MachineHead::RootExpired& root);
Digest digest_of(const Row& row);

}  // namespace pawl::machine
