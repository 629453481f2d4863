#pragma once
// The address, limits and timeouts of a port that speaks HTTP.

#include <cstdint>
#include <memory>
#include <string>
#include <vector>

#include "core/base/address.h"
#include "core/base/time.h"
#include "real/edges/port/budget.h"
#include "real/edges/port/connection_limit.h"
#include "real/tls/options.h"

namespace pawl::real::http {

struct Settings {
  /// Port 0: any free one.
  Address address;
  /// Without a watch.
  std::size_t connections_max = 1000;
  /// Concurrent requests of an HTTP/2 connection; more wait in the client.
  std::uint32_t streams_max = 1000;
  /// The URL and headers of a request. This holds three percent-encoded keys.
  std::size_t head_bytes_max = 60U << 10U;
  /// What an HTTP/2 request may have sent that its adapter has not taken yet.
  std::size_t input_bytes_max = 6U << 20U;
  /// For all connections together.
  std::uint64_t request_bytes_max = 256U << 20U;
  std::uint64_t response_bytes_max = 256U << 20U;
  /// For the head of a request, and then for each further part of its body.
  Duration request_timeout = seconds(60);
  /// For the client to read some of a response.
  Duration unread_timeout = seconds(60);
  Duration idle_timeout = seconds(86'400);
  /// After about this long, a client is asked to use a new connection. 0: never.
  Duration connection_age_max{};
  /// A client that has been silent for this long is asked whether it is still there.
  Duration keepalive = seconds(60);
  /// Null: plain text only.
  std::shared_ptr<tls::Credentials> tls{};
  std::shared_ptr<ClientMemory> memory{};
  WatchRoom watch_room{};
  /// The DNS names by which clients may address the port (origin.h).
  std::vector<std::string> own_hosts{};
};

}  // namespace pawl::real::http
