#include "real/disk/row_snapshot.h"

#include "real/disk/row_keys.h"

namespace pawl::real {

RowSnapshot::RowSnapshot(const RowStore& store) : rows_(store.backend().snapshot()) {}

std::expected<wire::AppliedMark, Failure> RowSnapshot::mark(GroupId group) {
  const std::string key = row_keys::in_group(group, row_keys::kMark);
  rows_->seek(key);
  if (!rows_->status()) return std::unexpected(row_keys::damaged(rows_->status().error()));
  if (!rows_->valid() || rows_->key() != key) return wire::AppliedMark{};
  const auto decoded = wire::decode_applied(rows_->value());
  if (!decoded) return std::unexpected(row_keys::damaged(decoded.error().detail));
  return *decoded;
}

std::expected<void, Failure> RowSnapshot::for_each(GroupId group, const Visit& visit) {
  const auto applied = mark(group);
  if (!applied) return std::unexpected(applied.error());
  const std::string prefix = row_keys::prefix_of(group, applied->is_second_range);
  wire::BlockReader reader;
  bool goes_on = true;
  const auto visit_row = [&](std::string_view key, std::string_view value) {
    goes_on = goes_on && visit(key, value);
  };
  for (rows_->seek(prefix); rows_->valid() && rows_->key().starts_with(prefix); rows_->next()) {
    if (const auto split = reader.read(rows_->key().substr(prefix.size()), rows_->value(), visit_row); !split)
      return std::unexpected(row_keys::damaged(split.error().detail));
    if (!goes_on) break;
  }
  if (!rows_->status()) return std::unexpected(row_keys::damaged(rows_->status().error()));
  if (const auto finished = reader.finish(); !finished)
    return std::unexpected(row_keys::damaged(finished.error().detail));
  return {};
}

}  // namespace pawl::real
