#include "core/machine/store/row_tracker.h"

#include <array>
#include <memory>
#include <utility>

#include "core/base/check.h"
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

Digest digest_of_version(std::string_view space, const store::Version& it) {
  Hasher hasher = begin_hash(RowKind::KeyVersion);
  hasher.add(space).add(it.key());
  if (const auto& large = it.large_value()) {
    const Digest value = store::value_digest(*large);
    hasher.add(std::uint64_t{large->bytes.size()}).add(value.high).add(value.low);
  } else {
    hasher.add(it.view());
  }
  hasher.add(it.position.revision);
  hasher.add(std::uint64_t{it.position.ordinal})
      .add(it.timestamp)
      .add(it.create_revision)
      .add(it.count)
      .add(it.expires().ns);
  if (it.moved_revision() != 0) hasher.add(it.moved_revision());
  if (it.borrowed_size() != 0)
    hasher.add(std::string_view("borrowed")).add(std::uint64_t{it.borrowed_size()});
  if (const auto& [offset, bytes] = it.patch(); !bytes.empty())
    hasher.add(std::string_view("patch")).add(std::uint64_t{offset}).add(bytes.view());
  if (it.session() != nullptr) add_to_hash(hasher, *it.session());
  return hasher.finish();
}

}  // namespace

/// These bytes are stored. Versions are ordered by position, so new rows mostly go to the end.
StoreRowKey key_of(const StoreRow& row) {
  if (row.version) return store::version_row_key(row.space, row.version->position);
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
  if (row.version) return digest_of_version(row.space, *row.version);
  Hasher hasher = begin_hash(RowKind::StoreRecord);
  add_to_hash(hasher, *row.record);
  return hasher.finish();
}

bool StoreRow::operator==(const StoreRow& other) const { return digest_of(*this) == digest_of(other); }

}  // namespace pawl::machine

namespace pawl::store {

machine::StoreRow row_of(commit::Record record) {
  return {.record = std::make_shared<const commit::Record>(std::move(record))};
}

machine::StoreRowKey version_row_key(std::string_view space, Position position) {
  std::string key;
  key.reserve(space.size() + 2 + sizeof position.revision + sizeof position.ordinal);
  key.append(1, 's').append(space).push_back('\0');
  return {machine::with_number(machine::with_number(std::move(key), position.revision), position.ordinal, 4)};
}

void RowTracker::add(machine::StoreRow row) {
  PAWL_CHECK(row.record != nullptr);
  restore(row);
  RecordChange& change = records_[key_of(row)];
  change.record = std::move(row.record);
}

void RowTracker::remove(const machine::StoreRow& row) {
  PAWL_CHECK(row.record != nullptr);
  digest_ = digest_.minus(digest_of(row));
  const auto change = records_.try_emplace(key_of(row), RecordChange{.was_stored = true}).first;
  // A row that was added and removed since the last checkpoint never reaches the disk.
  if (change->second.was_stored)
    change->second.record = nullptr;
  else
    records_.erase(change);
}

VersionChanges& RowTracker::versions_of(const std::string& space) {
  const auto [place, is_new] = versions_.try_emplace(space);
  if (is_new) place->second.space = space;
  return place->second;
}

void RowTracker::add(const std::string& space, VersionPtr version) {
  digest_ = digest_.plus(machine::digest_of_version(space, *version));
  const Position position = version->position;
  versions_of(space).add({position, std::move(version)});
}

void RowTracker::add(const std::string& space, std::vector<VersionPtr> versions) {
  std::vector<VersionChanges::Added> added;
  added.reserve(versions.size());
  for (VersionPtr& version : versions) {
    digest_ = digest_.plus(machine::digest_of_version(space, *version));
    const Position position = version->position;
    added.push_back({position, std::move(version)});
  }
  if (!std::ranges::is_sorted(added, {}, &VersionChanges::Added::position))
    std::ranges::sort(added, {}, &VersionChanges::Added::position);
  versions_of(space).merge(std::move(added));
}

void RowTracker::remove(const std::string& space, const Version& version) {
  digest_ = digest_.minus(machine::digest_of_version(space, version));
  versions_of(space).remove(version.position);
}

void RowTracker::take_changes(machine::RowChanges& changes) {
  for (auto& [key, change] : std::exchange(records_, {})) {
    if (change.record)
      changes.add(machine::StoreRow{.record = std::move(change.record)});
    else
      changes.remove(key);
  }
  for (auto& [space, versions] : std::exchange(versions_, {})) {
    versions.normalize();
    if (!versions.added.empty() || !versions.removed.empty()) changes.add(std::move(versions));
  }
}

}  // namespace pawl::store
