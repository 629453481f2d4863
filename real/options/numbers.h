#pragma once
// The limits and timeouts that an operator can set. One table makes their flags, their help, their fields in
// the file and the check of their ranges; a test holds docs/reference/flags.md to it.

#include <array>
#include <cstdint>
#include <string_view>

namespace pawl::real {

struct Numbers {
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
  std::uint32_t disk_warning_mb = 1024;
  std::uint32_t disk_patience_ms = 5000;
  std::uint32_t scrub_seconds = 3600;
  std::uint32_t resp_connections = 10'000;
  std::uint32_t grpc_connections = 2'000;
  std::uint32_t client_mb = 32;
  std::uint32_t clients_mb = 256;
  std::uint32_t unread_seconds = 60;
  std::uint32_t idle_seconds = 86'400;
  std::uint32_t ready_ms = 2000;
  std::uint32_t half_sent_seconds = 5;
  std::uint32_t keepalive_seconds = 60;
  std::uint32_t grpc_calls = 100'000;
  std::uint32_t grpc_listings = 64;
  std::uint32_t grpc_streams = 1000;
  std::uint32_t grpc_message_mb = 4;
  std::uint32_t grpc_memory_mb = 512;
  std::uint32_t http_connections = 64;
  std::uint32_t http_seconds = 10;
  bool operator==(const Numbers&) const = default;
};

/// From when on another value holds.
enum class Holds : std::uint8_t {
  FromStart,
  AtOnce,           ///< from a SIGHUP on
  AtOnceButForGrpc  ///< which is told it when it starts
};

struct NumberOption {
  /// Of the flag, without its dashes in front. It ends with the unit; MB are 2^20 bytes.
  std::string_view name;
  std::uint32_t Numbers::* value;
  std::uint32_t min;
  std::uint32_t max;
  std::string_view about;
  Holds holds = Holds::FromStart;
};

inline constexpr auto kNumberOptions = std::to_array<NumberOption>({
    {"election-ms", &Numbers::election_ms, 50, 60'000,
     "who hears no leader for one to two times this campaigns"},
    {"heartbeat-ms", &Numbers::heartbeat_ms, 5, 20'000, "a leader with nothing to say says so this often"},
    {"forward-ms", &Numbers::forward_ms, 1000, 600'000,
     "how long a request that was brought to the leader is waited for"},
    {"follow-requests", &Numbers::follow_requests, 0, 100'000'000,
     "a group is handed to a node that alone brings it so many in three election timeouts; 0: never"},
    {"follow-seconds", &Numbers::follow_seconds, 1, 86'400, "how long it stays there before it goes back"},
    {"waiting-requests", &Numbers::waiting_requests, 1, 4'000'000,
     "requests that may wait for their answers; more are refused"},
    {"waiting-mb", &Numbers::waiting_mb, 4, 4096, "the same by their size"},
    {"log-entries", &Numbers::log_entries, 1024, 100'000'000,
     "entries that are kept for a member that is away; later it gets the state"},
    {"log-mb", &Numbers::log_mb, 16, 65536, "the same by their size"},
    {"state-mb-per-second", &Numbers::state_mb_per_second, 0, 65536,
     "how fast this node sends states while clients are served; 0: as fast as it can"},
    {"remembered-keys", &Numbers::remembered_keys, 1'000'000, 1'000'000'000,
     "idempotency keys (UUIDv7) that are remembered, some 90 bytes each"},
    {"remembered-free-keys", &Numbers::remembered_free_keys, 1000, 1'000'000'000,
     "the same of all other keys; none of them is forgotten early"},
    {"remembered-seconds", &Numbers::remembered_seconds, 120, 31'536'000, "how long a key is remembered"},
    {"remembered-answer-bytes", &Numbers::remembered_answer_bytes, 64, 65'536,
     "of a longer answer only the revision is remembered; a step of a batch counts 16"},
    {"quota-mb", &Numbers::quota_mb, 1, 1'048'576,
     "memory that sequences may take, and locks a quarter of it; more is refused"},
    {"disk-warning-mb", &Numbers::disk_warning_mb, 128, 1'048'576,
     "with less room on the disk the log warns"},
    {"disk-patience-ms", &Numbers::disk_patience_ms, 1000, 600'000,
     "a leader whose disk hangs so long hands over"},
    {"scrub-seconds", &Numbers::scrub_seconds, 0, 31'536'000,
     "how often all that a start needs of the disk is read again; 0: never"},
    {"resp-connections", &Numbers::resp_connections, 16, 40000,
     "Redis clients at a time, if the limit of open files allows; then the longest idle gives way",
     Holds::AtOnce},
    {"grpc-connections", &Numbers::grpc_connections, 16, 8000, "the same of gRPC clients", Holds::AtOnce},
    {"client-mb", &Numbers::client_mb, 4, 4096,
     "what one Redis client may make the node hold: unread answers, a transaction", Holds::AtOnce},
    {"clients-mb", &Numbers::clients_mb, 4, 65536,
     "the same of all of them together, and as much of all gRPC streams", Holds::AtOnce},
    {"unread-seconds", &Numbers::unread_seconds, 1, 86400,
     "a client that takes no answer so long is closed, and a large MULTI that stands still is dropped",
     Holds::AtOnce},
    {"idle-seconds", &Numbers::idle_seconds, 1, 2000000, "a client that asks nothing so long is closed",
     Holds::AtOnceButForGrpc},
    {"ready-ms", &Numbers::ready_ms, 100, 600'000,
     "who knows no leader of a group so long says that it is not ready: /readyz, gRPC health, PING",
     Holds::AtOnce},
    {"half-sent-seconds", &Numbers::half_sent_seconds, 1, 3600,
     "a Redis client whose command stays half sent so long is closed", Holds::AtOnce},
    {"keepalive-seconds", &Numbers::keepalive_seconds, 5, 7200,
     "a client that says nothing so long is probed, and closed within as long again if its machine is gone"},
    {"grpc-calls", &Numbers::grpc_calls, 100, 4'000'000,
     "calls that all Exchange streams may have under way; more are refused at once, but for 64 of each "
     "stream",
     Holds::AtOnce},
    {"grpc-listings", &Numbers::grpc_listings, 1, 4096,
     "List calls under way outside of Exchange streams, a megabyte each; more are refused", Holds::AtOnce},
    {"grpc-streams", &Numbers::grpc_streams, 1, 100'000,
     "calls and streams of one gRPC connection at a time; more wait at the client"},
    {"grpc-message-mb", &Numbers::grpc_message_mb, 4, 16, "the largest message that a gRPC client may send"},
    {"grpc-memory-mb", &Numbers::grpc_memory_mb, 64, 65536,
     "gRPC's own buffers, of all connections; beyond that it ends some"},
    {"http-connections", &Numbers::http_connections, 4, 4096,
     "HTTP clients at a time; then the longest idle gives way", Holds::AtOnce},
    {"http-seconds", &Numbers::http_seconds, 1, 3600,
     "an HTTP client that has not asked and taken its answer after so long is closed", Holds::AtOnce},
});

}  // namespace pawl::real
