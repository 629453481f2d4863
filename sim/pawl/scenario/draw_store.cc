#include "sim/pawl/scenario/draw_store.h"

#include <algorithm>

#include "sim/pawl/scenario/knobs.h"

namespace pawl::sim {
namespace {

void enable_ranges(const proto::Cluster& cluster, Stream& choices, Plan& plan) {
  // finish_ranges() writes values of this size, and the oracle assumes small ones.
  constexpr std::uint64_t kRangeBytesMax = 400;
  const auto draw = [&](const char* label, bool is_given, const auto& range, std::uint64_t most) {
    if (!is_given) return most;
    const std::uint64_t above =
        choices.choose(label, static_cast<std::uint64_t>(range.max() - range.min()) + 1);
    return std::clamp<std::uint64_t>(static_cast<std::uint64_t>(range.min()) + above, 1, most);
  };
  node::Options& options = plan.options;
  plan.uses_ranges = true;
  options.range_bytes = draw("range_bytes", cluster.has_range_bytes(), cluster.range_bytes(), kRangeBytesMax);
  options.range_page_keys = static_cast<std::uint32_t>(draw(
      "range_page_keys", cluster.has_range_page_keys(), cluster.range_page_keys(), options.range_page_keys));
}

/// The clients keep their places, so that the names of the others stay the same.
void leave_out_store_scripts(Plan& plan) {
  for (ClientPlan& it : plan.clients) {
    if (!is_store_script(it.script)) continue;
    it.script = Script::Reader;
    it.count = 0;
  }
}

}  // namespace

void draw_store(const proto::Scenario& scenario, Stream& choices, Plan& plan) {
  const proto::Cluster& cluster = scenario.cluster();
  if (!plan.uses_store()) return;
  if (cluster.store_percent() < 100 && !has("store", cluster.store_percent(), choices)) {
    plan.options.cache_bytes = node::kUnlimitedCache;
    return leave_out_store_scripts(plan);
  }
  // The store scripts size their requests for these.
  plan.options.request_limits = {};
  plan.options.locks_under_one_max = kLocksUnderOneMax;
  plan.has_bystanders = plan.has_clients(Script::Bystander);
  plan.draws_boundaries = has("boundaries", cluster.boundaries_percent(), choices);
  plan.options.traces_ephemeral_keys = true;
  // Only this script has enough keys to use up a budget, so the two should meet more often than by chance.
  if (plan.has_clients(Script::BulkKeys) && cluster.has_visits_max() && has("least_visits", 40, choices))
    plan.options.visits_max =
        static_cast<std::uint64_t>(std::clamp<std::int64_t>(cluster.visits_max().min(), 1, UINT32_MAX));
  Knobs knobs(cluster, choices);
  knobs.draw_limit("disk_quota", cluster.has_disk_quota_bytes(), cluster.disk_quota_bytes(),
                   plan.disk_quota_bytes);
  Duration& ephemeral_lease = plan.options.request_limits.ephemeral_lease_max;
  knobs.draw_time("ephemeral_lease", cluster.has_ephemeral_lease_ms(), cluster.ephemeral_lease_ms(),
                  ephemeral_lease);
  ephemeral_lease = std::clamp(ephemeral_lease, kLeaseMin, kEphemeralLeaseMax);
  if (plan.options.groups > 1 && plan.has_clients(Script::Ranges)) enable_ranges(cluster, choices, plan);

  const proto::Expect& expect = scenario.expect();
  plan.expect.floors.push_back({"cross-group commits", expect.cross_group_commits_min()});
  plan.expect.floors.push_back({"watch events", expect.watch_events_min()});
  if (expect.has_restores_min()) plan.expect.floors.push_back({"restores", expect.restores_min()});
}

}  // namespace pawl::sim
