#include "real/disk/row_snapshot.h"

#include "real/disk/row_keys.h"

namespace pawl::real {

RowSnapshot::RowSnapshot(const RowStore& store) {
  rocksdb::ReadOptions options = row_keys::careful();
  options.fill_cache = false;
  rows_.reset(store.database_->NewIterator(options));
}

std::expected<wire::AppliedMark, Failure> RowSnapshot::mark(GroupId group) {
  const std::string key = row_keys::in_group(group, row_keys::kMark);
  rows_->Seek(key);
  if (!rows_->status().ok()) return std::unexpected(row_keys::damaged(rows_->status()));
  if (!rows_->Valid() || rows_->key() != key) return wire::AppliedMark{};
  const auto decoded = wire::decode_applied(row_keys::view(rows_->value()));
  if (!decoded) return std::unexpected(row_keys::damaged(decoded.error().detail));
  return *decoded;
}

std::expected<void, Failure> RowSnapshot::for_each(GroupId group, const Visit& visit) {
  const auto applied = mark(group);
  if (!applied) return std::unexpected(applied.error());
  const std::string prefix = row_keys::prefix_of(group, applied->is_second_range);
  for (rows_->Seek(prefix); rows_->Valid() && rows_->key().starts_with(prefix); rows_->Next())
    if (!visit(row_keys::view(rows_->key()).substr(prefix.size()), row_keys::view(rows_->value()))) break;
  if (!rows_->status().ok()) return std::unexpected(row_keys::damaged(rows_->status()));
  return {};
}

}  // namespace pawl::real
