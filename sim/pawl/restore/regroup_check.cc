#include "sim/pawl/restore/regroup_check.h"

#include <fmt/format.h>

#include <algorithm>
#include <ranges>
#include <set>
#include <tuple>
#include <utility>
#include <vector>

#include "core/base/marks.h"
#include "core/base/overloaded.h"
#include "core/machine/commit/ledger.h"
#include "core/machine/ranges/range_table.h"
#include "core/machine/ranges/routing.h"
#include "core/machine/requests/request_key.h"
#include "core/machine/roots.h"
#include "core/machine/store/ephemeral.h"
#include "core/machine/store/key_table.h"
#include "sim/pawl/render.h"
#include "sim/pawl/store/oracle.h"
#include "sim/pawl/store/replays.h"
#include "sim/pawl/store/roots.h"

namespace pawl::sim {
namespace {

/// How many of the clients' latest requests with an idempotency key come again.
constexpr std::size_t kRetriesAfterRegrouping = 24;

/// What decides the group of a key that is in neither a ranged space nor every group.
std::string routing_name_of_key(const std::string& space, const std::string& key) {
  if (store::is_named_space(space)) return space;
  if (space != store::kKeyCounters) return key;
  const std::size_t zero = key.find('\0');
  return store::routing_name({std::string_view(key).substr(0, zero), std::string_view(key).substr(zero + 1)});
}

class RegroupingCheck {
 public:
  RegroupingCheck(RestoredNode& before, RestoredNode& after) : before_(before), after_(after) {}

  std::string run(const PawlSession& me) {
    for (GroupId group; group.value < before_.group_count(); group = group.next()) check_group(group);
    if (totals_of(before_) != totals_of(after_)) fail("the numbers of sequences, locks and keys differ", "");
    const std::vector<std::pair<const CallRecord*, bool>> retries = draw_retries(me);
    check_old_watch();
    for (const auto& [call, is_on_record] : retries) check_retry(*call, is_on_record);
    return fault_;
  }

 private:
  void fail(std::string_view what, std::string_view subject) {
    if (fault_.empty())
      fault_ = fmt::format("after a change from {} to {} groups, {}: {:?}", before_.group_count(),
                           after_.group_count(), what, subject);
  }

  static std::tuple<std::uint64_t, std::uint64_t, std::uint64_t> totals_of(const RestoredNode& node) {
    std::uint64_t sequences = 0;
    std::uint64_t locks = 0;
    std::uint64_t keys = 0;
    for (GroupId group; group.value < node.group_count(); group = group.next()) {
      sequences += node.machine(group).sequence_count();
      locks += node.machine(group).locks().count();
      keys += node.machine(group).store_usage().keys;
    }
    return {sequences, locks, keys};
  }

  GroupId new_group_of(std::string_view name) const {
    return model::group_of_name(name, after_.group_count());
  }

  void check_group(GroupId group) {
    const machine::StateMachine& old = before_.machine(group);
    old_clock_ = std::max(old_clock_, old.keys().clock());
    for (const machine::Row& row : old.rows())
      std::visit(
          Overloaded{[&](const machine::Sequence& it) { check_sequence(it, old); },
                     [&](const machine::Lock& it) { check_lock(it, group); },
                     [&](const machine::StoreRow& it) { check_store_row(it, group); }, [](const auto&) {}},
          row);
    // Names that the data does not know stand for those that were deleted.
    for (char letter = 'a'; letter <= 'z'; ++letter)
      if (const std::string name = fmt::format("unused-{}", letter);
          model::group_of_name(name, before_.group_count()) == group)
        check_floors(name, old);
  }

  void check_counter(const std::string& name, const machine::StateMachine& old) {
    const std::string_view root = machine::root_of(name);
    if (after_.machine(new_group_of(name)).counter_of(root) < old.counter_of(root))
      fail("tokens and revisions would go back", name);
  }

  void check_floors(const std::string& name, const machine::StateMachine& old) {
    check_counter(name, old);
    const machine::StateMachine& now = after_.machine(new_group_of(name));
    if (now.keys().clock() < old.keys().clock() ||
        now.keys().revision_floor() < old.keys().revision_floor() ||
        now.keys().number_floor() < old.keys().number_floor() ||
        now.ledger().reserved_revision() < old.ledger().reserved_revision())
      fail("revisions or the numbers of sequential keys would go back", name);
    if (now.answered().keys_expired_to() < old.answered().keys_expired_to())
      fail("expired idempotency keys would be accepted", name);
  }

  void check_sequence(const machine::Sequence& sequence, const machine::StateMachine& old) {
    const machine::Query get = machine::SequenceGet{sequence.name};
    if (after_.machine(new_group_of(sequence.name)).query(get) != old.query(get))
      fail("a sequence differs", sequence.name);
    check_counter(sequence.name, old);
  }

  void check_lock(machine::Lock lock, GroupId old_group) {
    const GroupId group = new_group_of(lock.name);
    if (lock.ends != machine::kNoEnd)
      lock.ends = after_.start_time(group) + (lock.ends - before_.start_time(old_group));
    const machine::Lock* found = after_.machine(group).locks().find({lock.name, lock.token});
    if (found == nullptr || *found != lock) fail("a lock or the time that it has left differs", lock.name);
    check_counter(lock.name, before_.machine(old_group));
  }

  std::vector<GroupId> new_groups_of_key(const std::string& space, const std::string& key) const {
    const bool is_everywhere = space == store::kStreamSpace && !key.starts_with('{');
    if (!is_everywhere && !store::is_ranged(space)) return {new_group_of(routing_name_of_key(space, key))};
    if (!is_everywhere) {
      const GroupId home = new_group_of(space);
      const ranges::RangeTable directory(after_.machine(home).keys(), space);
      return {GroupId{directory.overlapping({key, key + '\0'}).front().owner.value_or(home.value)}};
    }
    std::vector<GroupId> all;
    for (GroupId group; group.value < after_.group_count(); group = group.next()) all.push_back(group);
    return all;
  }

  static auto as_clients_see(const std::string& space, const store::Version& version, ClusterTime now) {
    // Each group counts the revisions of streams by itself, and no response has them.
    const auto revisions = space == store::kStreamSpace
                               ? std::pair<std::uint64_t, std::uint64_t>()
                               : std::pair(version.revision(), version.create_revision);
    return std::tuple(version.value(), revisions, version.written_at(), version.count,
                      version.expires().ns == 0 ? Duration{INT64_MIN} : version.expires() - now,
                      version.lifetime().session);
  }

  void check_store_row(const machine::StoreRow& row, GroupId old_group) {
    const store::KeyTable& old = before_.machine(old_group).keys();
    if (!row.version) {
      const auto* head = std::get_if<commit::SpaceHead>(&row.record->value);
      if (head == nullptr || !store::is_named_space(head->name) || store::is_ranged(head->name)) return;
      const store::Space& now = after_.machine(new_group_of(head->name)).keys().space(head->name);
      if (now.head() != *head || now.history().size() != old.space(head->name).history().size())
        fail("a named space has lost its revision or its history", head->name);
      return;
    }
    const store::Version& was = *row.version;
    const std::string key(was.key());
    if (old.find(row.space, key) != &was || row.space.ends_with(store::kRangeTableSuffix)) return;
    for (const GroupId group : new_groups_of_key(row.space, key)) {
      const store::KeyTable& keys = after_.machine(group).keys();
      const store::Version* found = keys.find(row.space, key);
      // Groups that lost different writes can have different streams of one name.
      const bool is_newer_stream = row.space == store::kStreamSpace && !key.starts_with('{') &&
                                   found != nullptr && found->timestamp > was.timestamp;
      if (found == nullptr ||
          (!is_newer_stream && as_clients_see(row.space, *found, after_.start_time(group)) !=
                                   as_clients_see(row.space, was, before_.start_time(old_group))))
        fail("a key is missing from its group, or differs", row.space + " " + key);
      if (store::is_ranged(row.space) && !ranges::RangeTable(keys, row.space).owns({key, key + '\0'}))
        fail("a group does not know that it owns a key", row.space + " " + key);
    }
  }

  /// With each request: whether it is on record.
  std::vector<std::pair<const CallRecord*, bool>> draw_retries(const PawlSession& me) const {
    std::vector<std::pair<const CallRecord*, bool>> retries;
    for (const CallRecord& call : std::views::reverse(me.chronicle().calls())) {
      const machine::Request* request = call.request();
      if (retries.size() == kRetriesAfterRegrouping) break;
      if (request == nullptr || !request->key || !call.is_ok() || store::is_ephemeral(*request) ||
          !suits_group_count(*request, before_.group_count()) ||
          !suits_group_count(*request, after_.group_count()))
        continue;
      bool is_on_record = false;
      for (GroupId group; group.value < before_.group_count(); group = group.next())
        is_on_record = is_on_record || before_.machine(group).answered().remembers(*request);
      // Recorded requests go first: retrying another can run it again, which changes later replayed replies.
      retries.emplace(is_on_record ? retries.begin() : retries.end(), &call, is_on_record);
    }
    return retries;
  }

  void check_retry(const CallRecord& call, bool is_on_record) {
    const auto is = [](const machine::Outcome& it, ErrorCode code) { return !it && it.error().code == code; };
    const machine::Request& request = *call.request();
    const machine::Outcome expected = before_.ask(request);
    if (!is_on_record && !is(expected, ErrorCode::KeyExpired)) return;
    PAWL_SOMETIMES("regroup.request-is-repeated", is_on_record);
    const machine::Outcome outcome = after_.ask(request);
    // The short time of a port's key may end during this check, in either cluster first.
    if (machine::is_port_key(*request.key) && is_on_record) {
      const bool is_first_response =
          is(outcome, ErrorCode::AlreadyDone) ||
          model::matches(model::without_marks(*call.outcome), model::without_marks(outcome));
      if (is(outcome, ErrorCode::KeyExpired) || (is(expected, ErrorCode::KeyExpired) && is_first_response))
        return;
    }
    if (!model::matches(expected, outcome))
      fail("a retry gets another response",
           fmt::format("{} got {} instead of {}", to_text(node::Ask(request)), to_text(outcome),
                       to_text(expected)));
  }

  /// The default space has lost its history, so no group may report an old revision's events as complete.
  void check_old_watch() {
    for (GroupId group; group.value < after_.group_count(); group = group.next()) {
      const machine::Outcome outcome =
          after_.machine(group).query(store::operation({store::ReadEventsRequest{.revision = old_clock_}}));
      if (outcome || outcome.error().code != ErrorCode::Compacted)
        fail("a watch continues although events are gone", "");
    }
  }

  RestoredNode& before_;
  RestoredNode& after_;
  std::uint64_t old_clock_ = 1;
  std::string fault_;
};

}  // namespace

bool has_session_across_partition_keys(const recovery::Recovered& recovered) {
  for (const recovery::GroupState& state : recovered.states)
    for (const machine::Row& row : state.rows)
      if (const auto* lock = std::get_if<machine::Lock>(&row);
          lock != nullptr && lock->session &&
          model::root_of(lock->name) != model::root_of(lock->session->lock))
        return true;
  return false;
}

bool suits_group_count(const machine::Request& request, std::uint64_t groups) {
  if (const auto* operation = std::get_if<machine::StoreOperation>(&request.operation))
    return ranges::validate_groups(*operation, groups).has_value();
  const bool is_lock =
      std::visit([]<class T>(const T&) { return machine::kChangesLocks<T>; }, request.operation);
  return !is_lock || groups == 1 || machine::common_root(request).has_value();
}

std::string check_regrouping(RestoredNode& before, RestoredNode& after, const PawlSession& me) {
  return RegroupingCheck(before, after).run(me);
}

}  // namespace pawl::sim
