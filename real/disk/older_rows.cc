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
  const rocksdb::SequenceNumber before = database_->GetLatestSequenceNumber();
  if (auto given = give_groups_and_slots(); !given) return given;
  if (auto given = give_pages(); !given) return given;
  return database_->GetLatestSequenceNumber() == before ? std::expected<void, Failure>() : flush();
}

/// Format 3 had neither.
std::expected<void, Failure> RowStore::give_groups_and_slots() {
  const std::unique_ptr<rocksdb::Iterator> it(database_->NewIterator(careful()));
  for (it->Seek(kMark); it->Valid();) {
    rocksdb::WriteBatch batch;
    for (int count = 0; count < kMigratedAtOnce && it->Valid(); ++count, it->Next()) {
      const auto key = current_key(view(it->key()));
      if (!key) return std::unexpected(damaged(key.error().detail));
      batch.Put(*key, it->value()).PermitUncheckedError();
      batch.Delete(it->key()).PermitUncheckedError();
    }
    if (auto written = write(batch); !written) return written;
  }
  if (!it->status().ok()) return std::unexpected(damaged(it->status()));
  return {};
}

/// In format 2 each remembered request was a row of its own.
std::expected<void, Failure> RowStore::give_pages() {
  const std::string prefix = prefix_of(kFirstGroup, is_second_range(kFirstGroup));
  const std::unique_ptr<rocksdb::Iterator> it(database_->NewIterator(careful()));
  const auto key = [&] { return view(it->key()).substr(prefix.size()); };
  const auto is_loose = [&] {
    return it->Valid() && it->key().starts_with(prefix) && wire::order_in_key(key());
  };
  for (it->Seek(prefix + wire::encode_row_key(machine::RequestRowKey{0})); is_loose();) {
    PendingRows rows;
    rocksdb::WriteBatch batch;
    for (int count = 0; count < kMigratedAtOnce && is_loose(); ++count, it->Next()) {
      const auto row = wire::decode_row(key(), view(it->value()));
      if (!row) return std::unexpected(damaged(row.error().detail));
      rows.add(*row);
      batch.Delete(it->key()).PermitUncheckedError();
    }
    if (auto added = put(rows, prefix, batch); !added) return added;
    if (auto written = write(batch); !written) return written;
  }
  if (!it->status().ok()) return std::unexpected(damaged(it->status()));
  return {};
}

}  // namespace pawl::real
