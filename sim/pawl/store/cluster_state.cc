#include "sim/pawl/store/cluster_state.h"

#include <algorithm>
#include <utility>

#include "core/machine/store/operations.h"
#include "core/machine/store/values_query.h"
#include "core/machine/streams/batch.h"

namespace pawl::sim::model {
namespace {

struct PointRead {
  ReadPoint point;
  std::uint64_t revision = 0;
};

std::expected<PointRead, ErrorCode> point_of(const StateView& view, const auto& read) {
  ReadPoint point{view.serial};
  if (read.as_of != 0) point.timestamp = read.as_of;
  if (read.revision != 0) point.revision = read.revision;
  if (has_timestamp_revisions(read.space)) return PointRead{point, std::max(read.as_of, read.revision)};
  const std::uint64_t revision = view.state.keys.revision(read.space, point);
  if (read.revision > revision) return std::unexpected(ErrorCode::FutureRevision);
  if (revision < view.state.objects[view.serial].compaction(read.space).revision)
    return std::unexpected(ErrorCode::Compacted);
  return PointRead{point, revision};
}

machine::Outcome read_keys(const StateView& view, const store::GetKeyRequest& get) {
  const auto at = point_of(view, get);
  if (!at) return failure(at.error());
  store::GetKeyReply reply{.revision = at->revision};
  if (get.as_of == 0 && get.revision == 0)
    reply.entry = view.entry({get.space, get.key});
  else if (const auto found = view.state.keys.live(keys_of(get), at->point); !found.empty())
    reply.entry = found.front()->entry;
  if (reply.entry && reply.entry->is_sequence && !get.include_sequence) return failure(ErrorCode::WrongType);
  if (reply.entry && !reply.entry->is_sequence && get.omit_value) reply.entry->value = {};
  return store::result({reply});
}

machine::Outcome read_keys(const StateView& view, const store::KeyExistsRequest& request) {
  if (view.state.objects[view.serial].sequence({request.space, request.key}))
    return failure(ErrorCode::WrongType);
  return store::result(
      {store::KeyExistsReply{!view.state.keys.live(keys_of(request), {view.serial}).empty()}});
}

machine::Outcome read_keys(const StateView& view, const store::ValuesQuery& query) {
  store::ValuesQueryReply reply;
  store::for_each_key(query, [&](std::string_view key) {
    const auto entry = view.entry({"", std::string(key)});
    reply.values.push_back(entry ? entry->value : Bytes());
    reply.found.push_back(entry ? 1 : 0);
  });
  if (encoded_size(reply) > tunable::value_of("limit.response-bytes")) return failure(ErrorCode::Exhausted);
  return store::result({reply});
}

machine::Outcome read_keys(const StateView& view, const store::ScanKeysRequest& scan) {
  const auto at = view.is_importing(scan.space) ? PointRead{{view.serial}, view.revision(scan.space)}
                                                : point_of(view, scan);
  if (!at) return failure(at.error());
  auto found = view.state.keys.live(keys_of(scan), at->point);
  if (scan.of_session)
    std::erase_if(found, [&](const KeyWrite* it) { return it->entry.session != scan.of_session; });
  store::ScanKeysReply page{.revision = at->revision, .count = scan.count ? found.size() : 0};
  page.has_ttls = scan.ttl_ago_ms.has_value();
  const std::uint64_t limit = scan.limit == 0 ? tunable::value_of("limit.default-page-keys") : scan.limit;
  for (const KeyWrite* write : found) {
    if (page.entries.size() == limit) {
      page.next = write->entry.key;
      break;
    }
    page.entries.push_back(write->entry);
    if (scan.omit_values) page.entries.back().value = {};
    if (scan.ttl_ago_ms && write->expiry.at.ns != 0) {
      const auto ago = milliseconds(static_cast<std::int64_t>(*scan.ttl_ago_ms));
      page.entries.back().ttl_ms = static_cast<std::uint64_t>(
          std::max<std::int64_t>((write->expiry.at - view.now + ago).ns / 1'000'000, 1));
    }
  }
  return store::result({page});
}

machine::Outcome read_keys(const StateView& view, const store::GetSpaceRequest& request) {
  const store::CompactRequest compaction = view.state.objects[view.serial].compaction(request.space);
  return store::result(
      {store::SpaceReply{.revision = view.revision(request.space),
                         .timestamp = view.state.keys.last_timestamp({request.space}, {view.serial}),
                         .first_revision = compaction.revision,
                         .keys = view.state.keys.live({request.space}, {view.serial}).size(),
                         .manual = compaction.manual.value_or(false),
                         .importing = view.is_importing(request.space)}});
}

machine::Outcome read_keys(const StateView&, const auto&) { return failure(ErrorCode::InvalidArgument); }

/// A page must end at its limit of bytes. It may end slightly earlier: the sizes of a prepared part count its
/// timestamps at their longest.
void allow_full_page(store::ScanKeysReply& wanted, const store::ScanKeysReply& given) {
  constexpr std::size_t kUncertainBytes = 12;
  std::size_t exact_bytes = 0;
  for (std::size_t at = 0; at < wanted.entries.size(); ++at) {
    exact_bytes += encoded_size(wanted.entries[at]);
    if (at > 0 && exact_bytes > tunable::value_of("limit.page-bytes"))
      end_page_at(wanted.entries[at].key, wanted);
  }
  if (given.entries.empty() || given.entries.size() >= wanted.entries.size()) return;
  std::size_t bytes = 0;
  for (const store::KeyValue& entry : std::span(wanted.entries).first(given.entries.size() + 1))
    bytes += encoded_size(entry) + kUncertainBytes;
  if (bytes > tunable::value_of("limit.page-bytes"))
    end_page_at(wanted.entries[given.entries.size()].key, wanted);
}

bool matches_result(const machine::StoreResult& expected, const machine::StoreResult& actual) {
  const auto is_equal = [&]<class Reply>(Reply wanted) {
    const Reply* given = store::reply_as<Reply>(actual);
    if (given == nullptr) return false;
    if constexpr (requires { wanted.revision; })
      if (wanted.revision == kAnyRevision && given->revision <= store::kTimestampMax)
        wanted.revision = given->revision;
    if constexpr (std::is_same_v<Reply, store::SpaceReply>) {
      wanted.timestamp = std::max(wanted.timestamp, given->timestamp);
      wanted.first_revision = std::max(wanted.first_revision, given->first_revision);
      wanted.bytes = given->bytes;
      wanted.history_bytes = given->history_bytes;
    }
    if constexpr (std::is_same_v<Reply, store::ScanKeysReply>) allow_full_page(wanted, *given);
    if constexpr (std::is_same_v<Reply, store::ReadStreamReply>) return wanted == store::unpacked(*given);
    return wanted == *given;
  };
  return std::visit(is_equal, expected.result->value);
}

template <class AnyAnswer>
bool matches_answer(const AnyAnswer& expected, const AnyAnswer& actual) {
  const auto* wanted = std::get_if<machine::StoreResult>(&expected);
  const auto* given = std::get_if<machine::StoreResult>(&actual);
  return wanted != nullptr && given != nullptr ? matches_result(*wanted, *given) : expected == actual;
}

/// The name of the default space that the condition takes for a key, or else for a sequence.
std::optional<std::string> name_tested(const machine::Condition& condition, bool as_key) {
  const auto* on_keys = std::get_if<machine::StoreCondition>(&condition);
  if ((on_keys != nullptr) != as_key) return std::nullopt;
  if (on_keys == nullptr) return std::visit([](const auto& it) { return it.name; }, condition);
  if (!on_keys->compare->space.empty() || on_keys->compare->key.empty()) return std::nullopt;
  return on_keys->compare->key;
}

/// Whether the condition asks for an earlier revision, which the name has not, whatever its kind.
bool is_out_of_date(const machine::Condition& condition, std::uint64_t revision) {
  if (const auto* it = std::get_if<machine::SequenceStands>(&condition))
    return it->incarnation != 0 && it->revision != revision;
  const auto differs = [&](std::int64_t number) {
    return number > 0 && std::cmp_not_equal(number, revision);
  };
  if (const auto* it = std::get_if<machine::SequenceCompare>(&condition))
    return it->what == machine::Compared::Revision && it->relation == machine::Relation::Equal &&
           differs(it->number);
  const store::KeyCompare& it = *std::get<machine::StoreCondition>(condition).compare;
  return it.target == store::Target::Revision && differs(it.number) &&
         (it.relation == store::Relation{} || it.relation == store::Relation::Equal);
}

/// Whether the condition is neither true nor false, because its name is of the other kind.
bool is_undefined(const StateView& view, const machine::Transaction& transaction,
                  const machine::Condition& condition, bool doubts_history) {
  const auto* on_keys = std::get_if<machine::StoreCondition>(&condition);
  const bool as_key = on_keys != nullptr;
  const auto name = name_tested(condition, as_key);
  const auto entry = name ? view.entry({"", *name}) : std::nullopt;
  if (!entry || entry->is_sequence != as_key) return false;
  if (std::ranges::any_of(transaction.conditions,
                          [&](const auto& it) { return name_tested(it, !as_key) == name; }))
    return false;
  if (as_key && on_keys->compare->target == store::Target::UnchangedSince)
    return view.holds(condition, doubts_history);
  return !is_out_of_date(condition, entry->revision);
}

}  // namespace

std::optional<machine::Sequence> Objects::sequence(const KeyName& name) const {
  const machine::Sequence* found = name.first.empty() ? sequences.find(name.second) : nullptr;
  return found == nullptr ? std::nullopt : std::optional(*found);
}

store::CompactRequest Objects::compaction(const std::string& space) const {
  return compactions.contains(space) ? compactions.at(space) : store::CompactRequest{};
}

Horizon ClusterState::horizon(const KeySet& selected) const {
  const std::optional<GroupId> group = selected.group ? selected.group : keys.only_group(selected);
  Horizon highest;
  if (group && !has_timestamp_revisions(selected.space) && floors.contains(*group) &&
      !objects.back().spaces.contains(selected.space))
    highest = floors.at(*group);
  for (const auto& [place, it] : horizons) {
    // The history of ownership is needed too.
    const bool is_needed = place.first == selected.space || place.first == selected.space + "#ranges";
    if (!is_needed || (group && group != place.second)) continue;
    for (const auto field : {&Horizon::first_read, &Horizon::first_event, &Horizon::dropped_timestamp})
      highest.*field = std::max(highest.*field, it.*field);
  }
  return highest;
}

machine::Outcome StateView::read(const machine::Query& query) const {
  if (const auto* get = std::get_if<machine::SequenceGet>(&query)) {
    if (const auto sequence = state.objects[serial].sequence({"", get->name}))
      return machine::Found{*sequence};
    return failure(entry({"", get->name}) ? ErrorCode::WrongType : ErrorCode::NotFound);
  }
  if (Locks::is_one(query)) return state.objects[serial].locks.query(query);
  if (const auto* list = std::get_if<machine::SequenceList>(&query))
    return state.objects[serial].sequences.list(*list);
  if (const store::Step& step = *std::get<machine::StoreOperation>(query).step; store::is_stream_step(step))
    return state.objects[serial].streams.read(step);
  const auto* scan = store::request_as<store::ScanKeysRequest>(query);
  if (is_importing(store::selection_of(*std::get<machine::StoreOperation>(query).step).space) &&
      store::request_as<store::GetSpaceRequest>(query) == nullptr &&
      (scan == nullptr || !scan->during_import))
    return failure(ErrorCode::Unsupported);
  return std::visit([&](const auto& it) { return read_keys(*this, it); },
                    std::get<machine::StoreOperation>(query).step->value);
}

std::expected<machine::Branch, ErrorCode> StateView::choose(const machine::Transaction& transaction,
                                                            bool doubts_history) const {
  const auto meets_import = [&](const machine::Condition& condition) {
    const auto* it = std::get_if<machine::StoreCondition>(&condition);
    return it != nullptr && is_importing(it->compare->space);
  };
  if (std::ranges::any_of(transaction.conditions, meets_import)) {
    // Another group may find first that one of its conditions is false.
    const auto is_false = [&](const machine::Condition& it) { return !meets_import(it) && !holds(it, true); };
    const bool conflicts =
        doubts_history && !transaction.else_steps && std::ranges::any_of(transaction.conditions, is_false);
    return std::unexpected(conflicts ? ErrorCode::Conflict : ErrorCode::Unsupported);
  }
  bool has_undefined = false;
  for (const machine::Condition& condition : transaction.conditions) {
    if (is_undefined(*this, transaction, condition, doubts_history)) {
      has_undefined = true;
    } else if (!holds(condition, doubts_history)) {
      if (!transaction.else_steps) return std::unexpected(ErrorCode::Conflict);
      return machine::Branch::Else;
    }
  }
  if (has_undefined) return std::unexpected(ErrorCode::WrongType);
  return machine::Branch::Then;
}

std::optional<store::KeyValue> StateView::entry(const KeyName& name) const {
  store::KeyValue found;
  if (const auto live = state.keys.live({name.first, name.second}, {serial}); !live.empty()) {
    found = live.front()->entry;
  } else if (const auto sequence = state.objects[serial].sequence(name)) {
    const std::string value = std::to_string(sequence->current);
    found = {.key = name.second,
             .value = Bytes(value),
             .revision = sequence->revision,
             .create_revision = sequence->incarnation,
             .size = value.size(),
             .is_sequence = true};
  } else {
    return std::nullopt;
  }
  if (const ClusterTime end = expiry(name).at; end.ns != 0)
    found.ttl_ms = static_cast<std::uint64_t>(std::max<std::int64_t>((end - now).ns / 1'000'000, 1));
  return found;
}

Expiry StateView::expiry(const KeyName& name) const {
  if (const auto live = state.keys.live({name.first, name.second}, {serial}); !live.empty())
    return live.front()->expiry;
  const auto& scheduled = state.objects[serial].sequence_expiries;
  return name.first.empty() && scheduled.contains(name.second) ? scheduled.at(name.second) : Expiry{};
}

std::uint64_t StateView::revision(const std::string& space) const {
  if (is_importing(space)) return state.objects[serial].imports.at(space).revision;
  return has_timestamp_revisions(space) ? kAnyRevision : state.keys.revision(space, {serial});
}

void end_page_at(std::string next, store::ScanKeysReply& page) {
  if (next.empty() || (!page.next.empty() && page.next <= next)) return;
  std::erase_if(page.entries, [&](const store::KeyValue& it) { return it.key >= next; });
  page.next = std::move(next);
}

bool matches(const machine::Outcome& expected, const machine::Outcome& actual) {
  if (expected.has_value() != actual.has_value()) return false;
  if (!expected) {
    const Error& error = expected.error();
    return error.code == actual.error().code && error.took_else == actual.error().took_else &&
           (error.revision == kAnyRevision || error.revision == actual.error().revision);
  }
  // How long a lock goes on is the leader's to say.
  const auto* locked = std::get_if<machine::Locked>(&*actual);
  if (const auto* it = std::get_if<machine::Locked>(&*expected); it != nullptr && locked != nullptr)
    return it->lock == locked->lock;
  const auto* wanted = std::get_if<machine::Transacted>(&*expected);
  const auto* given = std::get_if<machine::Transacted>(&*actual);
  if (wanted == nullptr || given == nullptr) return matches_answer(*expected, *actual);
  return wanted->branch == given->branch &&
         std::ranges::equal(wanted->answers, given->answers, matches_answer<machine::StepAnswer>);
}

}  // namespace pawl::sim::model
