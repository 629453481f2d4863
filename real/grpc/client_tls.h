#pragma once
// The TLS flags and environment variables of client programs.

#include <expected>
#include <string>
#include <string_view>
#include <vector>

#include "real/tls/options.h"

namespace pawl::real::api {

/// `app` is a CLI::App.
void declare_tls_flags(auto& app, tls::Files& files, bool& is_insecure) {
  // An unset shell variable must not turn TLS off.
  const auto not_empty = [](const std::string& path) {
    return std::string(path.empty() ? "the path is empty" : "");
  };
  app.add_option("--tls-ca", files.ca,
                 "connect with TLS and trust the CAs in this PEM file; also read from PAWL_TLS_CA")
      ->check(not_empty);
  app.add_option("--tls-cert", files.cert, "client certificate (PEM); also read from PAWL_TLS_CERT")
      ->check(not_empty);
  app.add_option("--tls-key", files.key, "private key of the client certificate; also read from PAWL_TLS_KEY")
      ->check(not_empty);
  app.add_flag("--insecure", is_insecure,
               "send passwords and tokens without TLS beyond loopback; also set by PAWL_INSECURE=1");
}

/// Applies to all channels that the process creates afterwards. The environment fills in empty paths.
std::expected<void, std::string> configure_client_tls(tls::Files files);

/// Prints a line to standard error for each endpoint that is unusable because of TLS.
void report_tls_problems(std::string_view program, const std::vector<std::string>& endpoints);

}  // namespace pawl::real::api
