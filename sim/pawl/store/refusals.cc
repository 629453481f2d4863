#include "sim/pawl/store/refusals.h"

#include "core/base/marks.h"
#include "core/base/tunable.h"
#include "core/machine/commit/footprint.h"
#include "core/machine/store/work.h"
#include "core/machine/store/writer.h"
#include "core/machine/validate.h"
#include "sim/pawl/model/roots.h"

namespace pawl::sim {
namespace {

/// An idempotency record keeps only the code.
bool may_say(const Error& error, std::string_view detail) {
  return error.detail.contains(detail) || error.detail.starts_with("an earlier attempt");
}

}  // namespace

bool exceeds_a_limit(const model::ClusterState& state, const machine::Request& request,
                     const machine::Outcome& outcome) {
  if (outcome || outcome.error().code != ErrorCode::Exhausted) return false;
  std::uint64_t items = 1;
  if (const auto* it = std::get_if<machine::Transaction>(&request.operation))
    items = it->conditions.size() + it->steps.size() + steps_of(*it, machine::Branch::Else).size();
  std::uint64_t keys = state.keys.logs().size();
  // A partition has a key for each batch, one for its end and one for the consumer.
  for (const auto& [name, stream] : state.objects.back().streams.all())
    for (const auto& partition : stream.partitions) keys += partition.batches.size() + 2;
  const bool is_refused = may_say(outcome.error(), store::too_much_work().detail) &&
                          items * (keys + items) * kVisitsPerWrite > state.visits_max;
  PAWL_SOMETIMES("oracle.request-exceeds-its-budget", is_refused);
  return is_refused || exceeds_a_shrunk_limit(outcome);
}

bool exceeds_a_shrunk_limit(const machine::Outcome& outcome) {
  if (outcome || outcome.error().code != ErrorCode::Exhausted) return false;
  const auto is = [&](std::string_view detail, std::string_view limit) {
    return may_say(outcome.error(), detail) && tunable::is_shrunk(limit);
  };
  return is(store::too_many_deletions().detail, "limit.deletions-per-range") ||
         is(store::response_too_large().detail, "limit.response-bytes") ||
         is("batches in one group", "limit.batch-deletions") ||
         is("compares or rewrites more than", "limit.value-bytes-per-request") ||
         is("would write more than", "limit.bytes-written-by-a-transaction");
}

bool is_well_formed(const node::Ask& ask, const Plan& plan) {
  const auto validate = [&](const auto& it) {
    return machine::validate(it, plan.options.request_limits).has_value();
  };
  if (!std::visit(validate, ask)) return false;
  const auto* request = std::get_if<machine::Request>(&ask);
  return request == nullptr || !request->guard || !model::Locks::is_one(request->operation) ||
         plan.options.groups == 1 ||
         model::root_of(request->guard->lock) == model::root_of(machine::sequence_name(request->operation));
}

bool awaits_an_upgrade(const node::Ask& ask, const machine::Outcome& outcome, const Plan& plan) {
  return !outcome && outcome.error().code == ErrorCode::Unsupported &&
         std::visit([](const auto& it) { return commit::required_level(it); }, ask) >
             plan.options.raft.members.level;
}

}  // namespace pawl::sim
