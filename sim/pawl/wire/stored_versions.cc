#include "sim/pawl/wire/stored_versions.h"

#include <algorithm>
#include <utility>

#include "core/base/check.h"
#include "core/wire/block_reader.h"
#include "core/wire/row.h"

namespace pawl::sim {

void StoredVersions::apply(const store::VersionChanges& changes) {
  wire::BlockWriter writer(directory_, *this);
  const bool are_blocks_readable = writer.write(changes).has_value();
  PAWL_CHECK(are_blocks_readable);
  for (wire::BlockDirectory::Update& update : writer.take_updates()) directory_.apply(std::move(update));
}

void StoredVersions::add(const machine::StoreRow& row) {
  if (row.version) put(wire::encode_row_key(key_of(row)), wire::encode_row(row));
}

void StoredVersions::reopen(const std::map<machine::StoreRowKey, machine::StoreRow>& expected) {
  const auto is_version = [](const auto& it) { return it.second.version != nullptr; };
  auto next = std::ranges::find_if(expected, is_version);
  const auto compare = [&](std::string_view key, std::string_view value) {
    const bool is_expected_version =
        next != expected.end() && wire::decode_row(key, value) == machine::Row(next->second);
    PAWL_CHECK(is_expected_version);
    next = std::find_if(++next, expected.end(), is_version);
  };
  directory_ = {};
  wire::BlockReader reader;
  for (const auto& [key, value] : rows_) {
    const bool is_readable = reader.read(key, value, compare, &directory_).has_value();
    PAWL_CHECK(is_readable);
  }
  const bool has_all_versions = reader.finish() && next == expected.end();
  PAWL_CHECK(has_all_versions);
}

bool StoredVersions::has_own_row(const machine::StoreRowKey& key) const {
  return rows_.contains(wire::encode_row_key(key));
}

std::optional<std::string> StoredVersions::get(std::string_view key) {
  const auto found = rows_.find(key);
  return found == rows_.end() ? std::nullopt : std::optional(found->second);
}

std::optional<std::string> StoredVersions::seek(std::string_view key) {
  const auto found = rows_.lower_bound(key);
  return found == rows_.end() ? std::nullopt : std::optional(found->first);
}

void StoredVersions::put(std::string_view key, std::string_view value) {
  rows_.insert_or_assign(std::string(key), std::string(value));
}

void StoredVersions::erase(std::string_view key) {
  const bool is_stored = rows_.erase(std::string(key)) == 1;
  PAWL_CHECK(is_stored);
}

}  // namespace pawl::sim
