#pragma once
// A certificate, its key and the trusted CAs, read at one moment and validated. Immutable.

#include <cstdint>
#include <expected>
#include <memory>
#include <string>

#include "real/tls/options.h"

struct ssl_ctx_st;

namespace pawl::real::tls {

struct Context {
  std::shared_ptr<ssl_ctx_st> native;
  /// For gRPC's client, which does its own TLS.
  std::string cert_pem;
  std::string key_pem;
  std::string ca_pem;
  /// Unix times, set for a node only. The second is the earliest among the certificate's issuers.
  std::int64_t expires_at = 0;
  std::int64_t ca_expires_at = 0;
};

using LoadedContext = std::expected<std::shared_ptr<const Context>, std::string>;

/// The certificate must be one that a peer with the same CA file accepts now.
LoadedContext load_node_context(const Files& files);
LoadedContext load_client_context(const Files& files);

std::expected<std::string, std::string> read_pem_file(const std::string& path);

}  // namespace pawl::real::tls
