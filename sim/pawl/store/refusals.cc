#include "sim/pawl/store/refusals.h"

#include "core/base/marks.h"
#include "core/base/tunable.h"
#include "core/machine/commit/footprint.h"
#include "core/machine/requests/request_table.h"
#include "core/machine/store/cold_value.h"
#include "core/machine/store/operations.h"
#include "core/machine/store/work.h"
#include "core/machine/store/writer.h"
#include "core/machine/validate.h"
#include "sim/pawl/store/request_limits.h"
#include "sim/pawl/store/roots.h"
#include "sim/pawl/store/validity.h"

namespace pawl::sim {
namespace {

DataView data_at(const model::ClusterState& state, std::uint64_t serial) {
  DataView data;
  data.live = [&state, serial](const model::KeySet& keys) {
    std::map<model::KeyName, std::uint64_t> sizes;
    for (const model::KeyWrite* it : state.keys.live(keys, {serial}))
      sizes[{keys.space, it->entry.key}] = it->entry.value.size();
    return sizes;
  };
  data.changes = [&state](const model::KeySet& keys) {
    std::uint64_t count = 0;
    for (const auto& [name, log] : state.keys.logs())
      if (keys.contains(name, log.group)) count += log.writes.size();
    return count;
  };
  for (const auto& [name, stream] : state.objects[serial].streams.all()) {
    for (const auto& partition : stream.partitions) {
      ++data.partitions;
      data.batches += partition.batches.size();
      data.stream_bytes += partition.bytes();
    }
  }
  return data;
}

/// A poll ignores its group where only one can hold its keys.
bool names_a_wrong_group(const node::Ask& ask, std::uint64_t groups) {
  if (const auto* query = std::get_if<machine::Query>(&ask)) {
    if (const auto* poll = store::request_as<store::ReadEventsRequest>(*query))
      return poll->group >= groups && model::has_timestamp_revisions(poll->space) && poll->prefix.empty();
    const auto* list = store::request_as<store::ListRangesRequest>(*query);
    return list != nullptr && list->group >= groups;
  }
  const machine::Operation& operation = std::get<machine::Request>(ask).operation;
  std::optional<std::uint32_t> destination;
  if (const auto* split = store::request_as<store::SplitRangeRequest>(operation)) destination = split->group;
  if (const auto* move = store::request_as<store::MoveRangeRequest>(operation)) destination = move->group;
  return destination && (groups == 1 || *destination >= groups);
}

}  // namespace

bool exceeds_a_limit(const model::ClusterState& state, std::uint64_t first, const machine::Request& request,
                     const machine::Outcome& outcome) {
  if (outcome || outcome.error().code != ErrorCode::Exhausted) return false;
  const bool is_leaders_limit_small = tunable::is_shrunk("limit.value-bytes-per-request");
  for (std::uint64_t next = state.serial() + 1; next > (is_leaders_limit_small ? 0 : first); --next) {
    const Demand demand = demand_of(request.operation, data_at(state, next - 1));
    // A leader checks one limit before it logs the request, on a state that may lag behind the committed one.
    if (next > first ? demand.exceeds_a_limit(state.visits_max) : demand.needs_too_many_values()) {
      PAWL_SOMETIMES("oracle.request-exceeds-its-budget", demand.visits > state.visits_max);
      return true;
    }
  }
  return false;
}

bool may_be_shortened(const machine::Outcome& outcome, std::uint64_t answer_bytes_max) {
  // The model leaves the revisions of the default space open.
  constexpr std::uint64_t kRevisionBytes = 11;
  if (!outcome) return false;
  const auto* done = std::get_if<machine::Transacted>(&*outcome);
  const std::uint64_t results = done == nullptr ? 1 : done->answers.size();
  return machine::RequestTable::bytes_of(outcome) + results * kRevisionBytes > answer_bytes_max ||
         store::has_large_value(outcome);
}

bool is_well_formed(const node::Ask& ask, const Plan& plan) {
  const auto validate = [&](const auto& it) {
    const machine::RequestLimits& limits = plan.options.request_limits;
    return model::is_without_keys(ask) ? model::is_valid(it, limits)
                                       : machine::validate(it, limits).has_value();
  };
  if (!std::visit(validate, ask) || names_a_wrong_group(ask, plan.options.groups)) return false;
  const auto* request = std::get_if<machine::Request>(&ask);
  return request == nullptr || !request->guard || !model::Locks::is_one(request->operation) ||
         plan.options.groups == 1 ||
         model::root_of(request->guard->lock) == model::root_of(machine::sequence_name(request->operation));
}

}  // namespace pawl::sim
