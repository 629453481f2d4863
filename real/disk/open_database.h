#pragma once
// Opens RocksDB in a way that compiles with every supported version.

#include <rocksdb/db.h>
#include <rocksdb/version.h>

#include <cstdint>
#include <expected>
#include <memory>
#include <string>
#include <utility>

namespace pawl::real {

enum class DatabaseAccess : std::uint8_t { ReadOnly, ReadWrite };

inline std::expected<std::unique_ptr<rocksdb::DB>, rocksdb::Status> open_rocksdb(
    const rocksdb::Options& options, const std::string& path, DatabaseAccess access) {
#if ROCKSDB_MAJOR >= 10
  std::unique_ptr<rocksdb::DB> opened;
#else
  rocksdb::DB* opened = nullptr;
#endif
  const rocksdb::Status status = access == DatabaseAccess::ReadOnly
                                     ? rocksdb::DB::OpenForReadOnly(options, path, &opened)
                                     : rocksdb::DB::Open(options, path, &opened);
  if (!status.ok()) return std::unexpected(status);
  return std::unique_ptr<rocksdb::DB>(std::move(opened));
}

}  // namespace pawl::real
