#pragma once
// All requests that a group keeps, wherever they wait. They share Options::waiting_count_max, so that a
// request that moves from one queue to another always has room there.

#include <cstdint>

namespace pawl::node {

class Admission;
class EphemeralKeys;
class ForwardedOut;
class LocalReads;
class PendingRequests;
class QueryResponder;
class QueuedWaiters;
class ValueLoader;

/// A view of the group's queues, which follows their changes.
struct Backlog {
  const PendingRequests& pending;
  const Admission& admission;
  const QueryResponder& queries;
  const EphemeralKeys& ephemeral;
  const QueuedWaiters& queued;
  const ValueLoader& loader;
  const ForwardedOut& forwarded;
  const LocalReads& local_reads;

  std::uint64_t count() const;
  /// Those of them that wait for the leader's response or its read index.
  std::uint64_t forwarded_count() const;
  // Each of these two has Options::waiting_bytes_max to itself.
  std::uint64_t forwarded_bytes() const;
  std::uint64_t kept_bytes() const;
};

}  // namespace pawl::node
