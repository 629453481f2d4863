#include "real/offline/format1/database.h"

#include <fmt/format.h>

#include <memory>
#include <string_view>
#include <utility>

#include "core/wire/entry.h"
#include "core/wire/field_reader.h"
#include "core/wire/fixed_width.h"
#include "real/disk/open_database.h"
#include "real/disk/store_options.h"
#include "real/offline/format1/wal_check.h"

namespace pawl::real::format1 {
namespace {

using Checked = std::expected<void, std::string>;

std::expected<raft::LogPosition, std::string> read_base(rocksdb::DB& database) {
  std::string bytes;
  const rocksdb::Status status = database.Get(rocksdb::ReadOptions(), "mbase", &bytes);
  if (!status.ok() && !status.IsNotFound()) return std::unexpected(status.ToString());
  wire::FieldReader fields(bytes);
  const raft::LogPosition base{.term = {fields.varint(1)}, .index = {fields.varint(2)}};
  if (!fields.rest().empty()) return std::unexpected("the start of the log is invalid");
  return base;
}

Checked add_entry(std::string_view value, Database& to) {
  auto entry = wire::decode_entry(value);
  if (!entry) return std::unexpected(entry.error().detail);
  if (entry->index != to.last.index.next() || entry->term < to.last.term)
    return std::unexpected(fmt::format("the log is broken after entry {}", to.last.index.value));
  to.last = {entry->term, entry->index};
  to.log.push_back(*std::move(entry));
  return {};
}

Checked add_pair(std::string_view key, std::string_view value, Database& to) {
  if (key.starts_with('l')) return add_entry(value, to);
  if (key.starts_with('r')) {
    auto row = wire::decode_row(key.substr(1), value);
    if (!row) return std::unexpected(row.error().detail);
    to.rows.push_back(*std::move(row));
  } else if (key == "mapplied") {
    const auto applied = wire::decode_applied(value);
    if (!applied) return std::unexpected(applied.error().detail);
    to.applied = *applied;
  }
  return {};
}

}  // namespace

std::expected<Database, std::string> read_database(const std::string& path) {
  if (const auto checked = check_wal(path); !checked) return std::unexpected(checked.error());
  rocksdb::Options options = store_options([](const Failure&) {});
  // The default mode stops silently at the first corrupt record.
  options.wal_recovery_mode = rocksdb::WALRecoveryMode::kTolerateCorruptedTailRecords;
  options.track_and_verify_wals_in_manifest = true;
  const auto opened = open_rocksdb(options, path, DatabaseAccess::ReadOnly);
  if (!opened) return std::unexpected(opened.error().ToString());
  const auto base = read_base(**opened);
  if (!base) return std::unexpected(base.error());

  Database database;
  database.last = *base;
  std::string first_key = "l";
  wire::append_ordered(first_key, base->index.value + 1);
  const std::unique_ptr<rocksdb::Iterator> pair((*opened)->NewIterator(rocksdb::ReadOptions()));
  for (pair->Seek(first_key); pair->Valid(); pair->Next()) {
    if (const auto added = add_pair(pair->key().ToStringView(), pair->value().ToStringView(), database);
        !added)
      return std::unexpected(added.error());
  }
  if (!pair->status().ok()) return std::unexpected(pair->status().ToString());
  if (database.applied.index < base->index || database.applied.index > database.last.index) {
    return std::unexpected(fmt::format("the checkpoint is at entry {}, but the log covers entries {} to {}",
                                       database.applied.index.value, base->index.value,
                                       database.last.index.value));
  }
  return database;
}

}  // namespace pawl::real::format1
