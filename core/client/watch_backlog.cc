#include "core/client/watch_backlog.h"

#include <algorithm>
#include <ranges>

#include "core/base/check.h"
#include "core/base/marks.h"
#include "core/base/tunable.h"

namespace pawl::client {
namespace {

/// Skipping a change costs much less than returning it, so a few watchers read faster alone.
const tunable::Limit kSeparateReadersMax({"limit.watchers-that-catch-up-alone", 8, 0, 1});

bool covers(const store::KeyRange& outer, const store::KeyRange& inner) {
  return outer.start <= inner.start && (outer.end.empty() || (!inner.end.empty() && inner.end <= outer.end));
}

}  // namespace

void Backlog::add(WatchId id, const WatchSpec& spec, EventPosition position) {
  const bool is_new = entries_.emplace(id, Entry{&spec, position, ++last_turn_}).second;
  PAWL_CHECK(is_new);
  by_position_.emplace(position, id);
  by_turn_.emplace(last_turn_, id);
}

void Backlog::remove(WatchId id) {
  const auto entry = entries_.extract(id);
  if (entry.empty()) return;
  by_position_.erase({entry.mapped().position, id});
  by_turn_.erase(entry.mapped().turn);
}

WatchId Backlog::next_reader() {
  PAWL_CHECK(!empty());
  reads_oldest_position_ = !reads_oldest_position_;
  return reads_oldest_position_ ? by_position_.begin()->second : by_turn_.begin()->second;
}

void Backlog::widen(store::ReadEventsRequest& read) const {
  // In a ranged space, the keys of a read decide where it ends and whether it fails.
  if (store::is_ranged(read.space) || !kSeparateReadersMax.is_exceeded_by(entries_.size())) return;
  store::KeyRange all = store::range_of(read);
  const auto first = by_position_.lower_bound({{read.revision, read.ordinal}, {}});
  for (const auto& [position, id] : std::ranges::subrange(first, by_position_.end())) {
    const WatchSpec& spec = *entries_.at(id).spec;
    const store::KeyRange keys = store::range_of(spec);
    all.start = std::min(all.start, keys.start);
    all.end = all.end.empty() || keys.end.empty() ? "" : std::max(all.end, keys.end);
    read.with_previous = read.with_previous || spec.with_previous;
  }
  // A prefix with a {tag} names the group. Without it, the request's own field does.
  read.prefix.clear();
  read.start = std::move(all.start);
  read.end = std::move(all.end);
}

std::vector<WatchId> Backlog::served_by(const store::ReadEventsRequest& read, EventPosition end) const {
  const EventPosition start{read.revision, read.ordinal};
  const store::KeyRange read_keys = store::range_of(read);
  const bool is_ranged = store::is_ranged(read.space);
  std::vector<WatchId> served;
  const auto first = by_position_.lower_bound({start, {}});
  for (const auto& [position, id] : std::ranges::subrange(first, by_position_.end())) {
    if (position > (is_ranged ? start : end)) break;
    const WatchSpec& spec = *entries_.at(id).spec;
    const store::KeyRange keys = store::range_of(spec);
    if (spec.with_previous && !read.with_previous) continue;
    if (covers(read_keys, keys) && (!is_ranged || covers(keys, read_keys))) served.push_back(id);
  }
  PAWL_SOMETIMES("client.watchers-share-a-read-of-the-history", !served.empty());
  return served;
}

}  // namespace pawl::client
