#include "core/recovery/rebuild.h"

#include <algorithm>
#include <utility>

#include "core/base/marks.h"
#include "core/base/member_id.h"
#include "core/base/utc_text.h"
#include "core/machine/store/key_table.h"
#include "core/machine/store/operations.h"
#include "core/raft/quorum.h"
#include "core/recovery/lost_writes.h"
#include "core/recovery/recovered_ranges.h"
#include "core/recovery/suspension.h"

namespace pawl::recovery {
namespace {

/// How much longer an earlier restore suspends locks.
Duration remaining_lock_suspension(const GroupState& first_group) {
  Duration left;
  // Versions come in the order of their revisions, and a deletion has no lifetime.
  for (const machine::Row& row : first_group.rows) {
    const auto* it = std::get_if<machine::StoreRow>(&row);
    if (it != nullptr && it->version && it->space == kSuspensionSpace && it->version->key() == kLockGrants)
      left = it->version->has_lifetime() ? it->version->expires() - first_group.time : Duration{};
  }
  return left;
}

/// Lost writes may have granted locks that the data does not know.
std::uint64_t lock_suspension_ms(std::span<const GroupState> states, const RebuildOptions& options) {
  Duration longest = machine::with_drift(options.longest_lease);
  longest = std::max(longest, remaining_lock_suspension(states.front()));
  for (const GroupState& state : states)
    for (const auto& [lock, reservation] : reservations_of(state)) longest = std::max(longest, reservation);
  return static_cast<std::uint64_t>((longest.ns + milliseconds(1).ns - 1) / milliseconds(1).ns);
}

bool has_keys_in(std::span<const GroupState> states, std::string_view space) {
  for (const GroupState& state : states)
    for (const machine::Row& row : state.rows)
      if (const auto* it = std::get_if<machine::StoreRow>(&row); it != nullptr && it->space == space)
        return true;
  return false;
}

Result<> set_suspensions(Recovered& recovered, std::vector<store::SetKeyRequest> keys, ValueStore& values) {
  std::vector<machine::Request> requests;
  for (store::SetKeyRequest& key : keys) {
    key.space = kSuspensionSpace;
    requests.push_back({std::nullopt, store::operation({std::move(key)})});
  }
  const auto applied = apply_offline(recovered.states.front(), requests, values);
  if (!applied) return std::unexpected(applied.error());
  return {};
}

/// Lost writes may have used any name, so these hold for all groups even if only one lacks writes.
Result<> add_suspensions(Recovered& recovered, const LaterValues& later, ValueStore& values) {
  if (recovered.stale.empty()) return {};
  std::vector<store::SetKeyRequest> keys{{.key = kNewSequences}, {.key = kNewSpaces}};
  if (recovered.lease_ms > 0) keys.push_back({.key = kLockGrants, .ttl_ms = recovered.lease_ms});
  const auto is_used = [&](std::string_view space) {
    return has_keys_in(recovered.states, space) || has_keys_in(later.states, space);
  };
  if (is_used(store::kKeyCounters)) keys.push_back({.key = kSequentialKeys});
  if (is_used(store::kStreamSpace)) keys.push_back({.key = kStreamAppends});
  // An empty value replaces that of an earlier restore.
  if (later.complete_us != 0)
    keys.push_back({.key = kArchiveEnd, .value = Bytes(utc_microsecond(later.complete_us))});
  else if (has_keys_in(recovered.states, kSuspensionSpace))
    keys.push_back({.key = kArchiveEnd});
  return set_suspensions(recovered, std::move(keys), values);
}

/// Tells `pawl resume` which sequences are suspended.
Result<> record_mark(Recovered& recovered, const SequenceSuspension& suspension, ValueStore& values) {
  for (std::size_t id = 0; id < recovered.states.size(); ++id) {
    const bool is_stale = recovered.stale.contains(id);
    const auto is_affected = [&](const machine::Row& it) { return suspension.suspends(it, is_stale); };
    if (std::ranges::any_of(recovered.states[id].rows, is_affected))
      return set_suspensions(
          recovered, {{.key = kKnownSequences, .value = Bytes(std::to_string(suspension.mark))}}, values);
  }
  return {};
}

/// Applies lost_writes.h to states whose holds are settled. Groups that are as of one instant already agree
/// on every range.
Result<> prevent_repeats(Recovered& recovered, bool is_one_instant, const RebuildOptions& options,
                         const LaterValues& later, ValueStore& values) {
  if (recovered.stale.empty() && !recovered.has_copies && !options.epoch) return {};
  const DataAge age =
      age_of(recovered.states, options.now, options.taken_at, is_one_instant, recovered.has_copies);
  auto base = choose_counter_base(recovered.states, age, options.epoch);
  if (base && !later.states.empty())
    if (auto later_base = choose_counter_base(later.states, age, options.epoch);
        !later_base || *later_base > *base)
      base = std::move(later_base);
  if (!base) return std::unexpected(base.error());
  recovered.counter_base = *base;
  const SequenceSuspension suspension{find_mark(recovered.states.front()), *base, options.skip,
                                      recovered.level};
  if (auto recorded = record_mark(recovered, suspension, values); !recorded) return recorded;
  if (!is_one_instant) reconcile_ranges(recovered.states);
  restart_history(recovered.states,
                  std::max({*base, revision_bound(recovered.states, age), revision_bound(later.states, age),
                            later.highest_revision + 1}));
  for (std::size_t id = 0; id < recovered.states.size(); ++id) {
    GroupState& state = recovered.states[id];
    const bool is_stale = recovered.stale.contains(id);
    if (is_stale) fence_locks(state, *base);
    if (is_stale) expire_unknown_keys(state.rows, options.now);
    if (is_stale) advance_timestamps(state.rows, options.now);
    recovered.last_known += suspension.apply(state.rows, is_stale);
    raise_counters(state.rows, *base);
    // A node that joins gets a snapshot only if the log does not start at the first entry.
    if (state.last.index == LogIndex{}) state.last = {Term{1}, LogIndex{1}};
  }
  return {};
}

std::size_t most_advanced(std::size_t group, std::span<const Survivor> survivors) {
  const auto last = [&](const Survivor& it) { return it.groups[group].last; };
  return static_cast<std::size_t>(std::ranges::max_element(survivors, {}, last) - survivors.begin());
}

/// The most advanced copy among those that have data, if any has.
GroupCopy& best_copy(std::size_t group, std::span<Survivor> survivors) {
  const auto rank = [&](const Survivor& survivor) {
    const GroupCopy& it = survivor.groups[group];
    return std::pair(!it.is_elsewhere && it.last.index > LogIndex{}, it.last);
  };
  return std::ranges::max_element(survivors, {}, rank)->groups[group];
}

/// The voters without a directory, if they could have committed something that no survivor knows.
std::vector<std::uint64_t> missed_voters(std::span<const Survivor> survivors,
                                         const raft::Configuration& members) {
  const auto survives = [&](NodeId member) {
    return std::ranges::count(survivors, member, &Survivor::member) > 0;
  };
  const auto result = raft::vote_result(members, [&](NodeId member) {
    return survives(member) ? raft::Ballot::Granted : raft::Ballot::Missing;
  });
  std::vector<std::uint64_t> missed;
  if (result == raft::VoteResult::Won) return missed;
  for (const NodeId member : members.members())
    if (members.is_voter(member) && !survives(member)) missed.push_back(node_of(member).value);
  return missed;
}

Result<> add_next_group(Recovered& recovered, std::span<Survivor> survivors, bool is_stale,
                        ValueStore& values) {
  const std::size_t id = recovered.states.size();
  // A node without a replica may know newer members than a former replica.
  const raft::Configuration& members = survivors[most_advanced(id, survivors)].groups[id].members;
  const std::vector<std::uint64_t> absent = missed_voters(survivors, members);
  recovered.absent_voters.insert(absent.begin(), absent.end());
  GroupCopy& copy = best_copy(id, survivors);
  if (is_stale || !absent.empty() || copy.is_elsewhere) recovered.stale.insert(id);
  PAWL_SOMETIMES("restore.group-has-no-surviving-replica", copy.is_elsewhere);
  if (copy.is_elsewhere) recovered.empty_groups.emplace(id, members);
  ClusterTime time;
  const auto machine = replay_log(std::move(copy.boot), time, values);
  if (!machine) return std::unexpected(machine.error());
  recovered.sequences += machine->sequence_count();
  recovered.keys += machine->store_usage().keys;
  recovered.remembered += machine->remembered_count();
  recovered.states.push_back({.last = copy.last, .time = time, .rows = machine->rows()});
  return {};
}

/// A group with a complete log still lacks a write if the decision on its prepared part may be lost.
void add_groups_with_dropped_parts(Recovered& recovered) {
  std::set<std::size_t> groups = recovered.holds.incomplete_groups;
  for (const auto& [group, home] : recovered.holds.undecided)
    if (recovered.stale.contains(home)) groups.insert(group);
  recovered.stale.merge(groups);
}

}  // namespace

Result<Recovered> restore(std::vector<GroupState> states, FeatureLevel level, const RebuildOptions& options,
                          ValueStore& values, const LaterValues& later) {
  Recovered recovered;
  recovered.states = std::move(states);
  recovered.level = std::max(level, kOldestLevel);
  for (std::size_t group = 0; group < recovered.states.size(); ++group) recovered.stale.insert(group);
  recovered.lease_ms = lock_suspension_ms(recovered.states, options);
  if (!later.states.empty())
    recovered.lease_ms = std::max(recovered.lease_ms, lock_suspension_ms(later.states, options));
  auto holds = settle_holds(recovered.states, {}, values);
  if (!holds) return std::unexpected(holds.error());
  recovered.holds = *std::move(holds);
  later.raise_sequences(recovered.states);
  Result<> done = add_suspensions(recovered, later, values);
  if (done) done = prevent_repeats(recovered, /*is_one_instant=*/true, options, later, values);
  if (!done) return std::unexpected(done.error());
  return recovered;
}

std::vector<raft::Configuration> initial_configurations(const Recovered& recovered, NodeId self,
                                                        const std::vector<NodeId>& nodes) {
  std::vector<raft::Configuration> groups(recovered.states.size(),
                                          {.voters = {self}, .outgoing = {}, .level = recovered.level});
  for (const NodeId node : nodes)
    if (node != self) groups.front().learners.push_back(node);
  return groups;
}

Result<Recovered> recover(std::vector<Survivor> survivors, const RebuildOptions& options,
                          ValueStore& values) {
  Recovered recovered;
  recovered.best_survivor = most_advanced(0, survivors);
  recovered.level = std::max(std::ranges::max_element(survivors, {}, &Survivor::level)->level, kOldestLevel);
  recovered.has_copies = std::ranges::any_of(survivors, &Survivor::is_copy);
  const bool is_stale = options.is_stale || std::ranges::any_of(survivors, &Survivor::is_rolled_back);
  while (recovered.states.size() < survivors.front().groups.size())
    if (const auto added = add_next_group(recovered, survivors, is_stale, values); !added)
      return std::unexpected(added.error());
  survivors.clear();
  recovered.lease_ms = lock_suspension_ms(recovered.states, options);
  auto holds = settle_holds(recovered.states, recovered.stale, values);
  if (!holds) return std::unexpected(holds.error());
  recovered.holds = *std::move(holds);
  add_groups_with_dropped_parts(recovered);
  PAWL_SOMETIMES("restore.no-write-is-missing", recovered.stale.empty());
  PAWL_SOMETIMES("restore.only-some-groups-lack-writes",
                 !recovered.stale.empty() && recovered.stale.size() < recovered.states.size());
  Result<> done = add_suspensions(recovered, {}, values);
  if (done) done = prevent_repeats(recovered, /*is_one_instant=*/false, options, {}, values);
  if (!done) return std::unexpected(done.error());
  return recovered;
}

}  // namespace pawl::recovery
