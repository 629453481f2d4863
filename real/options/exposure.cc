#include "real/options/exposure.h"

#include <fmt/format.h>

#include <algorithm>
#include <optional>
#include <ranges>
#include <string>
#include <utility>

namespace pawl::real {
namespace {

/// The first one beyond loopback, as "--FLAG ADDRESS".
std::optional<std::string> exposed_client_port(const Config& config) {
  for (const auto& [flag, address] : {std::pair{"grpc", &config.grpc},
                                      {"resp", &config.resp},
                                      {"rest", &config.rest},
                                      {"etcd", &config.etcd}})
    if (*address && !is_loopback(**address)) return fmt::format("--{} {}", flag, text_of(**address));
  return std::nullopt;
}

}  // namespace

std::expected<void, Failure> refuse_open_ports(const Config& config, const Address& peer) {
  const auto port = is_loopback(peer) ? exposed_client_port(config) : "--peer " + text_of(peer);
  if (!port || config.is_insecure || (config.tls && config.tls->mode == tls::Mode::Require)) return {};
  return std::unexpected(Failure{
      kExitUsage,
      fmt::format("{} is not on loopback, and anyone who reaches it in plain text could read and change all "
                  "data. Either {}, or pass --insecure (or set {}=1) on a trusted network, behind a service "
                  "mesh, or while the cluster moves to TLS",
                  *port,
                  config.tls
                      ? "use --tls-mode require"
                      : "use TLS: `pawl certs` creates the files for --tls-cert, --tls-key and --tls-ca",
                  kInsecureVariable)});
}

bool serves_only_certificates(const Config& config) {
  return !config.is_insecure && exposed_client_port(config).has_value();
}

bool is_on_loopback(const Config& config) {
  return is_loopback(config.peer) && !exposed_client_port(config) &&
         std::ranges::all_of(std::views::values(config.members), is_loopback);
}

}  // namespace pawl::real
