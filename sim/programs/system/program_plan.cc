#include "sim/programs/system/program_plan.h"

#include <algorithm>

#include "core/base/check.h"
#include "sim/programs/plan/rules.h"
#include "sim/run/system_calls.h"

namespace pawl::sim::external {
namespace {

/// The world's own deadlines must not pass before those of the run, which can say more.
constexpr Duration kNoLimit = seconds(1'000'000);

/// Calm runs stop no member, so this leaves more than one seed in four.
constexpr std::uint64_t kSeedsPerMemberStops = 3;
constexpr const char* kMemberStopsChoice = "run.stops_members";

bool lists_choice(const ChoiceList* list, const char* label) {
  return list != nullptr && list->streams.contains(kSiteFaultStream) &&
         list->streams.at(kSiteFaultStream).contains({label, 0});
}

/// Makes the plan that of a run without faults. A trial of endings lasts longer than the runs that it
/// excuses.
RunStyle plan_trial(const RunSource& source, PlainPlan& plan) {
  plan.faults.clear();
  plan.network.loss_ppm = plan.network.straggle_ppm = 0;
  if (source.inputs_of_failover_trial != nullptr) {
    plan_failover_trial(plan);
    return {.load = RunStyle::Load::AroundFaults, .is_trial_of_failovers = true};
  }
  if (!source.is_trial_of_endings) {
    plan.span.faults = seconds(1);
    return {.member_stops = RunStyle::MemberStops::Trial};
  }
  std::int64_t outage_ms = 0;
  if (source.cluster.mix.outage_percent > 0)
    for (const Range& range : source.cluster.mix.outage_ms) outage_ms = std::max(outage_ms, range.max);
  plan.span.faults = plan.span.faults * 2 + plan.span.recover + milliseconds(outage_ms);
  return {.is_trial_of_endings = true};
}

/// Choices that a seed almost never leaves at 0, each of which halves some time. `full_length` halves only
/// that of the faults, for runs that cannot be cut because only their final reads show the violation.
void let_minimiser_shorten(RunPlan& plan, const Needs& needs, Stream& choices) {
  constexpr int kHalvingsMax = 6;
  const auto halve = [](Range& ms) { ms = {(ms.min + 1) / 2, (ms.max + 1) / 2}; };
  for (int i = 0; i < kHalvingsMax; ++i) {
    if (!needs.has(choices, kNeedsWarmup)) plan.span.warmup.ns /= 2;
    if (needs.has(choices, kNeedsTime)) continue;
    plan.span.faults.ns /= 2;
    for (FaultPlan& fault : plan.faults) {
      halve(fault.every_ms);
      halve(fault.lasts_ms);
    }
  }
  if (needs.are_listed()) {
    plan.expect.faults_min = 0;
    plan.expect.floors.clear();
  }
  for (int i = 0; i < 3; ++i) {
    if (choices.chance("full_length", 999'999)) continue;
    plan.span.faults.ns /= 2;
    plan.expect.faults_min = 0;
    plan.expect.floors.clear();
  }
}

Aim aim_named(std::string_view name) {
  return static_cast<Aim>(kAimFirst + (std::ranges::find(kProgramAims, name) - kProgramAims.begin()));
}

bool aims_at(const FaultPlan& fault, std::string_view name) {
  return fault.aims == std::vector{aim_named(name)};
}

/// The restarts of a database take most of a storm's time, and hide what a fault at one request would show.
void leave_some_storms_to_requests(ProgramPlan& plan, Stream& choices) {
  constexpr std::uint64_t kSharePpm = 400'000;
  const auto is_other = [](const FaultPlan& fault) { return !aims_at(fault, kRequestAim); };
  if (plan.run->style.is_paced && plan.run->cluster.has_several_blocks() &&
      !std::ranges::all_of(plan.faults, is_other) && choices.chance("run.only_requests", kSharePpm))
    std::erase_if(plan.faults, is_other);
}

Fault fault_of(FaultPlan plan, const Cluster& cluster) {
  FaultTarget target;
  for (std::uint32_t index = 0; index < cluster.hosts.size(); ++index)
    if (std::ranges::count(plan.host_names, cluster.hosts[index].name) > 0) target.hosts.push_back(index);
  if (const bool is_at_requests = aims_at(plan, kRequestAim); is_at_requests || aims_at(plan, kSiteAim))
    return {site_fault_kind_of(plan.kind, is_at_requests).value(), target,
            DrawnSite{is_at_requests, plan.every_ms, plan.lasts_ms}};
  // A fault that names no aim has all of them, but the world can only aim at whole steps.
  for (const std::string_view name : {kSiteAim, kRequestAim}) std::erase(plan.aims, aim_named(name));
  PAWL_CHECK(!plan.aims.empty());
  // Servers have no types of message, so HoldMessages takes their connections.
  if (!cluster.nodes) plan.message_types.clear();
  return {plan.kind, target, TimerOrMessage{plan}};
}

/// Gives the scheduler the faults of the scenario, of the settings and of the list of choices.
void schedule_faults(ProgramPlan& plan, const RunSettings& settings, Stream& choices) {
  const Cluster& cluster = plan.run->cluster;
  FaultScheduler& faults = plan.run->faults;
  if (cluster.site_faults) faults.add_given(*cluster.site_faults);
  if (!settings.at_site.empty()) faults.add_given(parse_site_faults(settings.at_site).value());
  if (settings.lists_sites) faults.list_sites();
  leave_some_storms_to_requests(plan, choices);
  const ChoiceList* const list = settings.choices;
  if (lists_choice(list, kOnlyNamedFaults) && choices.choose_at(kOnlyNamedFaults, 0, 2, 0) == 1)
    plan.faults.clear();
  for (const FaultPlan& fault : plan.faults) faults.add(fault_of(fault, cluster));
  for (const SiteFault& fault : list != nullptr ? site_faults_in(*list) : std::vector<SiteFault>())
    faults.add({fault.kind, {}, GivenVisit{fault.site, fault.visit, true}});
  plan.faults = faults.timed_plans();
  if (!faults.has_given_faults()) return;
  // Such a run may end early.
  plan.expect.faults_min = 0;
  plan.expect.floors.clear();
}

/// Gives each client program a client of the simulator, which only uses a pipe.
void add_client_drivers(ProgramPlan& plan, const DriverWorkload& workload) {
  // The first group is empty, so that each client has the number of its host.
  plan.clients.resize(2);
  plan.clients[0].count = 0;
  plan.clients[0].places = workload.first_driver;
  plan.clients[1].count = workload.driver_count;
  plan.network.client_delay_us = Range{1, 1};
}

std::shared_ptr<RunParts> make_parts(const RunSource& source, const ProgramPlan& plan, const RunStyle& style,
                                     Stream& choices) {
  const Cluster& cluster = plan.own_cluster ? *plan.own_cluster : source.cluster;
  return std::shared_ptr<RunParts>(new RunParts{
      .cluster = cluster,
      .style = style,
      .times = {plan.span.recover, cluster.workload ? cluster.workload->final_timeout : std::nullopt,
                style.outage},
      .actions = source.is_trial() ? std::vector<PlannedAction>()
                                   : plan_actions(cluster.actions, plan.span.faults,
                                                  style.kind == RunStyle::Kind::Storm ||
                                                      style.kind == RunStyle::Kind::Rules,
                                                  choices),
      .host_options = {.core_directory = source.settings.core_directory,
                       .segment_size = static_cast<std::uint64_t>(
                           cluster.nodes ? kSegmentSizeKnob.otherwise : plan.knob(kSegmentSizeKnob.name)),
                       .keeps_log = !cluster.keep.empty(),
                       .lists_calls = asks_for_system_calls(source.settings),
                       .spare_directories = &source.directories,
                       .paths = source.inputs_of_failover_trial},
      .choices = choices,
      .endings = {source.ending_services}});
}

}  // namespace

bool wants_member_stops(const Cluster& cluster, const RunSettings& settings) {
  if (!can_stop_members(cluster) || !settings.at_site.empty()) return false;
  return settings.choices != nullptr ? lists_choice(settings.choices, kMemberStopsChoice)
                                     : settings.seed % kSeedsPerMemberStops == 0;
}

bool wants_failover_time(const Cluster& cluster, const RunSettings& settings) {
  const ChoiceList* const list = settings.choices;
  const bool is_listed =
      list != nullptr && (list->rule != ChoiceList::Rule::Partial || lists_choice(list, kFailoverChoice));
  return !is_listed && !cluster.site_faults && settings.at_site.empty() &&
         kind_of_seed(cluster, settings.seed, list) == RunStyle::Kind::Rules &&
         !replaceable_members(cluster).empty();
}

ProgramPlan draw_plan(const RunSource& source, Stream& choices) {
  const RunSettings& settings = source.settings;
  ProgramPlan plan{source.scenario.draw(choices)};
  // The runs of a seed with faults at given sites must all pass the same sites.
  const bool has_given_sites = source.cluster.site_faults || !settings.at_site.empty();
  const bool is_trial = source.is_trial();
  RunStyle style = is_trial ? plan_trial(source, plan)
                   : has_given_sites
                       ? RunStyle{}
                       : draw_style({source.cluster, settings.seed, source.failover}, plan, choices);
  if (style.stalls.ppm == 0 && !is_trial)
    style.stalls.ppm = static_cast<std::uint64_t>(plan.knob(kStallKnob.name)) * 1'000;
  style.has_background_faults = style.stalls.ppm + plan.network.loss_ppm + plan.network.straggle_ppm > 0;
  // The choice lets the minimiser drop the stops.
  if (source.member_stops == RunStyle::MemberStops::Judged &&
      (!source.cluster.nodes || plan.knob(kSilentNodesKnob.name) == 0) &&
      choices.choose_at(kMemberStopsChoice, 0, 2, 1) == 1)
    style.member_stops = source.member_stops;
  // No fault strikes a first start in such a run. The first seed shows whether a first start works at all.
  if (!source.cluster.started_disks.empty() && (style.is_synced || style.kind == RunStyle::Kind::Calm))
    plan.has_started_disks = choices.choose_at("run.has_new_volumes", 0, 2, settings.seed == 1 ? 1 : 0) == 0;
  style.needs = Needs(choices);
  let_minimiser_shorten(plan, style.needs, choices);
  if (source.cluster.nodes || (style.kind == RunStyle::Kind::Calm && source.cluster.workload))
    plan.own_cluster = std::make_shared<const Cluster>(
        source.cluster.nodes ? with_nodes(source.cluster, plan.hosts) : with_more_clients(source.cluster));
  plan.run = make_parts(source, plan, style, choices);
  RunParts& run = *plan.run;
  const Cluster& cluster = run.cluster;
  if (style.kind == RunStyle::Kind::Rules)
    run.description = "the plan of this run: " + rules_text(style, plan);
  if (settings.trace || settings.story != nullptr) run.traffic.conversations.label_segments();
  if (!is_trial)
    run.holds.draw(
        {cluster, settings.seed, settings.choices, source.coverage, source.script, has_given_sites}, choices);
  run.composer.draw(cluster.test_templates, choices);
  plan.span.faults = run.phases.plan(plan.span.warmup, plan.span.faults);
  plan.hosts = static_cast<std::uint32_t>(cluster.hosts.size());
  plan.spared_hosts = plan.hosts - cluster.server_count;
  plan.client_hosts = cluster.driver_count;
  // The warm-up of servers begins only once they are ready.
  if (!cluster.nodes) plan.span.warmup = kNoLimit;
  plan.span.converge = std::max(plan.span.converge, run.times.recovery);
  plan.span.recover = plan.span.final_reads = kNoLimit;
  schedule_faults(plan, settings, choices);
  if (!cluster.workload) return plan;
  plan.workload = std::make_shared<WorkloadRun>(run, plan, choices);
  if (!cluster.nodes) add_client_drivers(plan, *cluster.workload);
  // Each key and each silent node has a deadline of its own, and there may be many.
  if (cluster.nodes && !cluster.workload->kind->reads_every_key() && plan.knob(kSilentNodesKnob.name) == 0 &&
      cluster.passive_members.empty())
    plan.span.final_reads = run.times.final_reads();
  return plan;
}

}  // namespace pawl::sim::external
