#pragma once
// --storage and --data.

#include <fmt/format.h>

#include "real/options/config.h"
#include "real/options/config.pb.h"

namespace pawl::real {

inline std::expected<void, std::string> read_storage_options(const ConfigFile& given, Config& config) {
  const auto storage = parse_storage(given.storage());
  if (!storage)
    return std::unexpected(
        fmt::format("--storage: invalid value '{}'; use rocksdb, sqlite or memory", given.storage()));
  config.storage = *storage;
  if (given.has_data() && given.data().empty())
    return std::unexpected("--data: the data directory path is empty");
  if (given.has_data() || config.storage == StorageKind::Memory) config.data = given.data();
  return {};
}

}  // namespace pawl::real
