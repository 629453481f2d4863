#include "core/machine/store/row_tracker.h"

#include <algorithm>
#include <array>
#include <memory>
#include <numeric>
#include <utility>

#include "core/base/overloaded.h"
#include "core/machine/kinds.h"
#include "core/machine/store/cold_value.h"
#include "core/machine/store/fields.h"
#include "core/machine/store/version.h"

namespace pawl::machine {
namespace {

/// Big-endian, so that keys sort by number.
std::string with_number(std::string key, std::uint64_t number, std::size_t bytes = 8) {
  std::array<char, sizeof number> digits{};
  for (std::size_t at = digits.size(); at-- > 0; number >>= 8U) digits[at] = static_cast<char>(number);
  key.append(digits.data() + digits.size() - bytes, bytes);
  return key;
}

std::string space_row_key(const std::string& space) { return 's' + space + '\0'; }

StoreRowKey version_row_key(const std::string& space, store::Position position) {
  std::string key;
  key.reserve(space.size() + 2 + sizeof position.revision + sizeof position.ordinal);
  key.append(1, 's').append(space).push_back('\0');
  return {with_number(with_number(std::move(key), position.revision), position.ordinal, 4)};
}

}  // namespace

/// These bytes are stored. Versions are ordered by position, so new rows mostly go to the end.
StoreRowKey key_of(const StoreRow& row) {
  if (row.version) return version_row_key(row.space, row.version->position);
  return {std::visit(
      Overloaded{[](const commit::StoreHead&) { return std::string("a"); },
                 [](const commit::LedgerHead&) { return std::string("b"); },
                 [](const commit::Finish& it) { return with_number(with_number("d", it.group), it.number); },
                 [](const commit::ReservedRevisions&) { return std::string("e"); },
                 [](const commit::Fence& it) { return with_number("f", it.group); },
                 [](const commit::Hold& it) { return with_number("h", it.number); },
                 [](const commit::QueuedRequest& it) { return with_number("q", it.ticket); },
                 [](const commit::SpaceHead& it) { return space_row_key(it.name); }},
      row.record->value)};
}

Digest digest_of(const StoreRow& row) {
  Hasher hasher = begin_hash(row.version ? RowKind::KeyVersion : RowKind::StoreRecord);
  if (!row.version) {
    add_to_hash(hasher, *row.record);
    return hasher.finish();
  }
  const store::Version& it = *row.version;
  hasher.add(row.space).add(it.key);
  if (it.value.size() <= store::kSmallValueBytesMax) {
    hasher.add(it.value.view());
  } else {
    const Digest value = store::value_digest(it.value);
    hasher.add(std::uint64_t{it.value.size()}).add(value.high).add(value.low);
  }
  hasher.add(it.position.revision);
  hasher.add(std::uint64_t{it.position.ordinal})
      .add(it.timestamp)
      .add(it.create_revision)
      .add(it.count)
      .add(it.expires().ns);
  if (it.moved_revision != 0) hasher.add(it.moved_revision);
  if (it.session() != nullptr) add_to_hash(hasher, *it.session());
  return hasher.finish();
}

bool StoreRow::operator==(const StoreRow& other) const { return digest_of(*this) == digest_of(other); }

}  // namespace pawl::machine

namespace pawl::store {

machine::StoreRow row_of(commit::Record record) {
  return {.record = std::make_shared<const commit::Record>(std::move(record))};
}

RowTracker::RowId RowTracker::id_of(const machine::StoreRow& row) {
  return row.version ? RowId{row.version->position, row.space} : RowId{{}, key_of(row).bytes};
}

void RowTracker::add(machine::StoreRow row) {
  restore(row);
  RowId id = id_of(row);
  changes_.push_back({std::move(id), std::move(row)});
}

void RowTracker::remove(const machine::StoreRow& row) {
  digest_ = digest_.minus(digest_of(row));
  // A large version that no checkpoint has taken yet is freed now; small appends can make thousands of them.
  constexpr std::size_t kLargeValueBytes = 16U << 10U;
  if (row.version && row.version->value.size() >= kLargeValueBytes) {
    const auto added =
        std::ranges::find_if(changes_, [&](const Change& it) { return it.row.version == row.version; });
    if (added != changes_.end()) {
      changes_.erase(added);
      return;
    }
  }
  changes_.push_back({id_of(row), {}});
}

void RowTracker::undo_add() {
  digest_ = digest_.minus(digest_of(changes_.back().row));
  changes_.pop_back();
}

void RowTracker::take_changes(machine::RowChanges& changes) {
  std::vector<Change> all = std::exchange(changes_, {});
  std::vector<std::size_t> order(all.size());
  std::iota(order.begin(), order.end(), std::size_t{0});
  std::ranges::sort(
      order, [&](std::size_t a, std::size_t b) { return std::tie(all[a].id, a) < std::tie(all[b].id, b); });
  const auto is_removal = [](const Change& it) { return !it.row.version && !it.row.record; };
  for (std::size_t first = 0, last = 0; first < order.size(); first = ++last) {
    while (last + 1 < order.size() && all[order[last + 1]].id == all[order[first]].id) ++last;
    Change& newest = all[order[last]];
    // A row that was added and removed since the last checkpoint never reaches the disk.
    if (!is_removal(newest))
      changes.add(std::move(newest.row));
    else if (is_removal(all[order[first]]))
      changes.remove(newest.id.position == Position{}
                         ? machine::StoreRowKey{std::move(newest.id.name)}
                         : machine::version_row_key(newest.id.name, newest.id.position));
  }
}

}  // namespace pawl::store
