// What earlier versions wrote is brought into the form that this one writes. Each step is whole, and a start
// reads every mixture of old and new and goes on with the rest. The rest of RowStore (real/disk/row_store.h).

#include <memory>
#include <utility>

#include "real/disk/row_keys.h"
#include "real/disk/row_store.h"

namespace pawl::real {
namespace {

using namespace row_keys;

constexpr int kMigratedAtOnce = 10'000;

/// The key under which that lies now which lay under this one.
std::expected<std::string, wire::WireError> current_key(std::string_view old) {
  if (old == kMark || wire::decode_page_key(old.substr(1))) return in_group(kFirstGroup, old);
  const auto key = wire::decode_row_key(old.substr(1));
  if (!key) return std::unexpected(key.error());
  return in_group(kFirstGroup, old.substr(0, 1)) + wire::encode_row_key(*key);
}

}  // namespace

std::expected<void, Failure> RowStore::make_current() {
  const std::uint64_t before = batches_written_;
  if (auto given = give_groups_and_slots(); !given) return given;
  if (auto given = give_pages(); !given) return given;
  return batches_written_ == before ? std::expected<void, Failure>() : flush();
}

/// Format 3 had neither.
std::expected<void, Failure> RowStore::give_groups_and_slots() {
  const auto it = backend_->snapshot();
  for (it->seek(kMark); it->valid();) {
    const auto batch = backend_->batch(0);
    for (int count = 0; count < kMigratedAtOnce && it->valid(); ++count, it->next()) {
      const auto key = current_key(it->key());
      if (!key) return std::unexpected(damaged(key.error().detail));
      batch->put(*key, it->value());
      batch->erase(it->key());
    }
    if (auto written = write(*batch); !written) return written;
  }
  if (!it->status()) return std::unexpected(damaged(it->status().error()));
  return {};
}

/// In format 2 each remembered request was a row of its own.
std::expected<void, Failure> RowStore::give_pages() {
  const std::string prefix = prefix_of(kFirstGroup, is_second_range(kFirstGroup));
  const auto it = backend_->snapshot();
  const auto key = [&] { return it->key().substr(prefix.size()); };
  const auto is_loose = [&] {
    return it->valid() && it->key().starts_with(prefix) && wire::order_in_key(key());
  };
  for (it->seek(prefix + wire::encode_row_key(machine::RequestRowKey{0})); is_loose();) {
    PendingRows rows;
    const auto batch = backend_->batch(0);
    for (int count = 0; count < kMigratedAtOnce && is_loose(); ++count, it->next()) {
      const auto row = wire::decode_row(key(), it->value());
      if (!row) return std::unexpected(damaged(row.error().detail));
      rows.add(*row);
      batch->erase(it->key());
    }
    if (auto added = put(rows, prefix, *batch); !added) return added;
    if (auto written = write(*batch); !written) return written;
  }
  if (!it->status()) return std::unexpected(damaged(it->status().error()));
  return {};
}

}  // namespace pawl::real
