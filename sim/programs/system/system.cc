#include "sim/programs/system/system.h"

#include <fmt/format.h>

#include <algorithm>
#include <array>
#include <map>
#include <memory>
#include <optional>

#include "sim/base/exit_code.h"
#include "sim/base/strings.h"
#include "sim/evidence/stacks.h"
#include "sim/isolation/second_attempt.h"
#include "sim/programs/host/cpu_pin.h"
#include "sim/programs/roles/role.h"
#include "sim/programs/roles/workload_run.h"
#include "sim/programs/run/server_guide.h"
#include "sim/programs/system/own_limits.h"
#include "sim/programs/system/run_results.h"
#include "sim/run/coverage_report.h"
#include "sim/run/plain_system.h"
#include "sim/run/system_calls.h"
#include "sim/run/world.h"
#include "sim/scenario/aims.h"

namespace pawl::sim::external {
namespace {

/// The world's own deadlines must not pass before those of the run, which can say more.
constexpr Duration kNoLimit = seconds(1'000'000);
constexpr std::array kExternalRules{kAssertionRule,      kExitStatusRule,    kAvailabilityRule,
                                    kElectionSafetyRule, kWritesVisibleRule, kPropertyRule};

struct ProgramPlan : PlainPlan {
  ClusterRun* run = nullptr;
  /// Null if the drivers have none.
  WorkloadRun* workload = nullptr;
};

/// The simulator would report the exception as a crash of the system, so the runner must know better.
template <class Action>
auto guarded(ClusterRun& run, const Action& action) {
  try {
    return action();
  } catch (const CannotSimulate& error) {
    run.unsupported = error.what();
    throw;
  } catch (const std::bad_alloc&) {
    run.unsupported = kOutOfMemory;
    throw;
  }
}

/// Turns the simulator's inputs and effects into a ClusterHost's. A template, because the system is
/// incomplete.
template <class S>
class HostAdapter {
 public:
  HostAdapter(const Boot<S>& boot, Stream& choices)
      : run_(boot.plan.run), host_(guarded(*run_, [&] {
          return std::make_unique<ClusterHost>(*run_, static_cast<std::uint32_t>(boot.host.value - 1),
                                               boot.life, boot.image, choices);
        })) {}

  Effects<S> step(Now now, std::vector<Input<S>> inputs, Choices&) {
    Effects<S> effects;
    // The first step only asks for another, which is an event of its own and has its own time limit.
    if (std::exchange(is_new_, false) && inputs.size() == 1) {
      if (host().setup().role != HostSetup::Role::Services) effects.wake_at = now.monotonic;
      return effects;
    }
    last_step_ = guarded(*run_, [&] {
      for (Input<S>& input : inputs) take(input, now);
      return host_->step(now);
    });
    run_->advance();
    for (auto& [to, traffic] : std::exchange(last_step_.sent, {}))
      effects.send.push_back({to, std::move(traffic)});
    for (auto& [request, traffic] : std::exchange(last_step_.answers, {}))
      effects.answer.push_back({request, std::move(traffic)});
    if (auto write = std::exchange(last_step_.write, std::nullopt))
      effects.write = {.number = write->number, .is_urgent = true, .content = std::move(write->content)};
    effects.wake_at = last_step_.host.wake_at;
    return effects;
  }

  void kill_process(Instant restart_at) { host_->kill_process(restart_at); }
  UnsyncedChanges unsynced() const {
    return guarded(*run_, [&] { return host_->unsynced(); });
  }
  const Host& host() const { return host_->host(); }
  bool leads() const { return host_->leads(); }
  const Cluster& cluster() const { return run_->cluster; }
  /// Without its traffic and its write.
  const ClusterStep& last_step() const { return last_step_; }

 private:
  void take(Input<S>& input, Now now) {
    if (auto* received = std::get_if<Received<S>>(&input))
      host_->receive(received->from, std::move(received->message), now.monotonic);
    else if (auto* requested = std::get_if<Requested<S>>(&input))
      host_->request(requested->request, std::move(requested->content));
    else if (const auto* given_up = std::get_if<GaveUp>(&input))
      host_->give_up(given_up->request);
    else if (const auto* written = std::get_if<Written>(&input))
      host_->host().machine().written(written->number);
    else if (const auto* hung_up = std::get_if<HungUp>(&input))
      host_->reset_connections_with(hung_up->peer);
    else if (const auto* room = std::get_if<Room>(&input))
      host_->set_disk_full(room->bytes == 0);
    else if (const auto* leave = std::get_if<Leave>(&input))
      leave->has_disk_failed ? fail_disk(*leave) : host_->host().retire();
  }
  void fail_disk(const Leave& leave) {
    leave.has_disk_recovered ? host_->fail_syncs() : host_->host().machine().fail_disk();
  }

  ClusterRun* run_;
  std::unique_ptr<ClusterHost> host_;
  bool is_new_ = true;
  ClusterStep last_step_;
};

struct ProgramHistory {
  ProgramHistory(const ProgramPlan& plan, Findings& findings) : run(*plan.run), workload(plan.workload) {
    plan.run->report_to(findings);
  }
  std::string checker_model() const { return run.was_setup_interrupted() ? "" : run.cluster.model; }
  std::string to_edn() const { return workload != nullptr ? workload->history.to_edn() : run.history.text(); }
  std::vector<Story::Call> calls() const {
    return workload != nullptr ? workload->history.told() : run.history.calls();
  }
  const ClusterRun& run;
  const WorkloadRun* workload;
};

class ProgramSession;

struct ProgramSystem : PlainSystem<ProgramSystem> {
  using Node = HostAdapter<ProgramSystem>;
  using Message = Traffic;
  using Request = Traffic;
  using Reply = Traffic;
  using Write = DiskWrite;
  using Image = DiskImage;
  using Session = ProgramSession;
  using Plan = ProgramPlan;
  using History = ProgramHistory;
  static constexpr bool kAcceptsAnyFolder = true;
  static constexpr bool kAnyHostAnswers = true;
  static constexpr bool kComparesNoStates = true;
  static constexpr bool kSurvivesFailedWrites = true;
  static constexpr bool kWakesAtClockJumps = true;
  static constexpr Duration kDoomedStepWithin = milliseconds(100);

  // Hosts

  static Node boot(const Boot<ProgramSystem>& boot, Choices& choices);
  static Image first_folder(const Plan& plan) { return plan.run->next_first_disk(); }
  static Standing standing(const Node& node);
  static Digest fingerprint(const Node& node);
  /// The final reads check what the programs hold.
  static std::optional<Digest> settled(const Node&) { return Digest{}; }
  static UnsyncedChanges unsynced(const Node& node);
  static std::optional<Exit> exit_of(const Node& node);

  // Faults

  static std::span<const AimRule<ProgramSystem>> aims();
  /// Servers have connections of their own, through which their peers find out.
  static bool dies_silently(const Plan& plan) { return !plan.run->cluster.nodes; }
  static bool is_reliable(const Traffic& traffic) {
    const auto* const message = std::get_if<external::Message>(&traffic);
    return message != nullptr && (is_service(message->source) || is_service(message->destination));
  }
  static std::string_view type_of(const Traffic& traffic) {
    const auto* const message = std::get_if<external::Message>(&traffic);
    return message != nullptr ? message->type : std::string_view();
  }
  static bool may_come_twice(const Traffic& request) { return type_of(request) == "read"; }
  static Image empty_folder(const Plan&, HostId, std::uint64_t) { return {.was_replaced = true}; }
  /// Nothing tells when a node has caught up, so only a minority ever loses its data.
  static bool bears_a_loss(const std::vector<const Image*>& images) {
    const auto replaced = std::ranges::count_if(images, &Image::was_replaced);
    return (replaced + 1) * 2 < std::ssize(images) - 1;
  }

  // Phases and verdicts

  static bool is_ready_for_faults(const Plan& plan) { return plan.run->now() >= plan.run->faults_begin(); }
  static bool takes_news_for_hosts(const Plan& plan) {
    return plan.run->take_news() && !plan.run->cluster.nodes;
  }
  static bool have_clients_ended(const Plan& plan) { return plan.run->has_nothing_to_drive(); }
  static void on_end_of_faults(const Plan& plan, const std::vector<Occurrence>& faults) {
    if (!faults.empty()) plan.run->first_fault = faults.front().began;
  }
  static std::function<void(Session&)> script(const ClientPlan&);
  static void probe(Session& session);
  static void read_all(Session& session);
  static std::span<const OracleRule> rules() { return kExternalRules; }
  static std::string judge(const History& history, const Oracles&, const Plan&, Findings&,
                           std::vector<Figure>& figures);
  static void judge_after_checker(const Plan& plan, Findings&) {
    if (plan.workload != nullptr) plan.workload->judge_lost_data();
  }

  // The trace and the timeline

  enum HostState : std::uint8_t { kRunning, kLeader, kNotRunning };
  static Vocabulary vocabulary(const Plan& plan) {
    const bool has_nodes = plan.run->cluster.nodes.has_value();
    return {.roles = {{"running", Tint::Sky}, {"leader", Tint::Orange}, {"not running", Tint::Grey}},
            .kinds = has_nodes ? std::vector<Vocabulary::Word>() : segment_kinds(),
            .values = {{"state"}, {"latest"}},
            .epoch = "",
            .client_prefix = has_nodes ? "c" : ""};
  }
  static std::vector<std::string_view> host_names(const Plan& plan) {
    std::vector<std::string_view> names;
    for (const HostSetup& host : plan.run->cluster.hosts) names.push_back(intern(host.name));
    return names;
  }
  static std::string words_of(const Traffic& traffic) { return text_of_traffic(traffic); }
  static std::uint64_t tell_sent(Trace& trace, SimTime at, HostId from, HostId to, const Traffic& traffic) {
    if (!trace.is_told()) return 0;
    if (is_bare_acknowledgement(traffic)) return Trace::kUntold;
    if (trace.has_lines())
      trace.line(at, from, fmt::format("-> {}: {}", host_name(trace.host_names(), to), words_of(traffic)));
    Story* const story = trace.story();
    if (story == nullptr) return 0;
    const std::uint8_t kind = kind_in(*story, traffic);
    return story->sent(at, number_of(from), number_of(to), {.kind = kind, .text = words_of(traffic)});
  }
  static void tell_step(Trace& trace, SimTime at, HostId id, const Node& node,
                        const Effects<ProgramSystem>& effects);
  static std::vector<Story::Call> calls_of(const History& history) { return history.calls(); }
};

ProgramSystem::Node ProgramSystem::boot(const Boot<ProgramSystem>& boot, Choices& choices) {
  // Hosts hands every node a Stream.
  return {boot, dynamic_cast<Stream&>(choices)};
}

Standing ProgramSystem::standing(const Node& node) { return node.host().standing(); }

Digest ProgramSystem::fingerprint(const Node& node) { return node.host().fingerprint(); }

UnsyncedChanges ProgramSystem::unsynced(const Node& node) { return node.unsynced(); }

std::optional<Exit> ProgramSystem::exit_of(const Node& node) {
  if (const auto down = node.last_step().power_cut) return Exit{.down = *down, .is_forced = true};
  // A program that has ended, as it may after SIGTERM or a disk error, soon starts again.
  return node.last_step().host.has_left ? std::optional(Exit{milliseconds(200)}) : std::nullopt;
}

bool answers_a_client(const ProgramSystem::Node& node, const Effects<ProgramSystem>& effects) {
  if (node.host().setup().node) return !effects.answer.empty();
  return std::ranges::any_of(effects.send, [&](const Send<ProgramSystem>& sent) {
    const auto* const segment = std::get_if<Segment>(&sent.message);
    return sent.to.value > node.cluster().server_count && segment != nullptr && !segment->bytes.empty();
  });
}

std::span<const AimRule<ProgramSystem>> ProgramSystem::aims() {
  static constexpr std::array<AimRule<ProgramSystem>, 2> kAims{{
      {"reply", answers_a_client},
      {"sync", [](const Node&, const Effects<ProgramSystem>& effects) { return effects.write.has_value(); }},
  }};
  return kAims;
}

class ProgramSession final : public PlainSession<ProgramSystem>, public WorkloadDriver {
 public:
  using PlainSession::PlainSession;

  Stream& client_choices() override { return choices(); }
  void pause(Duration duration) override { sleep(duration); }

  /// Only a host's step or a client lets the run advance, and nodes may take no more steps.
  void await(ClusterRun::Phase phase) {
    ClusterRun& cluster_run = *run().run;
    if (cluster_run.cluster.nodes) cluster_run.advance();
    while (cluster_run.phase() < phase) {
      sleep(cluster_run.time_to_next_look());
      if (cluster_run.phase() == ClusterRun::Phase::Finishing) cluster_run.advance();
    }
  }

 protected:
  std::expected<Traffic, NoAnswer> ask(std::uint32_t host, Traffic request, Duration timeout) override {
    auto answer = call(HostId{host + 1U}, std::move(request), timeout);
    if (!answer) return std::unexpected(NoAnswer{answer.error() != NoReply::Unreached});
    return std::move(*answer);
  }
  void on_operation(std::size_t call) override { begins_call(call); }
};

std::function<void(ProgramSession&)> ProgramSystem::script(const ClientPlan&) {
  return [](Session& session) {
    const ClusterRun& run = *session.run().run;
    WorkloadRun& workload = *session.run().workload;
    session.join(workload, session.number());
    if (run.cluster.nodes) {
      // As in Maelstrom, each client stays with one node.
      for (session.think(); session.goes_on(); session.think())
        session.perform_if_needed(session.number() % run.cluster.server_count);
      return;
    }
    session.await(ClusterRun::Phase::Driving);
    while (session.goes_on() && !run.was_setup_interrupted()) session.take_turn();
  };
}

void ProgramSystem::probe(Session& session) {
  ClusterRun& run = *session.run().run;
  run.begin_recovery();
  if (!run.cluster.nodes) return session.await(ClusterRun::Phase::Recovered);
  session.join(*session.run().workload, session.number());
  session.probe_nodes();
}

void ProgramSystem::read_all(Session& session) {
  if (WorkloadRun* const workload = session.run().workload) {
    session.join(*workload, workload->protocol ? workload->setup.first_driver : session.number());
    session.make_final_reads();
  }
  session.run().run->end_drivers();
  session.await(ClusterRun::Phase::Done);
}

std::string ProgramSystem::judge(const History& history, const Oracles&, const Plan&, Findings&,
                                 std::vector<Figure>& figures) {
  const ClusterRun& run = history.run;
  add_figures(run, history.calls(), figures);
  if (run.was_setup_interrupted()) return {};
  if (history.workload != nullptr) {
    history.workload->judge(figures);
    if (std::string doubt = history.workload->doubt(); !doubt.empty()) return doubt;
  }
  if (run.cluster.driver_count == 0 || run.service.has_replied()) return {};
  return fmt::format("no server answered a driver, so the run proves nothing; {} is the first server{}{}",
                     run.cluster.hosts.front().name, run.hosts.front().last_words(),
                     run.hosts.front().gaps.text());
}

/// The nemesis counts its faults from 0, and the others are told whole.
constexpr std::uint64_t kFaultNumber = UINT64_MAX;

void tell_stop_by_action(Trace& trace, SimTime at, HostId host) {
  trace.line(at, host, "FAULT stop by an action");
  Story* const story = trace.story();
  if (story == nullptr) return;
  story->fault_began(at, kFaultNumber, number_of(host), "stop");
  story->fault_explained(kFaultNumber, fmt::format("{}, by an action", host_name(trace.host_names(), host)),
                         {});
  story->fault_ended(at, kFaultNumber);
}

void tell_site_fault(Trace& trace, SimTime at, HostId host, const SiteHit& hit) {
  trace.line(at, host, fmt::format("gets {} {}", hit.name, hit.place));
  Story* const story = trace.story();
  if (story == nullptr) return;
  story->fault_began(at, kFaultNumber, number_of(host), name_of(hit.kind));
  story->fault_explained(kFaultNumber, fmt::format("{}, {}", host_name(trace.host_names(), host), hit.place),
                         {});
  story->fault_ended(at + hit.lasts, kFaultNumber);
}

void ProgramSystem::tell_step(Trace& trace, SimTime at, HostId id, const Node& node,
                              const Effects<ProgramSystem>& effects) {
  const HostStep& step = node.last_step().host;
  const Host& host = node.host();
  StepTold told{
      .role = host.setup().role != HostSetup::Role::Services && !host.is_running() ? kNotRunning
              : node.leads()                                                       ? kLeader
                                                                                   : kRunning,
      .epoch = host.standing().epoch,
      .values = {host.state(), step.notes.empty() ? std::nullopt : std::optional(step.notes.back())}};
  if (effects.write) {
    told.write =
        WriteTold{.number = effects.write->number, .text = single_line(effects.write->content.description)};
    trace.line(at, id, fmt::format("write {}: {}", told.write->number, told.write->text));
  }
  if (trace.story() != nullptr && (!step.is_idle || effects.count() > 0 || !step.notes.empty() ||
                                   trace.story()->wants_log(number_of(id))))
    trace.story()->stepped(at, number_of(id), trace.events(), std::move(told));
  for (const Hold& hold : node.last_step().holds) tell_hold(trace, id, hold);
  for (const SiteHit& hit : node.last_step().site_faults) tell_site_fault(trace, at, id, hit);
  if (node.last_step().is_stopped_by_action) tell_stop_by_action(trace, at, id);
  for (const std::string& line : step.details) trace.line(at, id, single_line(line));
  for (const std::string& note : step.notes) trace.tell(at, id, [&] { return single_line(note); });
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

std::vector<std::string_view> program_aims() {
  std::vector<std::string_view> aims = aim_names<ProgramSystem>();
  aims.insert(aims.end(), {kSiteAim, kRequestAim});
  return aims;
}

std::vector<Aim> only_aim(std::string_view name) {
  const std::vector<std::string_view> names = program_aims();
  return {static_cast<Aim>(kAimFirst + (std::ranges::find(names, name) - names.begin()))};
}

/// The restarts of a database take most of a storm's time, and hide what a fault at one request would show.
void leave_some_storms_to_requests(ProgramPlan& plan, Stream& choices) {
  constexpr std::uint64_t kSharePpm = 400'000;
  const auto is_other = [](const FaultPlan& fault) { return fault.aims != only_aim(kRequestAim); };
  if (plan.run->style.is_paced && plan.run->cluster.has_several_blocks() &&
      !std::ranges::all_of(plan.faults, is_other) && choices.chance("run.only_requests", kSharePpm))
    std::erase_if(plan.faults, is_other);
}

/// The world's nemesis strikes between steps, so the faults that aim at sites go to the run's own.
void hand_over_site_faults(ProgramPlan& plan, const ChoiceList* list, Stream& choices) {
  SiteNemesis& sites = plan.run->sites;
  leave_some_storms_to_requests(plan, choices);
  if (list != nullptr && list->streams.contains(kSiteFaultStream) &&
      list->streams.at(kSiteFaultStream).contains({kOnlyNamedFaults, 0}) &&
      choices.choose_at(kOnlyNamedFaults, 0, 2, 0) == 1)
    plan.faults.clear();
  for (FaultPlan& fault : plan.faults) {
    for (const std::string_view aim : {kSiteAim, kRequestAim})
      if (fault.aims == only_aim(aim)) sites.add_aimed(fault, aim, plan.run->cluster.mix.spared);
    for (const std::string_view aim : {kSiteAim, kRequestAim}) std::erase(fault.aims, only_aim(aim).front());
  }
  std::erase_if(plan.faults, [](const FaultPlan& fault) { return fault.aims.empty(); });
  sites.draw_from(choices, list);
  if (!sites.has_given_faults()) return;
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

/// What one run leaves to the next on the same thread. It only saves time.
struct RunnerState {
  StackPool stacks;
  std::map<std::string, SpareDirectory> directories;
};

/// One run, from its plan to its result.
class ProgramRun {
 public:
  /// The last two are as in RunHolds::Source.
  ProgramRun(const PlainScenario& scenario, const Cluster& cluster, const RunSettings& settings,
             RunnerState& state, Coverage* coverage, const RunHolds::Script* script)
      : scenario_(scenario),
        cluster_(&cluster),
        settings_(settings),
        state_(state),
        coverage_(coverage),
        script_(script) {}

  /// After perform().
  const RunHolds& holds() const { return run_->holds; }

  RunResult perform() {
    const bool is_own_run = settings_.choices == nullptr && !settings_.stop_before_event && !settings_.branch;
    if (settings_.choices == nullptr) settings_.choices = scenario_.choices();
    const CpuPin pin;
    World<ProgramSystem> world([&](Stream& choices) { return draw_plan(choices); }, settings_, state_.stacks);
    RunResult result = world.run();
    if (workload_) workload_->complete(result);
    complete_result(*run_, result);
    if (result.violation)
      run_->holds.explain(*cluster_, workload_ ? workload_->history.told() : run_->history.calls(),
                          *result.violation);
    if (settings_.lists_sites) {
      for (const SiteTable::Entry& entry : run_->sites.table().entries()) result.sites.push_back(entry.site);
      result.kills_by_site = run_->sites.kills_by_site();
    }
    try {
      write_core_files(*run_, settings_.core_host);
      if (is_own_run && !cluster_->keep.empty()) keep_files(*run_, settings_);
    } catch (const CannotSimulate& error) {
      run_->unsupported = error.what();
    } catch (const std::filesystem::filesystem_error& error) {
      run_->unsupported = fmt::format("--keep: {}: {}", error.path1().string(), error.code().message());
    }
    if (result.violation) run_->give_up(own_limit_behind(*run_, *result.violation));
    if (run_->unsupported.empty()) return result;
    // The run has no verdict, whatever it has found.
    result.violation.reset();
    result.unknown = single_line(run_->unsupported);
    result.is_unsupported = true;
    return result;
  }

 private:
  ProgramPlan draw_plan(Stream& choices) {
    ProgramPlan plan{scenario_.draw(choices)};
    // The runs of a seed with faults at given sites must all pass the same sites.
    const bool has_given_sites = cluster_->site_faults || !settings_.at_site.empty();
    const RunStyle style = has_given_sites ? RunStyle{} : draw_style(*cluster_, plan, choices);
    const Needs needs(choices);
    let_minimiser_shorten(plan, needs, choices);
    if (cluster_->nodes || (style.kind == RunStyle::Kind::Calm && cluster_->workload)) {
      own_cluster_ = cluster_->nodes ? with_nodes(*cluster_, plan.hosts) : with_more_clients(*cluster_);
      cluster_ = &own_cluster_;
    }
    const Cluster& cluster = *cluster_;
    plan.run = &begin_run(plan, style, choices);
    run_->holds.draw({cluster, settings_.seed, settings_.choices, coverage_, script_, has_given_sites},
                     choices);
    run_->host_options.busy_loops = run_->holds.busy_loops();
    run_->needs = needs;
    run_->composer.draw(cluster.test_templates, choices);
    if (style.is_paced) plan.span.faults = run_->pace(plan.span.faults);
    plan.hosts = static_cast<std::uint32_t>(cluster.hosts.size());
    plan.spared_hosts = plan.hosts - cluster.server_count;
    plan.client_hosts = cluster.driver_count;
    // The warm-up of servers begins only once they are ready.
    if (!cluster.nodes) plan.span.warmup = kNoLimit;
    plan.span.converge = std::max(plan.span.converge, run_->times().recovery);
    plan.span.recover = plan.span.final_reads = kNoLimit;
    for (FaultPlan& fault : plan.faults)
      for (std::uint32_t index = 0; index < plan.hosts; ++index)
        if (std::ranges::count(fault.host_names, cluster.hosts[index].name) > 0)
          fault.hosts.push_back(index + 1);
    hand_over_site_faults(plan, settings_.choices, choices);
    if (!cluster.nodes) guide_ = std::make_unique<ServerGuide>(*run_);
    for (FaultPlan& fault : plan.faults) fault.guide = guide_.get();
    if (!cluster.workload) return plan;
    workload_ = std::make_unique<WorkloadRun>(*run_, plan, choices);
    plan.workload = workload_.get();
    if (!cluster.nodes) add_client_drivers(plan, *cluster.workload);
    // Each key and each silent node has a deadline of its own, and there may be many.
    if (cluster.nodes && !cluster.workload->kind->reads_every_key() &&
        plan.knob(kSilentNodesKnob.name) == 0 && cluster.passive_members.empty())
      plan.span.final_reads = run_->times().final_reads();
    return plan;
  }

  ClusterRun& begin_run(const PlainPlan& plan, const RunStyle& style, Stream& choices) {
    const WaitingTimes times{plan.span.recover,
                             cluster_->workload ? cluster_->workload->final_timeout : std::nullopt,
                             style.outage};
    run_ = std::make_unique<ClusterRun>(
        *cluster_, style,
        plan_actions(cluster_->actions, plan.span.faults, style.kind == RunStyle::Kind::Storm, choices),
        times, plan.span.warmup);
    run_->stalls =
        style.stalls.value_or(StallRate{static_cast<std::uint64_t>(plan.knob(kStallKnob.name)) * 1'000});
    run_->host_options = {
        .core_directory = settings_.core_directory,
        .segment_size = static_cast<std::uint64_t>(cluster_->nodes ? kSegmentSizeKnob.otherwise
                                                                   : plan.knob(kSegmentSizeKnob.name)),
        .keeps_log = !cluster_->keep.empty(),
        .lists_calls = asks_for_system_calls(settings_),
        .spare_directories = &state_.directories};
    if (cluster_->site_faults) run_->sites.set_given(*cluster_->site_faults);
    if (!settings_.at_site.empty()) run_->sites.set_given(parse_site_faults(settings_.at_site).value());
    if (settings_.lists_sites) run_->sites.name_functions();
    if (settings_.trace || settings_.story != nullptr) run_->conversations.label_segments();
    return *run_;
  }

  const PlainScenario& scenario_;
  const Cluster* cluster_;
  RunSettings settings_;
  RunnerState& state_;
  Coverage* coverage_;
  const RunHolds::Script* script_;
  /// If this run has hosts of its own.
  Cluster own_cluster_;
  std::unique_ptr<ClusterRun> run_;
  std::unique_ptr<ServerGuide> guide_;
  std::unique_ptr<WorkloadRun> workload_;
};

/// A program that reads its own code can see breakpoints. So a run that has set any is made again if it fails
/// or leaves core files, with the same holds but with debug registers instead. Only that attempt counts.
RunResult run_programs(const PlainScenario& scenario, const Cluster& cluster, const RunSettings& settings,
                       RunnerState& state, Coverage* coverage) {
  RunHolds::Script script;
  {
    ProgramRun first(scenario, cluster, settings, state, coverage, nullptr);
    RunResult result = first.perform();
    if (!first.holds().has_changed_code()) return result;
    script = first.holds().script();
    // A search begins with a failure that counts. It needs only the evidence of the small runs that it
    // records.
    const bool is_trial = settings.choices != nullptr && settings.story == nullptr && !settings.trace;
    const bool is_small = std::ranges::all_of(
        script, [](const std::vector<Hold>& holds) { return holds.size() <= kHoldsWithEvidenceMax; });
    if (settings.core_directory.empty() &&
        (!result.violation || (is_trial && (settings.record == nullptr || !is_small))))
      return result;
  }
  if (settings.trace) settings.trace("the run starts again, without breakpoints in the code");
  discard_reported_run();
  if (settings.record != nullptr) settings.record->clear();
  if (!settings.core_directory.empty() && settings.core_host.empty())
    remove_core_files(settings.core_directory);
  return ProgramRun(scenario, cluster, settings, state, nullptr, &script).perform();
}

}  // namespace

PlainWords node_words() {
  return {.scripts = {kScriptName}, .aims = program_aims(), .knobs = kNodeKnobs, .has_external_nodes = true};
}

PlainWords server_words() {
  return {.scripts = {},
          .aims = program_aims(),
          .knobs = kServerKnobs,
          .has_external_nodes = true,
          .has_servers = true};
}

std::span<const OracleRule> external_rules() { return kExternalRules; }

RunnerSource cluster_runs(const PlainScenario& scenario, std::shared_ptr<const Cluster> cluster) {
  return [scenario, cluster = std::move(cluster)]() -> Runner {
    const std::shared_ptr<Coverage> coverage = cluster->counts_functions ? make_coverage() : nullptr;
    return
        [scenario, cluster, coverage, state = std::make_shared<RunnerState>()](const RunSettings& settings) {
          RunResult result = run_programs(scenario, *cluster, settings, *state, coverage.get());
          if (coverage)
            for (const auto& [group, name, has_run] : coverage->functions())
              result.floors.push_back(function_count(group, name, has_run));
          return result;
        };
  };
}

}  // namespace pawl::sim::external
