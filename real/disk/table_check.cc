#include "real/disk/table_check.h"

#include <rocksdb/db.h>
#include <rocksdb/env.h>

#include <algorithm>
#include <atomic>
#include <cstdint>
#include <expected>
#include <future>
#include <memory>
#include <vector>

#include "core/wire/crc32c.h"
#include "real/disk/open_database.h"
#include "real/disk/store_options.h"

namespace pawl::real {
namespace {

using Table = rocksdb::LiveFileMetaData;

/// As the manifest has them. The database is made to look for them where none is, and not to mind.
std::expected<std::vector<Table>, rocksdb::Status> tables_named_in(const std::string& path) {
  rocksdb::Options options = store_options([](const Failure&) {});
  options.db_paths.emplace_back(path + "/nowhere", UINT64_MAX);
  options.paranoid_checks = false;
  options.skip_stats_update_on_db_open = true;
  const auto database = open_rocksdb(options, path, DatabaseAccess::ReadOnly);
  if (!database) return std::unexpected(database.error());
  std::vector<Table> tables;
  (*database)->GetLiveFilesMetaData(&tables);
  return tables;
}

rocksdb::Status check_table(const std::string& file, const std::string& wanted) {
  std::unique_ptr<rocksdb::SequentialFile> bytes;
  if (rocksdb::Env::Default()->FileExists(file).IsNotFound()) return {};
  if (auto opened = rocksdb::Env::Default()->NewSequentialFile(file, &bytes, {}); !opened.ok()) return opened;
  // Debian's RocksDB computes the same without the processor's instruction for it.
  std::uint32_t checksum = 0;
  std::string buffer(256U << 10U, '\0');
  rocksdb::Slice piece;
  do {
    if (auto read = bytes->Read(buffer.size(), &piece, buffer.data()); !read.ok()) return read;
    checksum = wire::crc32c(checksum, piece.ToStringView());
  } while (!piece.empty());
  if (as_in_manifest(checksum) == wanted) return {};
  return rocksdb::Status::Corruption(file, "checksum mismatch");
}

}  // namespace

rocksdb::Status check_tables(const std::string& path) {
  auto named = tables_named_in(path);
  if (!named) return named.error();
  std::vector<Table>& tables = *named;
  // Two threads take them in turn, and end at about the same time.
  std::ranges::sort(tables, std::greater{}, &Table::size);
  std::atomic<std::size_t> next = 0;
  const auto check_some = [&] {
    rocksdb::Status status;
    for (std::size_t i = next++; status.ok() && i < tables.size(); i = next++)
      status = check_table(path + tables[i].name, tables[i].file_checksum);
    return status;
  };
  auto other = std::async(std::launch::async, check_some);
  for (const rocksdb::Status& status : {check_some(), other.get()})
    if (!status.ok()) return status;
  return {};
}

}  // namespace pawl::real
