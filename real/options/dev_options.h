#pragma once
// --dev: the defaults of a throwaway server for tests.

#include <expected>
#include <optional>
#include <string>

#include "real/options/config.pb.h"

namespace pawl::real {

/// Returns `given` with those defaults. Refuses what would involve other nodes, or keep data anywhere but in
/// `directory`, which is that of --dev-data.
inline std::expected<ConfigFile, std::string> with_dev_defaults(const ConfigFile& given,
                                                                const std::optional<std::string>& directory) {
  if (directory && (directory->empty() || given.has_data() || given.has_storage()))
    return std::unexpected("--dev-data needs a directory, and cannot be combined with --data or --storage");
  if (given.has_data() || (given.has_storage() && given.storage() != "memory"))
    return std::unexpected("--dev keeps its data in memory and cannot be combined with --data or --storage");
  if (!given.members().empty() || !given.join().empty())
    return std::unexpected("--dev runs a single node and cannot be combined with --members or --join");
  const std::string free_port = "127.0.0.1:0";
  ConfigFile file;
  if (directory)
    file.set_data(*directory);
  else
    file.set_storage("memory");
  file.set_alone(true);
  file.set_force_bootstrap(true);
  file.set_log("warn");
  for (std::string* address : {file.mutable_peer(), file.mutable_grpc(), file.mutable_resp(),
                               file.mutable_rest(), file.mutable_etcd(), file.mutable_http()})
    *address = free_port;
  file.MergeFrom(given);
  return file;
}

}  // namespace pawl::real
