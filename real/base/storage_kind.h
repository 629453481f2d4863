#pragma once
// The values of --storage.

#include <array>
#include <cstdint>
#include <optional>
#include <string_view>
#include <utility>

namespace pawl::real {

enum class StorageKind : std::uint8_t { RocksDb, Sqlite, Memory };

constexpr std::string_view storage_name(StorageKind kind) {
  constexpr std::array<std::string_view, 3> kNames{"rocksdb", "sqlite", "memory"};
  return kNames.at(std::to_underlying(kind));
}

constexpr std::optional<StorageKind> parse_storage(std::string_view name) {
  for (const StorageKind kind : {StorageKind::RocksDb, StorageKind::Sqlite, StorageKind::Memory})
    if (storage_name(kind) == name) return kind;
  return std::nullopt;
}

}  // namespace pawl::real
