#include "core/machine/store/reader.h"

#include <algorithm>
#include <compare>
#include <iterator>
#include <optional>
#include <ranges>
#include <utility>

#include "core/base/marks.h"
#include "core/base/tunable.h"
#include "core/machine/name_kinds.h"
#include "core/machine/ranges/directory.h"
#include "core/machine/ranges/range_table.h"
#include "core/machine/ranges/routing.h"
#include "core/machine/refuse.h"
#include "core/machine/store/decimal.h"
#include "core/machine/store/importing.h"
#include "core/machine/store/past_view.h"
#include "core/machine/store/values_query.h"
#include "core/machine/streams/streams.h"

namespace pawl::store {
namespace {

const tunable::Limit kEventsPerPage({"limit.events-per-page", 2048, 1, 4});
/// Bounds the work of a poll whose range matches few changes.
const tunable::Limit kChangesPerPage({"limit.changes-per-page", 16384, 1, 8});

/// The changes after the timestamp that the space has dropped, if the recent history has all of them. A
/// compaction that a client asked for is final.
KeptChanges dropped_since(const Reader& reader, std::string_view name, std::uint64_t as_of) {
  const RecentHistory::Tail* tail = reader.uses_recent_history ? reader.keys.recent().find(name) : nullptr;
  const commit::SpaceHead& head = reader.keys.space(name).head();
  if (tail == nullptr || as_of == 0 || as_of < tail->lost_timestamp ||
      head.first_read != head.dropped_revision)
    return {};
  const auto is_earlier = [&](const RecentHistory::Kept& it) {
    return it.change.current->timestamp <= as_of;
  };
  return {std::ranges::partition_point(tail->changes, is_earlier), tail->changes.end()};
}

std::uint64_t ttl_of(const Version& version, ClusterTime now) {
  if (version.expires().ns == 0) return 0;
  return static_cast<std::uint64_t>(
      std::max<std::int64_t>((version.expires() - now).ns / milliseconds(1).ns, 1));
}

Result<std::uint64_t> revision_to_read(const KeyTable& keys, std::string_view name, std::uint64_t revision,
                                       std::uint64_t as_of) {
  if (revision == 0 && as_of == 0) return keys.revision(name);
  const Space& space = keys.space(name);
  if (as_of > keys.clock()) return std::unexpected(future_revision(keys.clock()));
  if (as_of != 0 && spans_groups(name)) {
    revision = as_of;
  } else if (as_of != 0) {
    if (as_of < space.head().dropped_timestamp) return std::unexpected(compacted(space.head().first_read));
    const auto later = std::ranges::partition_point(
        space.history(), [&](const Change& it) { return it.current->timestamp <= as_of; });
    revision = later == space.history().end() ? keys.revision(name) : later->current->position.revision - 1;
  }
  if (revision > keys.revision(name)) return std::unexpected(future_revision(keys.revision(name)));
  PAWL_SOMETIMES("store.read-is-compacted", revision < space.head().first_read);
  if (revision < space.head().first_read) return std::unexpected(compacted(space.head().first_read));
  return revision;
}

Result<PastView> view_for(const Reader& reader, const auto& read) {
  const Space& space = reader.keys.space(read.space);
  const auto revision = revision_to_read(reader.keys, read.space, read.revision, read.as_of);
  if (revision) return PastView{space, *revision};
  const bool has_timestamps = spans_groups(read.space);
  const std::uint64_t as_of = has_timestamps ? std::max(read.as_of, read.revision) : read.as_of;
  const KeptChanges dropped = dropped_since(reader, read.space, as_of);
  if (revision.error().code != ErrorCode::Compacted || dropped.empty())
    return std::unexpected(revision.error());
  PAWL_SOMETIMES("store.read-uses-the-recent-history");
  return PastView{space, has_timestamps ? as_of : dropped.front().change.current->position.revision - 1,
                  dropped};
}

bool meets_sequence(const Reader& reader, const auto& request) {
  return !reader.overlooks_sequences && request.space.empty() &&
         reader.sequences.find(request.key) != machine::SequenceTable::Place::None;
}

Result<GetKeyReply> execute(const Reader& reader, const GetKeyRequest& get) {
  const auto view = view_for(reader, get);
  if (!view) return std::unexpected(view.error());
  const bool is_current = get.revision == 0 && get.as_of == 0;
  GetKeyReply reply{.revision = view->revision};
  const Found found = view->find(get.key, reader.keys.work());
  if (found.version != nullptr)
    reply.entry = is_current ? reader.entry_of(*found.version, !get.omit_value)
                             : found.entry(view->space, !get.omit_value);
  else if (get.include_sequence && is_current)
    reply.entry = reader.sequence_entry(get.space, get.key);
  else if (is_current && meets_sequence(reader, get))
    return std::unexpected(Error{ErrorCode::WrongType, machine::kNameIsSequence});
  if (found.version != nullptr && !reply.entry) return view->value_is_gone();
  return reply;
}

Result<KeyExistsReply> execute(const Reader& reader, const KeyExistsRequest& request) {
  if (meets_sequence(reader, request))
    return std::unexpected(Error{ErrorCode::WrongType, machine::kNameIsSequence});
  return KeyExistsReply{.exists = reader.keys.find(request.space, request.key) != nullptr};
}

Result<ValuesQueryReply> execute(const Reader& reader, const ValuesQuery& query) {
  return read_values(reader, query);
}

/// A session has keys in at most two spaces: the default one, and the one that its partition key names.
ScanKeysReply scan_session(const Reader& reader, const ScanKeysRequest& scan) {
  const std::set<KeyName>& names = reader.keys.lifetimes().keys_of(*scan.of_session);
  const Space& space = reader.keys.space(scan.space);
  const KeyRange range = range_of(scan);
  ScanKeysReply page{.revision = reader.keys.revision(scan.space)};
  std::size_t bytes = 0;
  for (auto it = names.lower_bound({scan.space, range.start});
       it != names.end() && it->space == scan.space && range.contains(it->key) && page.next.empty(); ++it) {
    KeyValue entry = *Found{space.newest(it->key), false}.entry(space, !scan.omit_values);
    bytes += encoded_size(entry);
    const bool is_last = !reader.keys.work().charge() && !page.entries.empty();
    if (is_last || is_page_full(scan, page.entries.size(), bytes))
      page.next = it->key;
    else
      page.entries.push_back(std::move(entry));
  }
  PAWL_SOMETIMES("store.scan-finds-the-keys-of-a-session", !page.entries.empty());
  return page;
}

Result<ScanKeysReply> execute(const Reader& reader, const ScanKeysRequest& scan) {
  if (scan.of_session) return scan_session(reader, scan);
  const auto view = view_for(reader, scan);
  if (!view) return std::unexpected(view.error());
  ScanKeysReply page{.revision = scan.ephemeral ? 0 : view->revision,
                     .has_ttls = scan.ttl_ago_ms.has_value()};
  const ClusterTime ttl_time{reader.now.ns -
                             milliseconds(static_cast<std::int64_t>(scan.ttl_ago_ms.value_or(0))).ns};
  std::size_t bytes = 0;
  const KeyRange range = range_of(scan);
  Work& work = reader.keys.work();
  if (scan.count) page.count = view->count(range, work);
  if (work.is_exhausted()) return std::unexpected(too_much_work());
  bool lacks_value = false;
  view->for_each(range, work, [&](std::string_view key, Found found) {
    // The page ends early among many keys that did not exist at the revision.
    if (!work.charge() && key != range.start) {
      page.next = key;
      return false;
    }
    if (found.version == nullptr) return true;
    std::optional<KeyValue> entry = found.entry(view->space, !scan.omit_values);
    lacks_value = !entry;
    if (lacks_value) return false;
    if (page.has_ttls) entry->ttl_ms = ttl_of(*found.version, ttl_time);
    bytes += encoded_size(*entry);
    if (is_page_full(scan, page.entries.size(), bytes))
      page.next = key;
    else
      page.entries.push_back(*std::move(entry));
    return page.next.empty();
  });
  if (lacks_value) return view->value_is_gone();
  PAWL_SOMETIMES("store.scan-has-another-page", !page.next.empty());
  return page;
}

Result<SpaceReply> execute(const Reader& reader, const GetSpaceRequest& request) {
  return reader.describe(request.space);
}

/// None if the recent history has given up a value.
std::optional<Event> event_of(const Space& space, const Change& change, bool is_kept, bool with_previous) {
  const Version& version = *change.current;
  Event event{.deleted = version.count == 0,
              .entry = Found{&version, is_kept}.entry(space),
              .ordinal = version.position.ordinal,
              .expired = version.is_expiry};
  const Found previous{with_previous ? if_live(change.previous.get()) : nullptr, is_kept};
  if (previous.version != nullptr) event.previous = previous.entry(space);
  if (!event.entry || (previous.version != nullptr && !event.previous)) return std::nullopt;
  return event;
}

/// The changes from `from` on that the space has dropped. None if some of them are lost.
std::optional<KeptChanges> dropped_events(const Reader& reader, const ReadEventsRequest& poll,
                                          Position from) {
  const Space& space = reader.keys.space(poll.space);
  if (poll.revision >= space.head().first_event) return KeptChanges{};
  if (poll.revision <= space.head().imported_revision) return std::nullopt;
  // An ephemeral space leaves no trace of what it has dropped.
  if (!poll.continues || !reader.uses_recent_history || reader.keys.is_ephemeral() ||
      from <= reader.keys.recent().last_lost(poll.space, space))
    return std::nullopt;
  PAWL_SOMETIMES("store.watch-outlives-a-compaction");
  const RecentHistory::Tail* tail = reader.keys.recent().find(poll.space);
  if (tail == nullptr) return KeptChanges{};
  const auto is_earlier = [&](const RecentHistory::Kept& it) { return it.change.current->position < from; };
  return KeptChanges{std::ranges::partition_point(tail->changes, is_earlier), tail->changes.end()};
}

Result<ReadEventsReply> read_events(const Reader& reader, const ReadEventsRequest& poll) {
  const Space& space = reader.keys.space(poll.space);
  Position end{reader.keys.revision(poll.space) + 1, 0};
  if (spans_groups(poll.space)) end.revision = std::min(end.revision, reader.frontier);
  if (poll.revision == 0) return ReadEventsReply{.revision = end.revision};
  const Position from{poll.revision, poll.ordinal};
  const std::optional<KeptChanges> dropped = dropped_events(reader, poll, from);
  if (!dropped) return std::unexpected(compacted(space.head().first_event));
  const KeyRange range = range_of(poll);
  ReadEventsReply page;
  Position next = std::max(from, end);
  // No key is empty. Each new watch sends such a read, to learn whether its position is compacted.
  if (range.end == std::string_view("\0", 1))
    return ReadEventsReply{.revision = next.revision, .ordinal = next.ordinal};
  std::size_t bytes = 0;
  std::size_t seen = 0;
  bool lacks_value = false;
  const auto add = [&](const Change& change, bool is_kept) {
    if (page.more || lacks_value || change.current->position >= end) return false;
    std::optional<Event> event;
    if (range.contains(change.current->key()) && change.current->moved_revision() == 0) {
      event = event_of(space, change, is_kept, poll.with_previous);
      lacks_value = !event;
      if (event) bytes += encoded_size(*event);
    }
    page.more = kChangesPerPage.is_exceeded_by(++seen) || kEventsPerPage.is_reached_by(page.events.size()) ||
                (kPageBytes.is_exceeded_by(bytes) && !page.events.empty());
    if (page.more)
      next = change.current->position;
    else if (event)
      page.events.push_back(*std::move(event));
    return true;
  };
  for (const RecentHistory::Kept& it : *dropped)
    if (!add(it.change, true)) break;
  for (const Change& it : std::ranges::subrange(space.history_from(from), space.history().end()))
    if (!add(it, false)) break;
  if (lacks_value) return std::unexpected(compacted(space.head().first_event));
  page.revision = next.revision;
  page.ordinal = next.ordinal;
  return page;
}

/// In a ranged space, a page ends where keys arrive from another group, and the next page names that group.
Result<ReadEventsReply> execute(const Reader& reader, const ReadEventsRequest& poll) {
  if (!is_ranged(poll.space) || poll.revision == 0) return read_events(reader, poll);
  const ranges::RangeTable table(reader.keys, poll.space);
  const std::uint64_t end = std::min(reader.keys.clock() + 1, reader.frontier);
  if (poll.revision >= end) return ReadEventsReply{.revision = poll.revision, .ordinal = poll.ordinal};
  // Compaction in a group that does not own the keys must not end their watch.
  if (table.is_foreign_since(range_of(poll), poll.revision)) return ReadEventsReply{.revision = end};
  if (poll.revision < table.head().first_event) return std::unexpected(compacted(table.head().first_event));
  Reader bounded = reader;
  if (const auto later = table.next_arrival(poll.revision + 1))
    bounded.frontier = std::min(end, later->moved_at);
  Result<ReadEventsReply> page = read_events(bounded, poll);
  if (!page) return page;
  if (const auto first = table.next_arrival(poll.revision); first && first->moved_at == poll.revision)
    page->moved_from = first->moved_from;
  // Any move ends a long poll, because watchers of the destination wait for the source to report progress.
  page->more = page->more || table.last_move({}) >= poll.revision;
  return page;
}

/// A group reads keys of a ranged space only if it owned them at the time of the read.
Result<void> check_owner(const KeyTable& keys, const Step& step) {
  const std::string_view space = selection_of(step).space;
  if (!is_ranged(space)) return {};
  const ranges::RangeTable table(keys, space);
  const std::uint64_t as_of = read_timestamp(operation(step));
  const std::uint64_t timestamp = as_of == 0 ? keys.clock() : as_of;
  if (timestamp > keys.clock()) return std::unexpected(future_revision(keys.clock()));
  if (table.is_foreign_since(range_of(step), timestamp + 1)) return std::unexpected(ranges::moved());
  if (timestamp < table.head().first_read) return std::unexpected(compacted(table.head().first_read));
  if (!table.owns(range_of(step), timestamp)) return std::unexpected(ranges::moved());
  return {};
}

bool satisfies(std::strong_ordering order, Relation relation) {
  switch (relation) {
    case Relation::NotEqual: return std::is_neq(order);
    case Relation::Less: return std::is_lt(order);
    case Relation::LessOrEqual: return std::is_lteq(order);
    case Relation::Greater: return std::is_gt(order);
    case Relation::GreaterOrEqual: return std::is_gteq(order);
    default: return std::is_eq(order);
  }
}

bool satisfies(const Version& version, const KeyCompare& compare) {
  const auto by_number = [&](auto number) {
    return satisfies(static_cast<std::int64_t>(number) <=> compare.number, compare.relation);
  };
  const auto by_bytes = [&](std::string_view bytes) {
    return satisfies(bytes <=> compare.value.view(), compare.relation);
  };
  switch (compare.target) {
    case Target::Revision: return by_number(version.revision());
    case Target::CreateRevision: return by_number(version.create_revision);
    case Target::Version: return by_number(version.count);
    case Target::Number:
      return !version.is_cold() && parse_integer(version.view()).transform(by_number).value_or(false);
    case Target::Session:
      return by_bytes(version.session() != nullptr ? version.session()->lock : std::string_view());
    default: return version.count != 0 && by_bytes(version.view());
  }
}

bool is_unchanged(const Space& space, const KeyCompare& compare, Work& work) {
  const auto is_old = [&](std::uint64_t timestamp) { return std::cmp_less_equal(timestamp, compare.number); };
  if (const Version* version = space.newest(compare.key)) return is_old(version->written_at());
  // A key may have been created and deleted in the part of the history that is gone.
  bool unchanged = is_old(space.head().dropped_timestamp);
  if (unchanged && compare.key.empty())
    unchanged = !space.has_change_after(range_of(compare), static_cast<std::uint64_t>(compare.number), work);
  return unchanged;
}

}  // namespace

Error compacted(std::uint64_t earliest) {
  return {ErrorCode::Compacted,
          "the requested history has been compacted; the earliest available revision is " +
              std::to_string(earliest),
          earliest};
}

Error future_revision(std::uint64_t current) {
  return {
      ErrorCode::FutureRevision,
      "the requested revision or timestamp is in the future; the current one is " + std::to_string(current),
      current};
}

machine::Outcome Reader::read(const Step& step) const {
  const auto dispatch = [&]<class Request>(const Request& request) -> machine::Outcome {
    if constexpr (Request::kWrites) {
      return machine::refuse(ErrorCode::InvalidArgument, "a write was sent as a read");
    } else {
      if (is_refused_by_import(keys, request))
        return std::unexpected(import_in_progress(selection_of(request).space));
      if constexpr (!Request::kStandalone)
        if (const auto owned = check_owner(keys, step); !owned) return std::unexpected(owned.error());
      Result<typename Request::Reply> reply = execute(*this, request);
      if (!reply) return std::unexpected(std::move(reply.error()));
      return result({*std::move(reply)});
    }
  };
  return std::visit(dispatch, step.value);
}

bool Reader::holds(const KeyCompare& compare) const {
  const Space& space = keys.space(compare.space);
  // Deletions stay in the history of the former owner.
  if (compare.target == Target::UnchangedSince && is_ranged(compare.space) &&
      keys.find(compare.space, compare.key) == nullptr &&
      std::cmp_greater(ranges::RangeTable(keys, compare.space).last_move(range_of(compare)), compare.number))
    return false;
  if (compare.target == Target::UnchangedSince) return is_unchanged(space, compare, keys.work());
  static const VersionPtr kMissing = Version::make({});
  bool held = satisfies(*kMissing, compare);
  space.for_each_live(range_of(compare), [&](const VersionPtr& it) {
    held = satisfies(*it, compare);
    return held && keys.work().charge();
  });
  return held;
}

KeyValue Reader::entry_of(const Version& version, bool with_value) const {
  if (with_value) version.mark_read();
  KeyValue entry = past_entry(version, with_value ? version.value() : Bytes());
  entry.ttl_ms = ttl_of(version, now);
  return entry;
}

std::optional<KeyValue> Reader::sequence_entry(std::string_view space, std::string_view name) const {
  const auto place = space.empty() ? sequences.find(name) : machine::SequenceTable::Place::None;
  if (place == machine::SequenceTable::Place::None) return std::nullopt;
  const machine::SequenceView sequence = sequences[place];
  const Version* expiry = expiry_of(name, sequence.incarnation);
  const std::string value = std::to_string(sequence.current);
  return KeyValue{.key = std::string(name),
                  .value = Bytes(value),
                  .revision = sequence.revision,
                  .create_revision = sequence.incarnation,
                  .ttl_ms = expiry == nullptr ? 0 : ttl_of(*expiry, now),
                  .size = value.size(),
                  .is_sequence = true};
}

const Version* Reader::expiry_of(std::string_view name, std::uint64_t incarnation) const {
  const Version* expiry = keys.find(kSequenceExpiries, name);
  return expiry != nullptr && expiry->view() == std::to_string(incarnation) ? expiry : nullptr;
}

SpaceReply Reader::describe(std::string_view space) const {
  const Space& it = keys.space(space);
  return {.revision = keys.revision(space),
          .timestamp = keys.clock(),
          .first_revision = it.head().first_read,
          .keys = it.key_count(),
          .bytes = it.key_bytes(),
          .history_bytes = it.history_bytes(),
          .manual = it.head().manual,
          .importing = it.is_importing()};
}

}  // namespace pawl::store
