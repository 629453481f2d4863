#include "core/machine/ranges/transfer.h"

#include <algorithm>

#include "core/base/check.h"
#include "core/base/marks.h"
#include "core/machine/ranges/range_table.h"
#include "core/machine/ranges/routing.h"
#include "core/machine/store/validate.h"

namespace pawl::ranges {
namespace {

void record_owner(const RangeEditor& editor, const commit::RangeTransfer& transfer) {
  // The home group has had records since the move was requested.
  if (editor.table().is_empty()) editor.put({.is_own = false, .is_home = false});
  editor.cut(transfer.start, false);
  editor.cut(transfer.end, true);
  for (Range& range : editor.table().overlapping({transfer.start, transfer.end})) {
    range.owner = transfer.destination;
    range.is_own = transfer.receiver == transfer.destination;
    range.moved_at = editor.timestamp;
    range.moved_from = transfer.source;
    if (range.moving_to == range.owner) range.moving_to.reset();
    editor.put(range);
  }
  if (const auto lower = editor.ending_at(transfer.start); lower && lower->has_temporary_end)
    editor.merge_at(transfer.start);
}

/// The old versions stay in the source's history, for watches and historical reads.
void remove_moved_keys(const RangeEditor& editor, const commit::RangeTransfer& transfer) {
  std::vector<std::string> names;
  editor.keys.space(transfer.space)
      .for_each_live({transfer.start, transfer.end}, [&](const store::VersionPtr& it) {
        names.emplace_back(it->key());
        return true;
      });
  for (std::string& name : names)
    editor.keys.add(
        transfer.space,
        {.key = std::move(name), .timestamp = editor.timestamp, .moved_revision = editor.timestamp});
}

void add_moved_key(const RangeEditor& editor, const commit::MovedKey& key, ClusterTime now) {
  // Groups have different cluster times. The remaining time was rounded down, and a key never expires early.
  store::Lifetime lifetime;
  if (key.ttl_ms != 0) lifetime.expires = now + milliseconds(static_cast<std::int64_t>(key.ttl_ms) + 1);
  PAWL_SOMETIMES("ranges.expiring-key-moves", key.ttl_ms != 0);
  editor.keys.add(editor.space, {.key = key.key,
                                 .value = Bytes(key.value),
                                 .timestamp = editor.timestamp,
                                 .create_revision = std::min(key.create_revision, editor.timestamp),
                                 .count = key.version,
                                 .lifetime = lifetime,
                                 .moved_revision = key.revision});
}

}  // namespace

bool is_valid(const commit::RangeTransfer& transfer) {
  constexpr std::uint64_t kRemainingMsMax = 3'200'000'000'000;
  const store::KeyRange range{transfer.start, transfer.end};
  const auto is_valid_key = [&](const commit::MovedKey& it) {
    return !it.key.empty() && it.key.size() <= store::kKeySizeMax && range.contains(it.key) &&
           it.value.size() <= store::kValueBytesMax && it.ttl_ms <= kRemainingMsMax &&
           std::min(it.revision, it.version) != 0 &&
           std::max(it.revision, it.version) <= store::kTimestampMax;
  };
  return store::is_ranged(transfer.space) && machine::validate_space(transfer.space) &&
         range.contains(range.start) &&
         std::max(range.start.size(), range.end.size()) <= store::kKeySizeMax &&
         transfer.source != transfer.destination && std::ranges::all_of(transfer.keys, is_valid_key);
}

bool owns_all(const store::KeyTable& keys, const machine::Transaction& part) {
  bool owns = true;
  for_each_use(part, [&](const auto& use) {
    owns = owns && RangeTable(keys, store::selection_of(use).space).owns(store::range_of(use));
  });
  PAWL_SOMETIMES("ranges.write-reaches-a-former-owner", !owns);
  return owns;
}

bool owns_key(const store::KeyTable& keys, const machine::Request& write) {
  const store::Step& step = *std::get<machine::StoreOperation>(write.operation).step;
  const bool owns = RangeTable(keys, store::selection_of(step).space).owns(store::range_of(step));
  PAWL_SOMETIMES("ranges.direct-write-reaches-a-former-owner", !owns);
  return owns;
}

const store::ScanKeysReply* page_in(const commit::Vote& vote) {
  const machine::Outcome& outcome = *vote.then_branch->outcome;
  if (!outcome) return nullptr;
  const auto& answers = std::get<machine::Transacted>(*outcome).answers;
  return answers.empty() ? nullptr : store::reply_as<store::ScanKeysReply>(answers.front());
}

std::vector<commit::RemainingTime> lifetimes_of(const store::Reader& reader, const std::string& space,
                                                const commit::Vote& vote) {
  std::vector<commit::RemainingTime> lifetimes;
  if (const store::ScanKeysReply* page = page_in(vote))
    for (const store::KeyValue& entry : page->entries)
      if (const store::Version* version = reader.keys.find(space, entry.key))
        lifetimes.push_back({reader.entry_of(*version, false).ttl_ms});
  return lifetimes;
}

void apply_transfer(store::KeyTable& keys, const commit::RangeTransfer& transfer, std::uint64_t timestamp,
                    ClusterTime now) {
  const RangeEditor editor{keys, transfer.space, timestamp};
  PAWL_FAULT_POINT("ranges.transfer-is-applied");
  record_owner(editor, transfer);
  PAWL_CHECK(editor.table().owns({transfer.start, transfer.end}) ==
             (transfer.receiver == transfer.destination));
  if (transfer.receiver == transfer.source) remove_moved_keys(editor, transfer);
  for (const commit::MovedKey& key : transfer.keys) add_moved_key(editor, key, now);
}

}  // namespace pawl::ranges
