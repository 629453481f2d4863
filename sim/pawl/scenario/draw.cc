// Makes of a scenario the plan of one run: every range is drawn here, before anything begins.

#include <algorithm>
#include <array>
#include <cstdint>

#include "core/base/limits.h"
#include "core/base/tunable.h"
#include "core/node/placement.h"
#include "sim/pawl/client/scripts.h"
#include "sim/pawl/restore/old_cluster.h"
#include "sim/pawl/scenario.pb.h"
#include "sim/pawl/scenario/draw_store.h"
#include "sim/pawl/scenario/draw_zones.h"
#include "sim/pawl/scenario/knobs.h"
#include "sim/pawl/scenario/scenario.h"
#include "sim/pawl/system.h"
#include "sim/scenario/aims.h"
#include "sim/scenario/draw.h"

namespace pawl::sim {
namespace {

void draw_node(const proto::Cluster& cluster, Stream& choices, node::Options& options) {
  Knobs knobs(cluster, choices);
  raft::Options& raft = options.raft;
  knobs.draw_time("election_timeout", cluster.has_election_timeout_ms(), cluster.election_timeout_ms(),
                  raft.election_timeout);
  knobs.draw_time("heartbeat", cluster.has_heartbeat_ms(), cluster.heartbeat_ms(), raft.heartbeat_interval);
  knobs.draw_limit("append_bytes", cluster.has_append_bytes_max(), cluster.append_bytes_max(),
                   raft.append_bytes_max);
  knobs.draw_limit("inflight_bytes", cluster.has_inflight_bytes_max(), cluster.inflight_bytes_max(),
                   raft.inflight_bytes_max);
  knobs.draw_limit("compaction_keep", cluster.has_compaction_keep(), cluster.compaction_keep(),
                   raft.compaction_keep);
  knobs.draw_limit("log_entries", cluster.has_log_entries_max(), cluster.log_entries_max(),
                   raft.log_entries_max);
  knobs.draw_limit("log_bytes", cluster.has_log_bytes_max(), cluster.log_bytes_max(), raft.log_bytes_max);
  knobs.draw_limit("state_part_bytes", cluster.has_state_part_bytes(), cluster.state_part_bytes(),
                   options.state_part_bytes);
  knobs.draw_limit("entry_requests", cluster.has_entry_requests_max(), cluster.entry_requests_max(),
                   options.entry_requests_max);
  knobs.draw_limit("entry_bytes", cluster.has_entry_bytes_max(), cluster.entry_bytes_max(),
                   options.entry_bytes_max);
  knobs.draw_limit("waiting_bytes", cluster.has_waiting_bytes_max(), cluster.waiting_bytes_max(),
                   options.waiting_bytes_max);
  knobs.draw_limit("waiting_count", cluster.has_waiting_count_max(), cluster.waiting_count_max(),
                   options.waiting_count_max);
  knobs.draw_limit("forward_timeout", cluster.has_forward_timeout_ms(), cluster.forward_timeout_ms(),
                   options.forward_timeout);
  knobs.draw_limit("forwarded_ids", cluster.has_forwarded_ids_max(), cluster.forwarded_ids_max(),
                   options.forwarded_ids_max);
  knobs.draw_limit("disk_patience", cluster.has_disk_patience_ms(), cluster.disk_patience_ms(),
                   options.disk.patience);
  knobs.draw_limit("unwritten_bytes", cluster.has_unwritten_bytes_max(), cluster.unwritten_bytes_max(),
                   options.disk.unwritten_bytes_max);
  knobs.draw_limit("free_bytes", cluster.has_free_bytes_min(), cluster.free_bytes_min(),
                   options.disk.room_least_bytes);
  knobs.draw_limit("lock_bytes", cluster.has_lock_bytes_max(), cluster.lock_bytes_max(),
                   options.quota.lock_bytes);
  knobs.draw_limit("sequence_bytes", cluster.has_sequence_bytes_max(), cluster.sequence_bytes_max(),
                   options.quota.sequence_bytes);
  knobs.draw_limit("digest_every", cluster.has_digest_every(), cluster.digest_every(), options.digest_every);
  knobs.draw_limit("rows_bytes", cluster.has_rows_bytes(), cluster.rows_bytes(), options.rows_bytes);
  knobs.draw_limit("retention_time", cluster.has_retention_ms(), cluster.retention_ms(),
                   options.retention.time);
  knobs.draw_limit("retention_count", cluster.has_retention_count(), cluster.retention_count(),
                   options.retention.free_form_max);
  options.retention.timed_max = options.retention.free_form_max;
  knobs.draw_limit("answer_bytes", cluster.has_answer_bytes_max(), cluster.answer_bytes_max(),
                   options.retention.answer_bytes_max);
  knobs.draw_limit("key_ahead", cluster.has_key_ahead_ms(), cluster.key_ahead_ms(),
                   options.retention.key_ahead_max);
  knobs.draw_limit("locks_under_one", cluster.has_locks_under_one_max(), cluster.locks_under_one_max(),
                   options.locks_under_one_max);
  knobs.draw_time("lease_checkpoint", cluster.has_lease_checkpoint_ms(), cluster.lease_checkpoint_ms(),
                  options.lease_checkpoint_interval);
  knobs.draw_limit("ephemeral_bytes", cluster.has_ephemeral_bytes_max(), cluster.ephemeral_bytes_max(),
                   options.ephemeral_bytes_max);
  knobs.draw_limit("ephemeral_block", cluster.has_ephemeral_block(), cluster.ephemeral_block(),
                   options.ephemeral_block);
  options.ephemeral_block =
      std::clamp<std::uint64_t>(options.ephemeral_block, node::kEphemeralBlockMin, UINT32_MAX);
  knobs.draw_limit("visits", cluster.has_visits_max(), cluster.visits_max(), options.visits_max);
  options.visits_max = std::clamp<std::uint64_t>(options.visits_max, 1, UINT32_MAX);
  knobs.draw_limit("cache_bytes", cluster.has_cache_bytes(), cluster.cache_bytes(), options.cache_bytes);
  knobs.draw_limit("history_time", cluster.has_history_ms(), cluster.history_ms(),
                   options.retention.history_time);
  knobs.draw_limit("history_bytes", cluster.has_history_bytes_max(), cluster.history_bytes_max(),
                   options.retention.history_bytes);
}

void draw_request_limits(const proto::Cluster& cluster, Stream& choices, machine::RequestLimits& limits) {
  Knobs knobs(cluster, choices);
  knobs.draw_limit("name_bytes", cluster.has_name_bytes_max(), cluster.name_bytes_max(),
                   limits.name_bytes_max);
  knobs.draw_limit("key_bytes", cluster.has_key_bytes_max(), cluster.key_bytes_max(), limits.key_bytes_max);
  knobs.draw_limit("reserve_count", cluster.has_reserve_count_max(), cluster.reserve_count_max(),
                   limits.reserve_count_max);
  limits.transaction_bytes_max = 1000;
  knobs.draw_limit("transaction_bytes", cluster.has_transaction_bytes_max(), cluster.transaction_bytes_max(),
                   limits.transaction_bytes_max);
  limits.transaction_answer_bytes_max = limits.transaction_bytes_max;
  knobs.draw_limit("list_page", cluster.has_list_page_max(), cluster.list_page_max(), limits.list_page_max);
  knobs.draw_limit("lock_holders", cluster.has_lock_holders_max(), cluster.lock_holders_max(),
                   limits.lock_holders_max);
  knobs.draw_limit("lease_max", cluster.has_lease_max_ms(), cluster.lease_max_ms(), limits.lease_max);
}

void draw_outer_limits(const proto::Cluster& cluster, Stream& choices, Plan& plan) {
  Knobs knobs(cluster, choices);
  knobs.draw_floor("lease_min", cluster.has_lease_min_ms(), cluster.lease_min_ms(),
                   plan.options.request_limits.lease_min);
  knobs.draw_limit("await_max", cluster.has_await_max_ms(), cluster.await_max_ms(), plan.options.await_max);
  knobs.draw_limit("rows_age", cluster.has_rows_age_ms(), cluster.rows_age_ms(), plan.options.rows_age);
  knobs.draw_limit("disk_hangs", cluster.has_disk_hangs_ms(), cluster.disk_hangs_ms(),
                   plan.options.disk.hangs);
  knobs.draw_limit("terms_ahead", cluster.has_terms_ahead_max(), cluster.terms_ahead_max(),
                   plan.options.raft.terms_ahead_max);
  knobs.draw_limit("frame_bytes", cluster.has_frame_bytes_max(), cluster.frame_bytes_max(),
                   plan.frame_bytes_max);
  knobs.draw_limit("nodes_max", cluster.has_nodes_max(), cluster.nodes_max(), plan.nodes_max);
  plan.nodes_max = std::max<std::uint64_t>(plan.nodes_max, plan.hosts);
}

void draw_groups(const proto::Cluster& cluster, Stream& choices, node::Options& options) {
  options.replicas = std::max<std::uint64_t>(kNodesMax, options.raft.members.voters.size());
  if (!cluster.has_groups()) return;
  if (cluster.has_replicas())
    options.replicas =
        static_cast<std::uint64_t>(choices.extreme("replicas", range_of(cluster.replicas()), Quiet::Least));
  options.groups =
      static_cast<std::uint64_t>(choices.extreme("groups", range_of(cluster.groups()), Quiet::Least));
  Knobs knobs(cluster, choices);
  knobs.draw_time("rest_after", cluster.has_rest_after_ms(), cluster.rest_after_ms(), options.rest_after);
  knobs.draw_limit("groups_per_step", cluster.has_groups_per_step(), cluster.groups_per_step(),
                   options.groups_per_step);
  knobs.draw_limit("listing_width", cluster.has_listing_width(), cluster.listing_width(),
                   options.listing_width);
  knobs.draw_limit("follow_requests", cluster.has_follow_requests(), cluster.follow_requests(),
                   options.follow_requests);
  knobs.draw_time("follow_for", cluster.has_follow_ms(), cluster.follow_ms(), options.follow_for);
  // The usual probation of a failing node is longer than a run.
  options.probation_doublings_max = 2;
  options.recent_history_bytes_max =
      std::min(options.recent_history_bytes_max, 4 * options.retention.history_bytes);
  if (!cluster.pooled_limits()) return;
  const auto part = [&](std::uint64_t all) { return std::max<std::uint64_t>(all / options.groups, 1); };
  const node::Resources all = node::limits_in(options);
  options.group_minimum = {.waiting_requests = part(all.waiting_requests),
                           .waiting_bytes = part(all.waiting_bytes),
                           .sequence_bytes = part(all.sequence_bytes),
                           .lock_bytes = part(all.lock_bytes),
                           .timed_keys = part(all.timed_keys),
                           .log_entries = part(all.log_entries),
                           .log_bytes = part(all.log_bytes),
                           .history_bytes = part(all.history_bytes),
                           .ephemeral_bytes = part(all.ephemeral_bytes),
                           .ephemeral_history_bytes = part(all.ephemeral_bytes) / 8,
                           .recent_history_bytes = part(all.recent_history_bytes)};
}

// One draw a statement: compilers differ in the order in which they evaluate what stands in one.

/// Clients that this run does without keep their group's number, and the places of the clients behind them.
ClientPlan draw_clients(const proto::Clients& clients, Stream& choices) {
  ClientPlan plan;
  plan.script = static_cast<Script>(clients.script());
  plan.count = one_of("clients", clients.count(), plan.count, choices);
  plan.places = places_of(clients.count(), plan.count);
  plan.sequences = one_of("sequences", clients.sequences(), plan.sequences, choices);
  plan.think_us = one_of("think", clients.think_us(), plan.think_us, choices);
  plan.forward_ppm = ppm_one_of("forward", clients.forward_permille(), choices, 300);
  plan.late_ms = one_of("late", clients.late_ms(), plan.late_ms, choices);
  plan.wall_off_ms = one_of("client_wall", clients.wall_off_ms(), plan.wall_off_ms, choices);
  plan.is_never_too_old = clients.never_too_old();
  plan.death_ppm = ppm_one_of("client_death", clients.death_permille(), choices, 0);
  plan.pause_ppm = ppm_one_of("client_pause", clients.pause_permille(), choices, 0);
  plan.pause_ms = one_of("client_pause_ms", clients.pause_ms(), plan.pause_ms, choices);
  if (clients.runs_percent() < 100 && !has("has_clients", clients.runs_percent(), choices)) plan.count = 0;
  return plan;
}

ExpectPlan expect_of(const proto::Expect& expect) {
  return {.floors = {{"acknowledged", expect.acknowledged_min()},
                     {"leaders", expect.leaders_min()},
                     {"replays", expect.replays_min()},
                     {"reads", expect.reads_min()},
                     {"expired", expect.expired_min()},
                     {"exhausted", expect.exhausted_min()},
                     {"compactions", expect.compactions_min()},
                     {"snapshots", expect.snapshots_min()},
                     {"changes", expect.changes_min()}},
          .faults_min = expect.faults_min(),
          .judges = expect.judges(),
          .one_leader_only = expect.one_leader_only()};
}

ServiceLevels service_of(const proto::Expect& expect) {
  return {.first_ack_timeouts = expect.first_ack_timeouts(),
          .quickest_ack_percent = expect.quickest_ack_percent(),
          .hand_over_percent = expect.hand_over_percent() + std::int64_t{100} * expect.hand_over_timeouts(),
          .quiet_p99_percent = expect.quiet_p99_percent(),
          .longest_silence_timeouts = expect.longest_silence_timeouts(),
          .reads_p99_percent = expect.reads_p99_percent(),
          .lock_turn_percent = expect.lock_turn_percent(),
          .lock_news_percent = expect.lock_news_percent(),
          .bad_disk_percent = expect.bad_disk_percent(),
          .store_response = milliseconds(expect.store_response_ms()),
          .bystander_response = milliseconds(expect.bystander_response_ms()),
          .keeps_leaders = expect.keeps_leaders(),
          .spares_failing_nodes = expect.spares_failing_nodes(),
          .entries_per_100 = expect.entries_per_100_max(),
          .messages_per_100 = expect.messages_per_100_max(),
          .peer_bytes_per_100 = expect.peer_bytes_per_100_max()};
}

/// What one of the numbers is where an old cluster begins: nothing, or a little before a number that readers
/// may take for its end. It draws among the first `ends` of those.
std::uint64_t draw_number(const char* which, const char* back, std::uint64_t back_max, Stream& choices,
                          std::size_t ends = 4) {
  constexpr std::array<std::uint64_t, 4> kEnds{std::uint64_t{1} << 31U, std::uint64_t{1} << 32U,
                                               std::uint64_t{1} << 53U, kNumberMax};
  const std::uint64_t end = choices.choose(which, ends + 1, 0);
  const std::uint64_t before = choices.choose(back, back_max, 0);
  return end == 0 ? 0 : kEnds[end - 1] - before;
}

/// Terms and indices end far behind where these begin: at their end no cluster serves.
std::uint64_t draw_distant(const char* which, const char* back, std::uint64_t back_max, Stream& choices) {
  return std::min(draw_number(which, back, back_max, choices), kRequestIndexMax - (1U << 20U));
}

Beginning draw_beginning(const Plan& plan, Stream& choices) {
  Beginning beginning;
  beginning.term = Term{draw_distant("begin.term", "begin.term_back", 32, choices)};
  beginning.index = LogIndex{draw_distant("begin.index", "begin.index_back", 1024, choices)};
  // A restore skips to numbers that it takes from the clock, and refuses counters that are beyond those.
  const std::size_t ends = OldCluster::is_needed_by(plan) ? 2 : 4;
  beginning.floor = draw_number("begin.floor", "begin.floor_back", 256, choices, ends);
  beginning.next_order =
      std::max<std::uint64_t>(1, draw_number("begin.order", "begin.order_back", 256, choices, ends));
  beginning.revision = draw_number("begin.revision", "begin.revision_back", 256, choices, ends);
  // A log has entries of terms.
  if (beginning.term == Term{}) beginning.index = LogIndex{};
  // A recovery takes a group without entries for empty.
  if (beginning.index == LogIndex{} && OldCluster::is_needed_by(plan)) return {};
  std::uint64_t incarnation = 0;
  for (std::uint32_t group = 0; group < plan.clients.size() && beginning.revision != 0; ++group) {
    const ClientPlan& clients = plan.clients[group];
    if (clients.script != Script::Next && clients.script != Script::Raw) continue;
    for (std::uint64_t i = 0; i < clients.sequences; ++i) {
      const machine::SequenceParameters parameters = parameters_of(clients.script, i);
      beginning.sequences.push_back({.name = sequence_name(group, i),
                                     .parameters = parameters,
                                     .current = parameters.initial,
                                     .revision = beginning.revision,
                                     .incarnation = ++incarnation});
    }
  }
  // Who asks after the faults must not depend on what can still be made.
  for (const std::string& name : probe_names(plan.options.groups))
    beginning.sequences.push_back({.name = name, .incarnation = ++incarnation});
  beginning.next_incarnation = incarnation + 1;
  return beginning;
}

/// In the order of their names, which unlike that of their definitions is the same in every build.
std::vector<std::uint64_t> draw_constant_limits(const proto::Cluster& cluster, Stream& choices) {
  const std::uint32_t percent = one_of("shrunk_limits", cluster.shrunk_limits_percent(), 0U, choices);
  if (percent == 0) return {};
  std::vector<tunable::Definition> limits = tunable::definitions();
  std::ranges::sort(limits, {}, [](const tunable::Definition& it) { return std::string_view(it.name); });
  std::vector<std::uint64_t> values(limits.size());
  for (const tunable::Definition& it : limits) {
    const Range shrunk{static_cast<std::int64_t>(it.shrunk_min), static_cast<std::int64_t>(it.shrunk_max)};
    values[tunable::index_of(it.name)] =
        has(it.name, percent, choices)
            ? static_cast<std::uint64_t>(choices.extreme(it.name, shrunk, Quiet::Most))
            : it.usual;
  }
  return values;
}

}  // namespace

Plan Scenario::draw(Stream& choices) const {
  const proto::Scenario& scenario = *message_;
  const proto::Cluster& cluster = scenario.cluster();
  Plan plan;
  plan.scenario = file_;
  plan.hosts = one_of("nodes", cluster.nodes(), plan.hosts, choices);
  for (std::uint64_t node = 1; node <= plan.hosts; ++node)
    plan.options.raft.members.voters.push_back(NodeId{node});
  draw_node(cluster, choices, plan.options);
  draw_groups(cluster, choices, plan.options);
  draw_request_limits(cluster, choices, plan.options.request_limits);
  plan.goes_through_bytes = choices.chance("bytes", std::uint64_t{cluster.bytes_percent()} * 10'000);
  // Asked in either form, so that a run is the same in both.
  const std::uint64_t idle_groups = choices.choose("idle_groups", 3, 0);
  if (plan.goes_through_bytes && plan.options.groups == 1) plan.idle_groups = idle_groups;
  plan.shares_journal = cluster.shared_journal();
  plan.has_ordered_links = cluster.ordered_links();
  plan.ill_timed_orders_ppm = ppm_one_of("ill_timed_orders", cluster.ill_timed_orders_permille(), choices, 0);
  Knobs(cluster, choices)
      .draw_limit("cached_bytes", cluster.has_cached_bytes_max(), cluster.cached_bytes_max(),
                  plan.cached_bytes_max);
  Knobs(cluster, choices)
      .draw_limit("steps_per_change", cluster.has_steps_per_change(), cluster.steps_per_change(),
                  plan.steps_per_change);
  draw_outer_limits(cluster, choices, plan);
  plan.slow_step_ppm = ppm_one_of("slow_step", cluster.slow_step_permille(), choices, 0);
  Knobs(cluster, choices)
      .draw_time("slow_step_ms", cluster.has_slow_step_ms(), cluster.slow_step_ms(), plan.slow_step_max);
  Knobs(cluster, choices)
      .draw_time("slow_time_ms", cluster.has_slow_time_ms(), cluster.slow_time_ms(), plan.slow_time_max);
  plan.lies_ppm = std::uint64_t{cluster.lies_permille()} * 1'000;
  plan.lost_view_ppm = std::uint64_t{cluster.lost_view_permille()} * 1'000;
  plan.turn_us = one_of("turn", cluster.turn_us(), plan.turn_us, choices);
  plan.timer_late_us = one_of("timer_late", cluster.timer_late_us(), plan.timer_late_us, choices);
  plan.network = draw_network(scenario.network(), choices);
  plan.disk = draw_disk(scenario.disk(), choices);
  plan.clock = draw_clock(scenario.clocks(), choices);
  for (const proto::Clients& clients : scenario.clients())
    plan.clients.push_back(draw_clients(clients, choices));
  plan.faults = draw_faults(scenario.fault(), scenario.span(), aim_names<Pawl>(), choices);
  if (has("begins_late", cluster.begins_late_percent(), choices))
    plan.beginning = draw_beginning(plan, choices);
  plan.span = draw_span(scenario.span(), plan.options.raft.election_timeout, choices);
  plan.places_groups = cluster.has_replicas() && plan.options.groups > 1;
  // A minority of the nodes may be most of a group's.
  if (plan.places_groups || cluster.keeps_three_voters()) plan.span.away_max = 1;
  if (cluster.keeps_three_voters()) plan.voters_min = 3;
  plan.sets_priorities =
      cluster.has_priorities_percent() && has("priorities", cluster.priorities_percent(), choices);
  if (plan.sets_priorities) plan.span.minority_away_ppm = 0;
  const auto loses_folders = [](const FaultPlan& it) {
    return it.kind == FaultKind::LostFolder || it.kind == FaultKind::OldFolder;
  };
  // Of two nodes none can.
  if (plan.hosts < 3) std::erase_if(plan.faults, loses_folders);
  plan.disk.heals_damage &= plan.hosts >= 3 && plan.has_logs_of_bytes();
  if (plan.disk.heals_damage || std::ranges::any_of(plan.faults, loses_folders)) {
    // Who comes back without its folder needs most of the others to be taken in, and with an old one all of
    // them.
    plan.demotes = false;
    plan.span.minority_away_ppm = 0;
    // An empty folder begins at nothing: what an old cluster has besides must lie before its log.
    if (plan.beginning.index == LogIndex{}) plan.beginning = {};
  }
  plan.expect = expect_of(scenario.expect());
  plan.service = service_of(scenario.expect());
  plan.upgrades = cluster.has_upgrade_percent() && has("upgrade", cluster.upgrade_percent(), choices);
  plan.options.raft.members.level = plan.upgrades ? kOldestLevel : kSupportedLevel;
  plan.forks = cluster.has_forks_percent() && has("forks", cluster.forks_percent(), choices);
  if (plan.forks) plan.options.digest_every = std::min<std::uint64_t>(plan.options.digest_every, 4);
  draw_store(scenario, choices, plan);
  if (cluster.has_zones_percent() && has("zones", cluster.zones_percent(), choices))
    draw_zones(choices, plan);
  if (extra_client_ != nullptr && plan.uses_store()) {
    ClientPlan& extra = plan.clients.emplace_back();
    extra.script = Script::KeyWriter;
    extra.body = extra_client_;
  }
  plan.limits = draw_constant_limits(cluster, choices);
  const auto keep_usual = [&](std::string_view limit) {
    const std::size_t at = tunable::index_of(limit);
    if (!plan.limits.empty()) plan.limits[at] = tunable::definitions()[at].usual;
  };
  // A range moves in responses, which must have room for any key and value.
  if (plan.uses_ranges) keep_usual("limit.response-bytes");
  // The model of ephemeral keys expires all that are due at once.
  if (plan.has_clients(Script::Ephemeral)) keep_usual("limit.key-expiries-per-entry");
  // An operator may leave a group with a single voter, so it must know beforehand that a node will stay away.
  if (plan.steps_per_change != 0 && !cluster.keeps_three_voters() && plan.span.minority_away_ppm != 0) {
    const bool stays_away = choices.chance("stays_away", plan.span.minority_away_ppm);
    plan.span.minority_away_ppm = stays_away ? 1'000'000 : 0;
    if (stays_away) {
      plan.span.away_max = 1;
      plan.voters_min = 3;
    }
  }
  return plan;
}

}  // namespace pawl::sim
