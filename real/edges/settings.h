#pragma once
// What a node's configuration means for each of its edges: at the start, and again after a SIGHUP.

#include <cstdint>

#include "real/edges/etcd/settings.h"
#include "real/edges/grpc/server.h"
#include "real/edges/http/server.h"
#include "real/edges/resp/server.h"
#include "real/edges/rest/settings.h"
#include "real/net/descriptors.h"
#include "real/options/config.h"

namespace pawl::real {

struct EdgeSettings {
  api::Server::Settings grpc;
  resp::Server::Settings resp;
  http::Server::Settings http;
  rest::Settings rest;
  api::Gateway::Settings gateway;
  etcd::Settings etcd;
};

/// No more connections than the limit of open files allows, which it raises as far as it can.
inline EdgeSettings edge_settings(const Config& config,
                                  const std::shared_ptr<tls::Credentials>& tls = nullptr) {
  const Numbers& numbers = config.numbers;
  const auto bytes = [](std::uint64_t megabytes) { return megabytes << 20U; };
  const ConnectionLimits limits = share_descriptors({.resp = numbers.resp_connections,
                                                     .grpc = numbers.grpc_connections,
                                                     .http = numbers.http_connections,
                                                     .rest = config.rest ? numbers.rest_connections : 0,
                                                     .etcd = config.etcd ? numbers.etcd_connections : 0},
                                                    tls != nullptr);
  const Duration keepalive = seconds(numbers.keepalive_seconds);
  const auto http_port = [&](const std::optional<Address>& address, std::size_t connections_max) {
    return rest::Settings{.address = address.value_or(Address{}),
                          .connections_max = connections_max,
                          .held_bytes_max = bytes(numbers.clients_mb),
                          .request_timeout = seconds(numbers.http_seconds),
                          .unread_timeout = seconds(numbers.unread_seconds),
                          .idle_timeout = seconds(numbers.idle_seconds),
                          .keepalive = keepalive,
                          .tls = tls};
  };
  return {.grpc = {.address = config.grpc.value_or(Address{}),
                   .connections_max = limits.grpc,
                   .held_bytes_max = bytes(numbers.clients_mb),
                   .calls_max = numbers.grpc_calls,
                   .pages_max = numbers.grpc_listings,
                   .unread_max = seconds(numbers.unread_seconds),
                   .idle_max = seconds(numbers.idle_seconds),
                   .keepalive = keepalive,
                   .streams_max = static_cast<int>(numbers.grpc_streams),
                   .message_bytes_max = bytes(numbers.grpc_message_mb),
                   .memory_bytes_max = bytes(numbers.grpc_memory_mb),
                   .tls = tls},
          .resp = {.connections_max = limits.resp,
                   .budget = resp::Budget(bytes(numbers.client_mb), bytes(numbers.clients_mb)),
                   .patience = {.unread = seconds(numbers.unread_seconds),
                                .idle = seconds(numbers.idle_seconds),
                                .half_sent = seconds(numbers.half_sent_seconds)},
                   .redirects = config.resp_mode == RespMode::Cluster,
                   .creates = config.resp_create,
                   .creates_keys = config.resp_incr_keys,
                   .keepalive = keepalive,
                   .tls = tls},
          .http = {.connections_max = limits.http,
                   .patience = seconds(numbers.http_seconds),
                   .keepalive = keepalive,
                   .tls = tls},
          .rest = http_port(config.rest, limits.rest),
          .gateway = {.watch_bytes_max = bytes(numbers.clients_mb),
                      .unread_timeout = seconds(numbers.unread_seconds)},
          .etcd = {.http = http_port(config.etcd, limits.etcd),
                   .advertised = config.advertised_etcd,
                   .calls_max = numbers.grpc_calls,
                   .txn_operations_max = static_cast<int>(numbers.max_txn_ops),
                   .history = {.time = seconds(numbers.etcd_history_seconds),
                               .revisions = numbers.etcd_history_revisions}}};
}

}  // namespace pawl::real
