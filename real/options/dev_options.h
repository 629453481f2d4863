#pragma once
// --dev: the defaults of a throwaway server for tests.

#include <expected>
#include <string>

#include "real/options/config.pb.h"

namespace pawl::real {

/// Returns `given` with those defaults. Refuses what would keep data or involve other nodes.
inline std::expected<ConfigFile, std::string> with_dev_defaults(const ConfigFile& given) {
  if (given.has_data() || (given.has_storage() && given.storage() != "memory"))
    return std::unexpected("--dev keeps its data in memory and cannot be combined with --data or --storage");
  if (!given.members().empty() || !given.join().empty())
    return std::unexpected("--dev runs a single node and cannot be combined with --members or --join");
  const std::string free_port = "127.0.0.1:0";
  ConfigFile file;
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
