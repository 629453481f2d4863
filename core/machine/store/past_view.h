// A space as it was at a revision, from its own history and from the recent history.
#pragma once

#include <cstdint>
#include <deque>
#include <expected>
#include <map>
#include <optional>
#include <ranges>
#include <string>
#include <string_view>
#include <utility>

#include "core/machine/store/key_table.h"
#include "core/machine/store/reader.h"

namespace pawl::store {

/// Without a time to live, which would make a historical read unrepeatable.
inline KeyValue past_entry(const Version& version, Bytes value) {
  return {.key = std::string(version.key()),
          .value = std::move(value),
          .revision = version.revision(),
          .create_revision = version.create_revision,
          .version = version.count,
          .timestamp = version.written_at(),
          .session = version.lifetime().session,
          .size = version.size()};
}

/// A version of the space, or of its recent history.
struct Found {
  const Version* version = nullptr;
  bool is_kept = false;

  /// None if the recent history has given up the value.
  std::optional<KeyValue> entry(const Space& space, bool with_value = true) const {
    if (!with_value) return past_entry(*version, {});
    if (!is_kept) return past_entry(*version, space.value_of(*version));
    if (RecentHistory::is_missing(*version)) return std::nullopt;
    return past_entry(*version, RecentHistory::value_of(*version));
  }
};

using KeptChanges = std::ranges::subrange<std::deque<RecentHistory::Kept>::const_iterator>;

/// The keys of a space at a revision.
struct PastView {
  const Space& space;
  std::uint64_t revision = 0;
  /// The later changes that the space has dropped.
  KeptChanges dropped{};

  Found find(const std::string& key, Work& work) const {
    for (const RecentHistory::Kept& it : dropped) {
      work.charge();
      if (it.change.current->key() == key) return {if_live(it.change.previous.get()), true};
    }
    return {space.at_revision(space.newest(key), revision)};
  }

  /// Calls `visit` with a key and its version, which may be null, in key order until it returns false.
  void for_each(const KeyRange& range, Work& work, const auto& visit) const {
    const auto visit_newest = [&](const VersionPtr& it) {
      return visit(it->key(), Found{space.at_revision(it.get(), revision)});
    };
    if (dropped.empty()) return space.for_each_at(range, revision, work, visit_newest);
    work.charge(dropped.size());
    std::map<std::string_view, const Change*> first_changes;
    for (const RecentHistory::Kept& it : dropped)
      if (range.contains(it.change.current->key()))
        first_changes.try_emplace(it.change.current->key(), &it.change);
    auto next = first_changes.begin();
    bool goes_on = true;
    const auto visit_next = [&] {
      const Change& change = *(next++)->second;
      goes_on = visit(change.current->key(), Found{if_live(change.previous.get()), true});
    };
    space.for_each(range, [&](const VersionPtr& it) {
      const bool is_dropped = first_changes.contains(it->key());
      while (goes_on && next != first_changes.end() && next->first <= it->key()) visit_next();
      return goes_on = goes_on && (is_dropped || visit_newest(it));
    });
    while (goes_on && next != first_changes.end()) visit_next();
  }

  std::uint64_t count(const KeyRange& range, Work& work) const {
    if (dropped.empty()) return space.count_at(range, revision, work);
    std::uint64_t count = 0;
    for_each(range, work, [&](std::string_view, Found found) {
      if (found.version != nullptr) ++count;
      return work.charge();
    });
    return count;
  }

  std::unexpected<Error> value_is_gone() const { return std::unexpected(compacted(space.head().first_read)); }
};

}  // namespace pawl::store
