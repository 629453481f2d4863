#include "real/edges/settings.h"

#include <algorithm>

#include "real/net/descriptors.h"

namespace pawl::real {

EdgeSettings edge_settings(const Config& config, const std::shared_ptr<tls::Credentials>& tls,
                           const std::shared_ptr<ClientMemory>& memory) {
  const Numbers& numbers = config.numbers;
  const auto bytes = [](std::uint64_t megabytes) { return megabytes << 20U; };
  const ConnectionLimits limits = share_descriptors({.resp = numbers.resp_connections,
                                                     .grpc = numbers.grpc_connections,
                                                     .http = numbers.http_connections,
                                                     .rest = config.rest ? numbers.rest_connections : 0,
                                                     .etcd = config.etcd ? numbers.etcd_connections : 0},
                                                    tls != nullptr);
  const Duration keepalive = seconds(numbers.keepalive_seconds);
  const Duration unread_timeout = seconds(numbers.unread_seconds);
  const auto http_port = [&](const std::optional<Address>& address, std::size_t connections_max) {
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
                          .memory = memory};
  };
  http::Settings grpc = http_port(config.grpc, limits.grpc);
  grpc.streams_max = numbers.grpc_streams;
  // A message, and the flow control window behind it.
  grpc.input_bytes_max = bytes(numbers.grpc_message_mb + 2);
  grpc.request_bytes_max = bytes(numbers.grpc_memory_mb);
  // A gRPC client may pause in a message for as long as it may pause in reading one.
  grpc.request_timeout = std::max(grpc.request_timeout, std::min(unread_timeout, grpc.idle_timeout));

  // Probes must get through whatever the other clients hold, so this port stays outside the totals.
  http::Settings monitoring = http_port(config.http, limits.http);
  monitoring.memory = nullptr;
  monitoring.head_bytes_max = monitoring.input_bytes_max = 8U << 10U;
  monitoring.streams_max = 16;
  monitoring.unread_timeout = monitoring.idle_timeout = monitoring.request_timeout;

  // Each of the two watch hubs accounts for its events itself, and gets an eighth of the total.
  const std::uint64_t eighth = bytes(numbers.all_clients_mb) / 8;
  const std::uint64_t watch_bytes_max = std::min(bytes(numbers.clients_mb), eighth);
  return {.grpc = {.http = grpc,
                   .calls_max = numbers.grpc_calls,
                   .listings_max = numbers.grpc_listings,
                   .message_bytes_max = bytes(numbers.grpc_message_mb)},
          .resp = {.listener = {limits.resp, keepalive, tls},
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
          .rest = http_port(config.rest, limits.rest),
          .etcd = {.http = http_port(config.etcd, limits.etcd),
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
