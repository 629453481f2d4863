#include "sim/pawl/store/read_checks.h"

#include <algorithm>

#include "core/base/marks.h"
#include "core/machine/store/operations.h"
#include "sim/pawl/render.h"
#include "sim/pawl/store/listing_checks.h"

namespace pawl::sim {
namespace {

/// The leader's clock may be later than the one that the model counts from.
void allow_shorter_ttl(machine::Outcome& expected, const machine::Outcome& response) {
  const auto* wanted = expected ? store::reply_as<store::GetKeyReply>(*expected) : nullptr;
  const auto* given = response ? store::reply_as<store::GetKeyReply>(*response) : nullptr;
  if (wanted == nullptr || given == nullptr || !wanted->entry || !given->entry || given->entry->ttl_ms == 0)
    return;
  store::GetKeyReply reply = *wanted;
  reply.entry->ttl_ms = std::min(reply.entry->ttl_ms, given->entry->ttl_ms);
  expected = store::result({reply});
}

/// The same for a scan.
void allow_shorter_ttls(machine::Outcome& expected, const machine::Outcome& response) {
  const auto* wanted = expected ? store::reply_as<store::ScanKeysReply>(*expected) : nullptr;
  const auto* given = response ? store::reply_as<store::ScanKeysReply>(*response) : nullptr;
  if (wanted == nullptr || given == nullptr || !wanted->has_ttls) return;
  store::ScanKeysReply page = *wanted;
  for (std::size_t at = 0; at < std::min(page.entries.size(), given->entries.size()); ++at)
    if (given->entries[at].ttl_ms != 0)
      page.entries[at].ttl_ms = std::min(page.entries[at].ttl_ms, given->entries[at].ttl_ms);
  expected = store::result({page});
}

/// A scan that uses up its visits ends its page early.
void allow_shorter_page(machine::Outcome& expected, const machine::Outcome& response) {
  const auto* wanted = expected ? store::reply_as<store::ScanKeysReply>(*expected) : nullptr;
  const auto* given = response ? store::reply_as<store::ScanKeysReply>(*response) : nullptr;
  if (wanted == nullptr || given == nullptr) return;
  store::ScanKeysReply page = *wanted;
  model::end_page_at(given->next, page);
  expected = store::result({page});
}

struct ReadCheck {
  model::ClusterState& state;
  const ReadStart& start;
  const machine::Outcome& response;

  bool failed_with(ErrorCode code) const { return !response && response.error().code == code; }

  /// A scan visits each key of its range, and each later change of its space, at most twice.
  bool may_use_up_visits(const machine::Query& query) const {
    const auto* scan = store::request_as<store::ScanKeysRequest>(query);
    if (scan == nullptr) return false;
    const model::KeySet keys = model::keys_of(*scan);
    const bool reads_a_snapshot = scan->as_of != 0 || scan->revision != 0 || !state.keys.only_group(keys);
    std::uint64_t visits = 0;
    for (const auto& [name, log] : state.keys.logs()) {
      if (keys.contains(name, log.group)) ++visits;
      if (reads_a_snapshot && name.first == scan->space) visits += log.writes.size();
    }
    return 2 * visits > state.visits_max;
  }

  /// The response must be right at some point of the serial order from `first` on.
  std::string linearizable(const machine::Query& query, std::uint64_t first) const {
    for (std::uint64_t serial = first;; ++serial) {
      machine::Outcome expected = model::StateView{state, serial, start.time}.read(query);
      allow_shorter_ttl(expected, response);
      allow_shorter_ttls(expected, response);
      if (state.visits_max < kVisitsMax && may_use_up_visits(query)) allow_shorter_page(expected, response);
      if (model::matches(expected, response)) return {};
      if (serial == state.serial())
        return "that was never true during the request; the model now has " + to_text(expected);
    }
  }

  /// A get or a scan.
  template <class Read>
  std::string check(const Read& read) const {
    const machine::Query query = store::operation({read});
    const model::KeySet keys = model::keys_of(read);
    const bool has_timestamps = model::has_timestamp_revisions(read.space);
    const std::uint64_t timestamp = has_timestamps ? std::max(read.as_of, read.revision) : read.as_of;
    if (failed_with(ErrorCode::Compacted)) {
      const model::Horizon horizon = state.horizon(keys);
      if (timestamp != 0 ? timestamp < horizon.dropped_timestamp
                         : read.revision != 0 && read.revision < horizon.first_read)
        return {};
    }
    if (failed_with(ErrorCode::Exhausted) && may_use_up_visits(query)) return {};
    if (failed_with(ErrorCode::FutureRevision) && timestamp > state.objects[start.serial].timestamp)
      return {};
    const auto* reply = response ? store::reply_as<typename Read::Reply>(*response) : nullptr;
    if (reply == nullptr || (timestamp == 0 && !has_timestamps)) return linearizable(query, start.serial);

    const std::uint64_t snapshot = timestamp != 0 ? timestamp : reply->revision;
    state.keys.seal(keys, snapshot);
    if (timestamp == 0 && state.keys.last_timestamp(keys, {start.serial}) > snapshot)
      return "its revision is below that of a write that had committed before the request";
    // The response must include every write up to its timestamp, however late that committed.
    std::uint64_t first = start.serial;
    for (const model::KeyWrite* write : state.keys.newest(keys, {.timestamp = snapshot}))
      first = std::max(first, write->serial);
    PAWL_SOMETIMES("oracle.read-sees-an-older-version", state.keys.last_timestamp(keys) > snapshot);
    if (timestamp != 0 || !keys.key.empty() || state.keys.only_group(keys)) return linearizable(query, first);
    Read at_snapshot = read;
    at_snapshot.as_of = snapshot;
    return linearizable(store::operation({at_snapshot}), first);
  }

  std::string check_all_groups(const store::SpaceReply& space) const {
    return space.timestamp < state.objects[start.serial].timestamp
               ? "its timestamp is below that of a committed write"
               : "";
  }

  std::string check(const store::ReadEventsRequest& poll) const {
    model::KeySet keys = model::keys_of(poll);
    keys.group = state.keys.only_group(keys).value_or(GroupId{poll.group});
    if (failed_with(ErrorCode::Compacted) && poll.revision < response.error().revision &&
        response.error().revision <= state.horizon(keys).first_event)
      return {};
    if (failed_with(ErrorCode::Unsupported)) return linearizable(store::operation({poll}), start.serial);
    const auto* page = response ? store::reply_as<store::ReadEventsReply>(*response) : nullptr;
    if (page == nullptr) return "these events are available";
    if (!page->more && page->revision < start.event_revision) return "the page is stale";
    const store::Position to{page->revision, page->ordinal};
    if (page->revision > poll.revision) {
      if (model::has_timestamp_revisions(poll.space))
        state.keys.seal(keys, page->revision - 1);
      else if (page->revision > state.keys.revision(poll.space) + 1)
        return "the page ends in the future";
    }
    return check_events(state,
                        {keys, poll.revision == 0 ? to : store::Position{poll.revision, poll.ordinal}, to,
                         poll.with_previous},
                        page->events);
  }
};

/// None if the step writes.
std::optional<machine::Outcome> read_only_step(const model::StateView& view, const machine::Step& step,
                                               const machine::StepAnswer* given) {
  if (const auto* receipt = store::request_as<store::Receipt>(step)) {
    const auto* reply = given == nullptr ? nullptr : store::reply_as<store::ReceiptReply>(*given);
    return store::result({store::ReceiptReply{receipt->response, reply == nullptr ? 0 : reply->timestamp}});
  }
  if (const auto* get = std::get_if<machine::SequenceGet>(&step)) return view.read(*get);
  const auto* operation = std::get_if<machine::StoreOperation>(&step);
  if (operation == nullptr || store::writes(*operation)) return std::nullopt;
  machine::Outcome expected = view.read(*operation);
  if (const auto* result = std::get_if<machine::StoreResult>(given)) allow_shorter_ttl(expected, *result);
  return expected;
}

std::optional<machine::Outcome> read_only_result(const model::StateView& view,
                                                 const machine::Transaction& transaction, bool doubts_history,
                                                 const machine::Outcome& response,
                                                 bool other_branch_may_write) {
  const auto chosen = view.choose(transaction, doubts_history);
  if (!chosen && chosen.error() == ErrorCode::Conflict) return model::failure(ErrorCode::Conflict);
  const auto* given = response ? std::get_if<machine::Transacted>(&*response) : nullptr;
  // A copy of a request that could have written must find a record.
  for (const machine::Branch branch : machine::kBranches)
    for (const machine::Step& step : steps_of(transaction, branch))
      if ((chosen == branch || !other_branch_may_write) && !read_only_step(view, step, nullptr))
        return std::nullopt;
  if (!chosen) return model::failure(chosen.error());
  machine::Transacted done{{}, *chosen};
  for (const machine::Step& step : steps_of(transaction, done.branch)) {
    const std::size_t at = done.answers.size();
    machine::Outcome outcome = *read_only_step(
        view, step, given != nullptr && at < given->answers.size() ? &given->answers[at] : nullptr);
    if (outcome)
      machine::add_step_answer(*std::move(outcome), done.answers);
    else if (outcome.error().code == ErrorCode::NotFound &&
             std::holds_alternative<machine::SequenceGet>(step))
      done.answers.emplace_back(machine::Missing{});
    else
      return outcome;
  }
  return done;
}

}  // namespace

bool was_true_since(const model::ClusterState& state, const machine::Transaction& transaction,
                    std::uint64_t first, const machine::Outcome& response, bool other_branch_may_write) {
  // Each group counts times to live by its own clock.
  constexpr ClusterTime kLongAgo{-seconds(3600).ns};
  for (std::uint64_t serial = first; serial <= state.serial(); ++serial)
    for (const bool doubts_history : {false, true})
      if (const auto expected = read_only_result({state, serial, kLongAgo}, transaction, doubts_history,
                                                 response, other_branch_may_write);
          expected && model::matches(*expected, response))
        return true;
  return false;
}

std::string check_read(model::ClusterState& state, const machine::Query& query, const ReadStart& start,
                       const machine::Outcome& response) {
  const ReadCheck read{state, start, response};
  if (const auto* get = store::request_as<store::GetKeyRequest>(query)) return read.check(*get);
  if (const auto* scan = store::request_as<store::ScanKeysRequest>(query)) return read.check(*scan);
  if (const auto* poll = store::request_as<store::ReadEventsRequest>(query)) return read.check(*poll);
  if (const auto* list = std::get_if<machine::SequenceList>(&query);
      list != nullptr && response && state.keys.group_count() > 1)
    return check_listing(state, *list, start.serial, std::get<machine::Listed>(*response));
  if (const auto* list = std::get_if<machine::LockList>(&query);
      list != nullptr && response && state.keys.group_count() > 1)
    return check_listing(state, *list, start.serial, std::get<machine::LocksListed>(*response));
  // finish_ranges() checks a listing once nothing moves.
  if (response && store::request_as<store::ListRangesRequest>(query) != nullptr) return {};
  const auto* get_space = store::request_as<store::GetSpaceRequest>(query);
  const auto* space = response ? store::reply_as<store::SpaceReply>(*response) : nullptr;
  if (get_space != nullptr && space != nullptr && !state.keys.only_group({get_space->space}))
    return read.check_all_groups(*space);
  return read.linearizable(query, start.serial);
}

std::string check_events(const model::ClusterState& state, const EventRange& range,
                         std::span<const store::Event> events) {
  if (range.to < range.from) return "the position went back";
  if (state.keys.has_import_within(range.keys.space, range.from.revision, range.to.revision))
    return "the position has passed an import";
  std::map<store::Position, store::Event> by_position;
  for (const auto& [name, log] : state.keys.logs()) {
    if (!range.keys.contains(name, *range.keys.group)) continue;
    for (std::size_t at = 0; at < log.writes.size(); ++at) {
      const model::KeyWrite& write = log.writes[at];
      const store::Position position{write.entry.revision, write.ordinal.value_or(UINT32_MAX)};
      if (write.is_imported || write.group != range.keys.group || position < range.from ||
          position >= range.to)
        continue;
      store::Event event{.deleted = write.is_deletion(), .entry = write.entry, .ordinal = position.ordinal};
      if (range.with_previous && at > 0 && !log.writes[at - 1].is_deletion())
        event.previous = log.writes[at - 1].entry;
      // A replica that has loaded the change no longer knows that it was an expiry.
      const auto given = std::ranges::find(events, position, [](const store::Event& it) {
        return store::Position{it.entry->revision, it.ordinal};
      });
      const bool may_be_expiry = write.is_deletion() && at > 0 && log.writes[at - 1].expiry.at.ns != 0;
      event.expired = may_be_expiry && given != events.end() && given->expired;
      PAWL_SOMETIMES("client.event-reports-an-expiry", event.expired);
      if (!write.ordinal) return "the position is past a committed change that the group has not applied yet";
      if (!by_position.emplace(position, std::move(event)).second) return "two changes share a position";
    }
  }
  store::ReadEventsReply expected;
  for (auto& [position, event] : by_position) expected.events.push_back(std::move(event));
  if (std::ranges::equal(expected.events, events)) return {};
  return "the model has other events: " + to_text(machine::Outcome(store::result({expected})));
}

}  // namespace pawl::sim
