#pragma once
// The limits and timeouts that an operator can set. One table makes their flags, their help, their fields in
// the file and the check of their ranges; docs/reference/flags.md is generated from that help.

#include <algorithm>
#include <array>
#include <cstdint>
#include <string_view>

#include "core/base/feature_level.h"

namespace pawl::real {

struct Numbers {
  std::uint32_t bootstrap_level = kSupportedLevel;
  std::uint32_t election_ms = 300;
  std::uint32_t heartbeat_ms = 50;
  std::uint32_t forward_ms = 2000;
  std::uint32_t follow_requests = 500;
  std::uint32_t follow_seconds = 60;
  std::uint32_t waiting_requests = 1'000'000;
  std::uint32_t waiting_mb = 64;
  std::uint32_t log_entries = 65536;
  std::uint32_t log_mb = 32;
  std::uint32_t state_mb_per_second = 16;
  std::uint32_t remembered_keys = 10'000'000;
  std::uint32_t remembered_free_keys = 1'000'000;
  std::uint32_t remembered_seconds = 86'400;
  std::uint32_t remembered_answer_bytes = 256;
  std::uint32_t quota_mb = 1024;
  std::uint32_t cache_mb = 256;
  std::uint32_t history_seconds = 3600;
  std::uint32_t history_mb = 256;
  std::uint32_t ephemeral_mb = 128;
  std::uint32_t disk_quota_mb = 0;
  std::uint32_t disk_warning_mb = 1024;
  std::uint32_t range_mb = 64;
  std::uint32_t disk_patience_ms = 5000;
  std::uint32_t scrub_seconds = 3600;
  std::uint32_t resp_connections = 0;
  std::uint32_t grpc_connections = 0;
  std::uint32_t client_mb = 32;
  std::uint32_t clients_mb = 256;
  std::uint32_t all_clients_mb = 2048;
  std::uint32_t unread_seconds = 60;
  std::uint32_t idle_seconds = 86'400;
  std::uint32_t connection_age_seconds = 0;
  std::uint32_t drain_seconds = 0;
  std::uint32_t ready_ms = 2000;
  std::uint32_t slow_request_ms = 100;
  std::uint32_t half_sent_seconds = 5;
  std::uint32_t keepalive_seconds = 60;
  std::uint32_t grpc_calls = 100'000;
  std::uint32_t grpc_listings = 64;
  std::uint32_t grpc_streams = 1000;
  std::uint32_t grpc_message_mb = 4;
  std::uint32_t grpc_memory_mb = 512;
  bool is_remembered_free_keys_given = false;

  /// The limit applies to each group, so its default grows as groups get fewer. The factor is what fits into
  /// the sizing of 4 GiB.
  std::uint64_t free_keys_per_group(std::uint64_t groups) const {
    const std::uint64_t usual = remembered_free_keys;
    return is_remembered_free_keys_given ? usual : std::max(usual, 4 * usual / groups);
  }
  std::uint32_t rest_connections = 0;
  std::uint32_t etcd_connections = 0;
  std::uint32_t etcd_history_seconds = 0;
  std::uint32_t etcd_history_revisions = 0;
  std::uint32_t max_txn_ops = 128;
  std::uint32_t http_connections = 64;
  std::uint32_t http_seconds = 10;
  bool operator==(const Numbers&) const = default;
};

/// From when on another value holds.
enum class Holds : std::uint8_t {
  FromStart,
  AtOnce  ///< from a SIGHUP on
};

struct NumberOption {
  /// Of the flag, without its dashes in front. It ends with the unit; MB are 2^20 bytes.
  std::string_view name;
  std::uint32_t Numbers::* value;
  std::uint32_t min;
  std::uint32_t max;
  std::string_view about;
  Holds holds = Holds::FromStart;

  /// A default of 0 may lie below the range.
  constexpr bool allows(std::uint32_t number) const {
    return (number >= min && number <= max) || (number == 0 && Numbers{}.*value == 0);
  }
};

inline constexpr auto kNumberOptions = std::to_array<NumberOption>({
    {"bootstrap-level", &Numbers::bootstrap_level, kOldestLevel, kSupportedLevel,
     "feature level of a new cluster; to allow a rollback, give all initial members the older release's "
     "highest level"},
    {"election-ms", &Numbers::election_ms, 50, 60'000,
     "election timeout; a follower starts an election after one to two timeouts without a leader"},
    {"heartbeat-ms", &Numbers::heartbeat_ms, 5, 20'000, "leader heartbeat interval"},
    {"forward-ms", &Numbers::forward_ms, 1000, 600'000, "timeout for a request forwarded to the leader"},
    {"follow-requests", &Numbers::follow_requests, 0, 100'000'000,
     "move a group's leadership to a node that is its only source of requests and forwards this many within "
     "three election timeouts; 0 disables"},
    {"follow-seconds", &Numbers::follow_seconds, 1, 86'400,
     "how long leadership moved by --follow-requests stays on that node"},
    {"waiting-requests", &Numbers::waiting_requests, 1, 4'000'000,
     "maximum number of pending requests; more are rejected"},
    {"waiting-mb", &Numbers::waiting_mb, 4, 4096, "maximum total size of pending requests"},
    {"log-entries", &Numbers::log_entries, 1024, 100'000'000,
     "maximum number of log entries kept for a lagging member; beyond that it gets a snapshot"},
    {"log-mb", &Numbers::log_mb, 16, 65536, "maximum size of the log entries kept for a lagging member"},
    {"state-mb-per-second", &Numbers::state_mb_per_second, 0, 65536,
     "rate limit for sending snapshots while serving clients; 0 is unlimited"},
    {"remembered-keys", &Numbers::remembered_keys, 1'000'000, 1'000'000'000,
     "maximum number of idempotency records with UUIDv7 keys, about 90 bytes each"},
    {"remembered-free-keys", &Numbers::remembered_free_keys, 1000, 1'000'000'000,
     "maximum number of idempotency records with non-UUIDv7 keys in each group; these are never evicted "
     "early; fewer than four groups share four times the default"},
    {"remembered-seconds", &Numbers::remembered_seconds, 120, 31'536'000,
     "retention time of idempotency records"},
    {"remembered-answer-bytes", &Numbers::remembered_answer_bytes, 64, 65'536,
     "largest response kept in an idempotency record, at 16 bytes per batch step; a larger one keeps only "
     "its revision"},
    {"quota-mb", &Numbers::quota_mb, 1, 1'048'576,
     "memory quota for sequences and keys; the quota for locks is a quarter of it; requests that exceed it "
     "are "
     "rejected"},
    {"cache-mb", &Numbers::cache_mb, 0, 1'048'576,
     "memory for values larger than 256 bytes, as part of the quota; those that do not fit are read from "
     "storage"},
    {"range-mb", &Numbers::range_mb, 1, 1024,
     "size of the keys and values above which a range of a ranged space is split"},
    {"history-seconds", &Numbers::history_seconds, 1, 31'536'000,
     "how long changes of keys are kept for watches and historical reads"},
    {"history-mb", &Numbers::history_mb, 16, 1'048'576,
     "memory limit for the history of keys; above it the oldest changes are compacted early"},
    {"ephemeral-mb", &Numbers::ephemeral_mb, 1, 1'048'576,
     "memory limit for ephemeral keys; writes that exceed it are rejected"},
    {"disk-quota-mb", &Numbers::disk_quota_mb, 0, 1'073'741'824,
     "size of the keys, values and sequences at which writes to keys are rejected; 0 is about a quarter of "
     "the volume",
     Holds::AtOnce},
    {"disk-warning-mb", &Numbers::disk_warning_mb, 128, 1'048'576,
     "log a warning when free disk space falls below this"},
    {"disk-patience-ms", &Numbers::disk_patience_ms, 1000, 600'000,
     "a leader transfers leadership when its disk stalls for this long"},
    {"scrub-seconds", &Numbers::scrub_seconds, 0, 31'536'000,
     "interval between scrubs, which verify all files needed for a restart; 0 disables"},
    {"resp-connections", &Numbers::resp_connections, 16, 64000,
     "maximum number of Redis connections; 0 allows 10000, and as many more with a watch as open files and "
     "memory permit",
     Holds::AtOnce},
    {"grpc-connections", &Numbers::grpc_connections, 16, 64000,
     "maximum number of gRPC connections; 0 allows 2000, and as many more with a watch as open files and "
     "memory permit",
     Holds::AtOnce},
    {"client-mb", &Numbers::client_mb, 4, 4096,
     "memory limit per Redis client for unread responses and a queued transaction", Holds::AtOnce},
    {"clients-mb", &Numbers::clients_mb, 4, 65536,
     "memory limit for the clients of each port: for their requests, and again for their unread responses",
     Holds::AtOnce},
    {"all-clients-mb", &Numbers::all_clients_mb, 32, 1'048'576,
     "memory limit for the clients of all ports together; near it, large reads wait", Holds::AtOnce},
    {"unread-seconds", &Numbers::unread_seconds, 1, 86400,
     "timeout for disconnecting a client that reads no responses and for discarding a large stalled MULTI",
     Holds::AtOnce},
    {"idle-seconds", &Numbers::idle_seconds, 1, 2000000, "timeout for disconnecting an idle client",
     Holds::AtOnce},
    {"connection-age-seconds", &Numbers::connection_age_seconds, 0, 2000000,
     "ask a gRPC or HTTP client to reconnect when its connection is about this old; open streams go on; 0 "
     "disables",
     Holds::AtOnce},
    {"drain-seconds", &Numbers::drain_seconds, 0, 3600,
     "time to keep serving after SIGTERM while reporting not ready, so that load balancers notice",
     Holds::AtOnce},
    {"ready-ms", &Numbers::ready_ms, 100, 600'000,
     "report not ready (/readyz, gRPC health, PING) when a group has no known leader for this long",
     Holds::AtOnce},
    {"slow-request-ms", &Numbers::slow_request_ms, 1, 600'000,
     "keep requests that take at least this long for `pawl top` and SLOWLOG", Holds::AtOnce},
    {"half-sent-seconds", &Numbers::half_sent_seconds, 1, 3600,
     "timeout for disconnecting a Redis client that stops sending in the middle of a command", Holds::AtOnce},
    {"keepalive-seconds", &Numbers::keepalive_seconds, 5, 7200,
     "idle time before keepalive probes start; an unresponsive client is disconnected within the same time "
     "again"},
    {"grpc-calls", &Numbers::grpc_calls, 100, 4'000'000,
     "maximum number of calls in flight across all Exchange streams; more are rejected, but each stream may "
     "always have 64",
     Holds::AtOnce},
    {"grpc-listings", &Numbers::grpc_listings, 1, 4096,
     "maximum number of concurrent List calls outside Exchange streams, one megabyte each; more are rejected",
     Holds::AtOnce},
    {"grpc-streams", &Numbers::grpc_streams, 1, 100'000,
     "maximum number of concurrent calls and streams per gRPC connection; more queue in the client"},
    {"grpc-message-mb", &Numbers::grpc_message_mb, 4, 16, "maximum size of a gRPC request message"},
    {"grpc-memory-mb", &Numbers::grpc_memory_mb, 64, 65536,
     "memory limit for the requests of all gRPC connections; above it large ones are rejected"},
    {"etcd-connections", &Numbers::etcd_connections, 16, 64000,
     "maximum number of etcd connections; 0 allows 4000, and as many more with a watch as open files and "
     "memory permit",
     Holds::AtOnce},
    {"etcd-history-seconds", &Numbers::etcd_history_seconds, 0, 31'536'000,
     "compact the history of etcd keys automatically, and keep this much of it; 0 disables", Holds::AtOnce},
    {"etcd-history-revisions", &Numbers::etcd_history_revisions, 0, 1'000'000'000,
     "compact the history of etcd keys automatically, and keep this many revisions; 0 disables",
     Holds::AtOnce},
    {"max-txn-ops", &Numbers::max_txn_ops, 1, 10'000,
     "maximum number of comparisons, and of operations in each branch, of an etcd transaction",
     Holds::AtOnce},
    {"rest-connections", &Numbers::rest_connections, 16, 64000,
     "maximum number of REST connections; 0 allows 2000, and as many more with a watch as open files and "
     "memory permit",
     Holds::AtOnce},
    {"http-connections", &Numbers::http_connections, 4, 4096,
     "maximum number of HTTP connections; at the limit the longest idle one is closed", Holds::AtOnce},
    {"http-seconds", &Numbers::http_seconds, 1, 3600,
     "timeout for the head of an HTTP request, and for each pause in its body", Holds::AtOnce},
});

}  // namespace pawl::real
