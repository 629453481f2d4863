#pragma once
// Validates the --tls-* settings of a node.

#include <expected>
#include <optional>
#include <string>

#include "real/options/config.pb.h"
#include "real/tls/options.h"

namespace pawl::real {

inline std::expected<std::optional<tls::Options>, std::string> read_tls_options(const ConfigFile& given) {
  if (!given.has_tls_cert() && !given.has_tls_key() && !given.has_tls_ca() && !given.has_tls_mode() &&
      !given.has_tls_client_cert())
    return std::nullopt;
  if (given.tls_cert().empty() || given.tls_key().empty() || given.tls_ca().empty())
    return std::unexpected("TLS requires all of --tls-cert, --tls-key and --tls-ca");
  tls::Options options{.files = {given.tls_cert(), given.tls_key(), given.tls_ca()}};
  if (given.tls_mode() == "allow") {
    options.mode = tls::Mode::Allow;
  } else if (given.tls_mode() == "prefer") {
    options.mode = tls::Mode::Prefer;
  } else if (given.tls_mode() != "require") {
    return std::unexpected("--tls-mode: invalid value '" + given.tls_mode() +
                           "'; use allow, prefer or require");
  }
  options.requires_client_certificate = given.tls_client_cert() == "require";
  if (!options.requires_client_certificate && given.tls_client_cert() != "optional")
    return std::unexpected("--tls-client-cert: invalid value '" + given.tls_client_cert() +
                           "'; use optional or require");
  if (options.requires_client_certificate && options.mode != tls::Mode::Require)
    return std::unexpected("--tls-client-cert require needs --tls-mode require: plain text would bypass it");
  return options;
}

}  // namespace pawl::real
