#include "core/client/watch_backlog.h"

#include <algorithm>
#include <ranges>
#include <utility>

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

void extend(store::KeyRange& all, const store::KeyRange& keys) {
  all.start = std::min(all.start, keys.start);
  all.end = all.end.empty() || keys.end.empty() ? "" : std::max(all.end, keys.end);
}

}  // namespace

void Backlog::add(WatchId id, const WatchSpec& spec, EventPosition position) {
  PAWL_CHECK(!contains(id));
  const auto [entry, is_new] = cohorts_.try_emplace(position);
  Cohort& cohort = entry->second;
  if (is_new) {
    cohort.position = position;
    cohort.turn = ++last_turn_;
    cohort.keys = store::range_of(spec);
    by_turn_.emplace(cohort.turn, &cohort);
  }
  join(cohort, id, spec);
}

void Backlog::join(Cohort& cohort, WatchId id, const WatchSpec& spec) {
  cohort_of_[id] = &cohort;
  cohort.watchers.emplace(id, &spec);
  cohort.index.add(id, spec);
  extend(cohort.keys, store::range_of(spec));
  cohort.with_previous = cohort.with_previous || spec.with_previous;
}

void Backlog::remove(WatchId id) {
  const auto entry = cohort_of_.extract(id);
  if (entry.empty()) return;
  Cohort& cohort = *entry.mapped();
  cohort.index.remove(id, *cohort.watchers.extract(id).mapped());
  if (!cohort.watchers.empty()) return;
  by_turn_.erase(cohort.turn);
  cohorts_.erase(cohorts_.find(cohort.position));
}

WatchId Backlog::next_reader() {
  PAWL_CHECK(!empty());
  reads_oldest_position_ = !reads_oldest_position_;
  const Cohort& cohort = reads_oldest_position_ ? cohorts_.begin()->second : *by_turn_.begin()->second;
  return cohort.watchers.begin()->first;
}

void Backlog::widen(store::ReadEventsRequest& read) const {
  // In a ranged space, the keys of a read decide where it ends and whether it fails.
  if (store::is_ranged(read.space) || !kSeparateReadersMax.is_exceeded_by(cohort_of_.size())) return;
  store::KeyRange all = store::range_of(read);
  const auto first = cohorts_.lower_bound({read.revision, read.ordinal});
  for (const auto& [position, cohort] : std::ranges::subrange(first, cohorts_.end())) {
    extend(all, cohort.keys);
    read.with_previous = read.with_previous || cohort.with_previous;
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
  const auto first = cohorts_.lower_bound(start);
  for (const auto& [position, cohort] : std::ranges::subrange(first, cohorts_.end())) {
    if (position > (is_ranged ? start : end)) break;
    for (const auto& [id, spec] : cohort.watchers) {
      const store::KeyRange keys = store::range_of(*spec);
      if (spec->with_previous && !read.with_previous) continue;
      if (covers(read_keys, keys) && (!is_ranged || covers(keys, read_keys))) served.push_back(id);
    }
  }
  PAWL_SOMETIMES("client.watchers-share-a-read-of-the-history", !served.empty());
  return served;
}

const Backlog::Cohort* Backlog::largest_that_may_skip(const store::ReadEventsRequest& read,
                                                      const EventPage& page) const {
  // Moves of keys, lost events and the end of a revision that is partly read concern idle watchers too.
  if (store::is_ranged(read.space) || page.end.ordinal != 0) return nullptr;
  if (std::ranges::any_of(page.events, &store::Event::lost)) return nullptr;
  const store::KeyRange read_keys = store::range_of(read);
  const Cohort* largest = nullptr;
  const auto reached = std::ranges::subrange(cohorts_.lower_bound({read.revision, read.ordinal}),
                                             cohorts_.lower_bound(page.end));
  for (const auto& [position, cohort] : reached)
    if (position.ordinal == 0 && covers(read_keys, cohort.keys) &&
        (largest == nullptr || cohort.watchers.size() > largest->watchers.size()))
      largest = &cohort;
  return largest;
}

std::vector<WatchId> Backlog::skip_or_serve(const store::ReadEventsRequest& read, const EventPage& page) {
  const Cohort* largest = largest_that_may_skip(read, page);
  if (largest == nullptr) return served_by(read, page.end);
  Cohorts::node_type taken = cohorts_.extract(cohorts_.find(largest->position));
  Cohort& idle = taken.mapped();
  by_turn_.erase(idle.turn);
  // Those that may select an event stay at the old position.
  for (const store::Event& event : page.events) {
    for (const WatchId id : idle.index.candidates(event.entry->key)) {
      const WatchSpec& spec = *idle.watchers.extract(id).mapped();
      idle.index.remove(id, spec);
      cohort_of_.erase(id);
      add(id, spec, idle.position);
    }
  }
  std::vector<WatchId> served = served_by(read, page.end);
  PAWL_SOMETIMES("client.idle-watchers-skip-a-page", !idle.watchers.empty());
  if (!idle.watchers.empty()) put_back(std::move(taken), page.end);
  return served;
}

void Backlog::put_back(Cohorts::node_type cohort, EventPosition position) {
  Cohort& moved = cohort.mapped();
  if (const auto other = cohorts_.extract(position)) {
    by_turn_.erase(other.mapped().turn);
    for (const auto& [id, spec] : other.mapped().watchers) join(moved, id, *spec);
  }
  cohort.key() = moved.position = position;
  moved.turn = ++last_turn_;
  const auto inserted = cohorts_.insert(std::move(cohort)).position;
  by_turn_.emplace(last_turn_, &inserted->second);
}

}  // namespace pawl::client
