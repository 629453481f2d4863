#pragma once
// Settings of a client and of a single call.

#include <chrono>
#include <optional>
#include <stop_token>
#include <string>
#include <vector>

#include "core/machine/locks/operations.h"

namespace pawl {

/// Paths of PEM files.
struct ClientTls {
  /// Empty for the system's trusted CAs.
  std::string ca{};
  /// The client certificate and its key, if any.
  std::string cert{};
  std::string key{};
};

struct ClientOptions {
  /// gRPC addresses, as "host:port".
  std::vector<std::string> endpoints;
  /// The default deadline of a call, including its retries.
  std::chrono::milliseconds timeout{10'000};
  /// When to leave a silent node. It doubles within a call once every node has exceeded it.
  std::chrono::milliseconds attempt_timeout{2000};
  std::optional<ClientTls> tls{};
  /// Either a user and a password, or a token.
  std::string user{};
  std::string password{};
  std::string token{};
};

struct CallOptions {
  /// Overrides ClientOptions::timeout.
  std::optional<std::chrono::milliseconds> timeout{};
  std::stop_token stop{};
  /// For writes. By default, a new UUIDv7.
  std::optional<std::string> idempotency_key{};
  /// A write fails with Fenced unless this lock is still held.
  std::optional<machine::Guard> guard{};
};

}  // namespace pawl
