#include "sim/pawl/store/accounting.h"

#include <fmt/format.h>

#include <map>

#include "core/base/tunable.h"
#include "core/machine/store/key_table.h"
#include "core/machine/store/operations.h"

namespace pawl::sim {
namespace {

std::map<std::string_view, std::uint64_t> counters_of(const machine::StateMachine& machine) {
  const machine::StoreUsage usage = machine.store_usage();
  return {{"keys", usage.keys},
          {"bytes of keys", usage.bytes},
          {"bytes of history", usage.history_bytes},
          {"expiring keys", usage.expiring_keys},
          {"evictable bytes", usage.evictable_bytes},
          {"bytes of streams", usage.stream_bytes},
          {"sequences", machine.sequence_count()},
          {"bytes of the quota", machine.sequence_bytes()},
          {"locks", machine.locks().count()},
          {"bytes of locks", machine.locks().bytes()},
          {"idempotency records", machine.remembered_count()},
          {"places of idempotency records", machine.answered().timed_places()}};
}

std::string recount_keys(const machine::StateMachine& stored, const model::ClusterState& state,
                         GroupId group) {
  constexpr std::uint64_t kKeyOverhead = 208;
  std::map<std::string, std::pair<std::uint64_t, std::uint64_t>> bounds;
  std::uint64_t keys = 0;
  for (const auto& [name, log] : state.keys.logs()) {
    auto& [least, most] = bounds[name.first];
    if (log.group != group || log.writes.empty() || log.writes.back().is_deletion()) continue;
    const model::KeyWrite& it = log.writes.back();
    const std::uint64_t bytes = kKeyOverhead + name.second.size() + it.entry.value.size();
    ++keys;
    least += bytes;
    most += bytes + (it.expiry.at.ns != 0 || it.entry.session ? kKeyOverhead + name.second.size() : 0);
  }
  if (keys != stored.store_usage().keys)
    return fmt::format("it counts {} keys; the model has {}", stored.store_usage().keys, keys);
  for (const auto& [space, bound] : bounds)
    if (const std::uint64_t bytes = stored.keys().space(space).key_bytes();
        bytes < bound.first || bytes > bound.second)
      return fmt::format("it counts {} bytes in space {:?}; the model has {} to {}", bytes, space,
                         bound.first, bound.second);
  return {};
}

std::vector<machine::Operation> deletions_for(const machine::StateMachine& stored,
                                              const model::ClusterState& state, GroupId group) {
  std::vector<machine::Operation> all;
  const model::Objects& objects = state.objects.back();
  for (const auto& [space, compaction] : objects.compactions)
    if (stored.keys().space(space).head().manual)
      all.emplace_back(store::operation({store::CompactRequest{.space = space, .manual = false}}));
  for (const auto& [name, log] : state.keys.logs())
    if (log.group == group)
      all.emplace_back(store::operation({store::DeleteKeyRequest{name.first, name.second}}));
  for (const auto& [name, last] : objects.key_counters)
    all.emplace_back(store::operation({store::DeleteCounterRequest{name.first, name.second}}));
  for (const auto& [space, is_deleted] : objects.spaces)
    if (!store::is_system_space(space))
      all.emplace_back(store::operation({store::DeleteSpaceRequest{space}}));
  for (const auto& [name, stream] : objects.streams.all())
    all.emplace_back(store::operation({store::DeleteStreamRequest{name}}));
  for (const machine::Row& row : stored.rows())
    if (const auto* sequence = std::get_if<machine::Sequence>(&row))
      all.emplace_back(machine::SequenceDelete{sequence->name});
  return all;
}

/// Hidden, ranged and system spaces, and the directories of ranges.
std::uint64_t permanent_bytes(const machine::StateMachine& machine) {
  constexpr std::uint64_t kSpaceOverhead = 1024;
  std::uint64_t bytes = 0;
  for (const machine::Row& row : machine.rows()) {
    const auto* stored = std::get_if<machine::StoreRow>(&row);
    const auto* head = stored != nullptr && stored->record
                           ? std::get_if<commit::SpaceHead>(&stored->record->value)
                           : nullptr;
    if (head == nullptr ||
        (!head->name.contains('#') && !store::is_ranged(head->name) && !store::is_system_space(head->name)))
      continue;
    bytes += kSpaceOverhead;
    if (head->name.ends_with(store::kRangeTableSuffix)) bytes += machine.keys().space(head->name).key_bytes();
  }
  return bytes;
}

}  // namespace

std::string recount(const machine::StateMachine& stored, const model::ClusterState& state, GroupId group) {
  machine::StoredState rows;
  for (machine::Row& row : stored.rows()) rows.add(std::move(row));
  const auto recounted = counters_of(machine::StateMachine(std::move(rows)));
  for (const auto& [name, count] : counters_of(stored))
    if (count != recounted.at(name))
      return fmt::format("it counts {} {}; a recount gives {}", count, name, recounted.at(name));
  return recount_keys(stored, state, group);
}

std::string delete_everything(const GroupReplay& replay, const model::ClusterState& state, GroupId group) {
  const tunable::Override usual_limits({});
  machine::StateMachine copy = replay.machine();
  machine::ApplyContext context = replay.context();
  context.rules = {};
  context.outage = {};
  const auto apply = [&](const machine::RequestBatch& requests) {
    std::vector<machine::Outcome> outcomes;
    context.index = context.index.next();
    copy.apply(context, requests, outcomes);
  };

  machine::RequestBatch deletions;
  for (machine::Operation& it : deletions_for(copy, state, group)) deletions.push_back({{}, std::move(it)});
  apply(deletions);
  if (copy.sequence_bytes() != permanent_bytes(copy))
    return fmt::format("with everything deleted, {} bytes count against the quota instead of {}",
                       copy.sequence_bytes(), permanent_bytes(copy));

  const Duration later = context.retention.time + context.retention.history_time + seconds(3600);
  context.now = context.now + later;
  context.wall = context.wall + later;
  for (std::uint64_t before = UINT64_MAX;
       std::exchange(before, copy.remembered_count()) > copy.remembered_count();)
    apply({});
  for (const auto& [name, count] : counters_of(copy))
    if (count != (name == "bytes of keys" || name == "bytes of the quota" ? permanent_bytes(copy) : 0))
      return fmt::format("long after everything was deleted, it counts {} {}", count, name);
  return {};
}

}  // namespace pawl::sim
