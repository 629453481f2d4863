#pragma once
// `pawl etcd import`: copies a running etcd into the space of the etcd port.

#include <expected>
#include <span>
#include <string>
#include <vector>

#include "real/cli/flags.h"
#include "real/grpc/program_session.h"

namespace pawl::real::cli {

struct EtcdCommand {
  /// As "host:port". Empty with `abandons`.
  std::vector<std::string> endpoints;
  bool uses_tls = false;
  tls::Files tls{};
  std::string user{};
  std::string password_file{};
  bool follows = false;
  bool is_dry_run = false;
  bool abandons = false;
};

/// `words` follow "etcd".
std::expected<Command, std::string> parse_etcd_command(std::span<const std::string> words);
/// Returns the exit code.
std::expected<int, Error> run_etcd_command(api::Session& session, const Flags& flags,
                                           const EtcdCommand& command);

}  // namespace pawl::real::cli
