#pragma once
// Settings of a client and of a single call.

#include <chrono>
#include <cstdint>
#include <functional>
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

struct ConnectionState {
  /// A node responds. It may still lack a quorum.
  bool connected = false;
  std::string endpoint{};
  /// Why the connection failed.
  std::string error{};
};

enum class ClientLogLevel : std::uint8_t { Info, Warning };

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
  /// Instead of `password` or `token`. Like the TLS files, they are read again after a failure or a refusal.
  std::string password_file{};
  std::string token_file{};
  /// Try the endpoints in the given order, instead of a random one.
  bool ordered_endpoints = false;
  /// An HTTP proxy, as "http://host:port". Variables such as http_proxy are ignored.
  std::string proxy{};
  /// Called at the first response or connection failure, and then at each change. It runs inside a call,
  /// possibly the renewal of a lock, so it should return soon. It may call the client.
  std::function<void(const ConnectionState&)> on_connection_state{};
  /// Called on any thread, and must not throw. By default, warnings go to standard error.
  std::function<void(ClientLogLevel, const std::string& message)> log{};
  /// Lets a password or token travel without TLS to other hosts than loopback. So does PAWL_INSECURE=1.
  bool insecure = false;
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
