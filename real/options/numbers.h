#pragma once
// The limits and timeouts that an operator can set. One table makes their flags, their help, their fields in
// the file and the check of their ranges; a test holds docs/OPERATING.md to it.

#include <array>
#include <cstdint>
#include <string_view>

namespace pawl::real {

struct Numbers {
  std::uint32_t election_ms = 300;
  std::uint32_t heartbeat_ms = 50;
  std::uint32_t forward_ms = 2000;
  std::uint32_t waiting_requests = 1'000'000;
  std::uint32_t waiting_mb = 64;
  std::uint32_t log_entries = 65536;
  std::uint32_t log_mb = 32;
  std::uint32_t remembered_keys = 10'000'000;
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
  bool operator==(const Numbers&) const = default;
};

struct NumberOption {
  /// Of the flag, without its dashes in front. It ends with the unit; MB are 2^20 bytes.
  std::string_view name;
  std::uint32_t Numbers::* value;
  std::uint32_t min;
  std::uint32_t max;
  std::string_view about;
};

inline constexpr auto kNumberOptions = std::to_array<NumberOption>({
    {"election-ms", &Numbers::election_ms, 50, 60'000,
     "who hears no leader for one to two times this campaigns"},
    {"heartbeat-ms", &Numbers::heartbeat_ms, 5, 20'000, "a leader with nothing to say says so this often"},
    {"forward-ms", &Numbers::forward_ms, 1000, 600'000,
     "how long a request that was brought to the leader is waited for"},
    {"waiting-requests", &Numbers::waiting_requests, 1, 4'000'000,
     "requests that may wait for their answers; more are refused"},
    {"waiting-mb", &Numbers::waiting_mb, 4, 4096, "the same by their size"},
    {"log-entries", &Numbers::log_entries, 1024, 100'000'000,
     "entries that are kept for a member that is away; later it gets the state"},
    {"log-mb", &Numbers::log_mb, 16, 65536, "the same by their size"},
    {"remembered-keys", &Numbers::remembered_keys, 1'000'000, 1'000'000'000,
     "idempotency keys (UUIDv7) that are remembered, some 90 bytes each"},
    {"quota-mb", &Numbers::quota_mb, 1, 1'048'576,
     "memory that sequences may take, and locks a quarter of it; more is refused"},
    {"disk-warning-mb", &Numbers::disk_warning_mb, 128, 1'048'576,
     "with less room on the disk the log warns"},
    {"disk-patience-ms", &Numbers::disk_patience_ms, 1000, 600'000,
     "a leader whose disk hangs so long hands over"},
    {"scrub-seconds", &Numbers::scrub_seconds, 0, 31'536'000,
     "how often all that a start needs of the disk is read again; 0: never"},
    {"resp-connections", &Numbers::resp_connections, 16, 40000,
     "Redis clients at a time, if the limit of open files allows; then the longest idle gives way"},
    {"grpc-connections", &Numbers::grpc_connections, 16, 8000, "the same of gRPC clients"},
    {"client-mb", &Numbers::client_mb, 4, 4096,
     "what one Redis client may make the node hold: unread answers, a transaction"},
    {"clients-mb", &Numbers::clients_mb, 4, 65536,
     "the same of all of them together, and as much of all gRPC streams"},
    {"unread-seconds", &Numbers::unread_seconds, 1, 86400,
     "a client that takes no answer so long is closed, and a large MULTI that stands still is dropped"},
    {"idle-seconds", &Numbers::idle_seconds, 1, 2000000, "a client that asks nothing so long is closed"},
});

}  // namespace pawl::real
