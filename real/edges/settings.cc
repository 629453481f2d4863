#include "real/edges/settings.h"

#include <algorithm>

#include "real/net/descriptors.h"

namespace pawl::real {

EdgeSettings edge_settings(const Config& config, const std::shared_ptr<tls::Credentials>& tls,
                           const std::shared_ptr<ClientMemory>& memory) {
  const Numbers& numbers = config.numbers;
  const auto bytes = [](std::uint64_t megabytes) { return megabytes << 20U; };
  const auto or_default = [](std::size_t given, std::size_t otherwise) {
    return given != 0 ? given : otherwise;
  };
  const ConnectionLimits wanted{.resp = or_default(numbers.resp_connections, 10'000),
                                .grpc = or_default(numbers.grpc_connections, 2000),
                                .http = numbers.http_connections,
                                .rest = config.rest ? or_default(numbers.rest_connections, 2000) : 0,
                                .etcd = config.etcd ? or_default(numbers.etcd_connections, 4000) : 0};
  const ConnectionLimits limits = share_descriptors(wanted, tls != nullptr);
  // A connection with a watch takes about this much, and all of them get half of the clients' memory.
  constexpr std::size_t kConnectionBytes = 48U << 10U;
  const auto watch_room = [&](std::size_t given, std::size_t default_max) {
    return WatchRoom{.connections_max = or_default(given, SIZE_MAX),
                     .default_max = default_max,
                     .files = limits.data_ports,
                     .by_memory = bytes(numbers.all_clients_mb) / 2 / kConnectionBytes};
  };
  const Duration keepalive = seconds(numbers.keepalive_seconds);
  const Duration unread_timeout = seconds(numbers.unread_seconds);
  const auto http_port = [&](const std::optional<Address>& address, std::size_t connections_max,
                             WatchRoom room) {
    return http::Settings{.address = address.value_or(Address{}),
                          .connections_max = connections_max,
                          .request_bytes_max = bytes(numbers.clients_mb),
                          .response_bytes_max = bytes(numbers.clients_mb),
                          .request_timeout = seconds(numbers.http_seconds),
                          .unread_timeout = unread_timeout,
                          .idle_timeout = seconds(numbers.idle_seconds),
                          .connection_age_max = seconds(numbers.connection_age_seconds),
                          .keepalive = keepalive,
                          .tls = tls,
                          .memory = memory,
                          .watch_room = room};
  };
  http::Settings grpc =
      http_port(config.grpc, limits.grpc, watch_room(numbers.grpc_connections, wanted.grpc));
  grpc.streams_max = numbers.grpc_streams;
  // A message, and the flow control window behind it.
  grpc.input_bytes_max = bytes(numbers.grpc_message_mb + 2);
  grpc.request_bytes_max = bytes(numbers.grpc_memory_mb);
  // A gRPC client may pause in a message for as long as it may pause in reading one.
  grpc.request_timeout = std::max(grpc.request_timeout, std::min(unread_timeout, grpc.idle_timeout));

  // Probes must get through whatever the other clients hold, so this port stays outside the totals.
  http::Settings monitoring = http_port(config.http, limits.http, {});
  monitoring.memory = nullptr;
  monitoring.head_bytes_max = monitoring.input_bytes_max = 8U << 10U;
  monitoring.streams_max = 16;
  monitoring.unread_timeout = monitoring.idle_timeout = monitoring.request_timeout;

  // Each of the two watch hubs accounts for its events itself, and gets an eighth of the total.
  const std::uint64_t eighth = bytes(numbers.all_clients_mb) / 8;
  const std::uint64_t watch_bytes_max = std::min(bytes(numbers.clients_mb), eighth);
  return {
      .grpc = {.http = grpc,
               .calls_max = numbers.grpc_calls,
               .listings_max = numbers.grpc_listings,
               .message_bytes_max = bytes(numbers.grpc_message_mb)},
      .resp = {.listener = {limits.resp, keepalive, tls, watch_room(numbers.resp_connections, wanted.resp)},
               .client_bytes_max = bytes(numbers.client_mb),
               .clients_bytes_max = bytes(numbers.clients_mb),
               .memory = memory,
               .patience = {.unread = unread_timeout,
                            .idle = seconds(numbers.idle_seconds),
                            .half_sent = seconds(numbers.half_sent_seconds)},
               .redirects = config.resp_mode == RespMode::Cluster,
               .creates = config.resp_create,
               .creates_keys = config.resp_incr_keys},
      .monitoring = monitoring,
      .rest = http_port(config.rest, limits.rest, watch_room(numbers.rest_connections, wanted.rest)),
      .etcd = {.http = http_port(config.etcd, limits.etcd, watch_room(numbers.etcd_connections, wanted.etcd)),
               .advertised = config.advertised_etcd,
               .calls_max = numbers.grpc_calls,
               .txn_operations_max = static_cast<int>(numbers.max_txn_ops),
               .watch_bytes_max = watch_bytes_max,
               .history = {.time = seconds(numbers.etcd_history_seconds),
                           .revisions = numbers.etcd_history_revisions}},
      .gateway = {.watch_bytes_max = watch_bytes_max, .unread_timeout = unread_timeout},
      .total_bytes_max = 3 * eighth};
}

}  // namespace pawl::real
