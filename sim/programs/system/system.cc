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
#include "sim/programs/host/disk_cache.h"
#include "sim/programs/inspection/inspector.h"
#include "sim/programs/maelstrom/services.h"
#include "sim/programs/roles/role.h"
#include "sim/programs/roles/workload_run.h"
#include "sim/programs/system/lessons.h"
#include "sim/programs/system/masking.h"
#include "sim/programs/system/program_plan.h"
#include "sim/programs/system/run_results.h"
#include "sim/run/plain_system.h"
#include "sim/run/world.h"

namespace pawl::sim::external {
namespace {

constexpr std::array kExternalRules{kAssertionRule,      kExitStatusRule,    kAvailabilityRule,
                                    kElectionSafetyRule, kWritesVisibleRule, kPropertyRule};

/// The simulator would report the exception as a crash of the system, so the runner must know better.
template <class Action>
auto guarded(RunParts& run, const Action& action) {
  try {
    return action();
  } catch (const CannotSimulate& error) {
    run.record.give_up(error.what());
    throw;
  } catch (const std::bad_alloc&) {
    run.record.give_up(std::string(kOutOfMemory));
    throw;
  }
}

/// Turns the simulator's inputs and effects into a Role's. A template, because the system is
/// incomplete.
template <class S>
class HostAdapter {
 public:
  HostAdapter(const Boot<S>& boot, Stream& choices)
      : run_(boot.plan.run.get()), host_(guarded(*run_, [&] {
          return make_role(
              {*run_, static_cast<std::uint32_t>(boot.host.value - 1), boot.life, boot.image, choices});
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
    run_->phases.advance();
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
  const RoleStep& last_step() const { return last_step_; }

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

  RunParts* run_;
  std::unique_ptr<Role> host_;
  bool is_new_ = true;
  RoleStep last_step_;
};

struct ProgramHistory {
  ProgramHistory(const ProgramPlan& plan, Findings& findings)
      : run(*plan.run), workload(plan.workload.get()) {
    plan.run->record.report_to(findings);
  }
  std::string checker_model() const { return run.faults.was_setup_interrupted() ? "" : run.cluster.model; }
  std::string to_edn() const {
    return workload != nullptr ? workload->history.to_edn() : run.traffic.history.text();
  }
  std::vector<Story::Call> calls() const {
    return workload != nullptr ? workload->history.told() : run.traffic.history.calls();
  }
  const RunParts& run;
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
  /// The world asks once for each host, in their order.
  static Image first_folder(const Plan& plan) {
    const Cluster& cluster = plan.run->cluster;
    const std::size_t host = plan.first_disk_count++;
    const auto started = cluster.started_disks.find(host);
    return plan.has_started_disks && started != cluster.started_disks.end() ? started->second
                                                                            : cluster.first_disks.at(host);
  }
  static Standing standing(const Node& node) { return node.host().standing(); }
  static Digest fingerprint(const Node& node) { return node.host().fingerprint(); }
  /// The final reads check what the programs hold.
  static std::optional<Digest> settled(const Node&) { return Digest{}; }
  static UnsyncedChanges unsynced(const Node& node) { return node.unsynced(); }
  static std::optional<Exit> exit_of(const Node& node);

  // Faults

  static std::span<const AimRule<ProgramSystem>> aims();
  /// Servers have connections of their own, through which their peers find out.
  static bool dies_silently(const Plan& plan) { return !plan.run->cluster.nodes; }
  static bool is_reliable(const Traffic& traffic) {
    const auto* const message = std::get_if<external::Message>(&traffic);
    return message != nullptr && (is_service(message->source) || is_service(message->destination));
  }
  /// A service is part of the simulator, so its messages cross no link.
  static std::uint64_t bytes_of(const Traffic& traffic) {
    return is_reliable(traffic) ? 0 : size_on_a_link(traffic);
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

  static bool is_ready_for_faults(const Plan& plan) { return plan.run->now() >= plan.run->faults.begin(); }
  static bool takes_news_for_hosts(const Plan& plan) {
    return plan.run->phases.take_news() &&
           (!plan.run->cluster.nodes || plan.run->style.member_stops != RunStyle::MemberStops::None);
  }
  static bool have_clients_ended(const Plan& plan) { return plan.run->phases.has_nothing_to_drive(); }
  static std::function<void(Session&)> script(const ClientPlan&);
  static void probe(Session& session);
  static void read_all(Session& session);
  static std::span<const OracleRule> rules() { return kExternalRules; }
  static std::string judge(const History& history, const Oracles&, const Plan&, Findings&,
                           std::vector<Figure>& figures);
  static void judge_after_checker(const Plan& plan, Findings& findings);
  static auto name_processes(const Plan& plan) { return plan.workload ? with_client_names : nullptr; }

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
      {kProgramAims[0], answers_a_client},
      {kProgramAims[1],
       [](const Node&, const Effects<ProgramSystem>& effects) { return effects.write.has_value(); }},
  }};
  return kAims;
}

class ProgramSession final : public PlainSession<ProgramSystem>, public WorkloadDriver {
 public:
  using PlainSession::PlainSession;

  Stream& client_choices() override { return choices(); }
  void pause(Duration duration) override { sleep(duration); }

  /// Only a host's step or a client lets the run advance, and nodes may take no more steps.
  void await(Phase phase) {
    RunParts& parts = *run().run;
    if (parts.cluster.nodes) parts.phases.advance();
    while (parts.phase() < phase) {
      sleep(parts.phases.time_to_next_look());
      if (parts.phase() == Phase::Finishing) parts.phases.advance();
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
    const RunParts& run = *session.run().run;
    WorkloadRun& workload = *session.run().workload;
    session.join(workload, session.number());
    if (run.cluster.nodes) {
      // As in Maelstrom, each client stays with one node.
      for (session.think(); session.goes_on(); session.think())
        session.perform_if_needed(session.number() % run.cluster.server_count);
      return;
    }
    session.await(Phase::Driving);
    while (session.goes_on() && !run.faults.was_setup_interrupted()) session.take_turn();
  };
}

void ProgramSystem::probe(Session& session) {
  RunParts& run = *session.run().run;
  run.phases.begin_recovery();
  if (!run.cluster.nodes) return session.await(Phase::Recovered);
  session.join(*session.run().workload, session.number());
  session.probe_nodes();
}

void ProgramSystem::read_all(Session& session) {
  if (WorkloadRun* const workload = session.run().workload.get()) {
    session.join(*workload, workload->protocol ? workload->setup.first_driver : session.number());
    session.make_final_reads();
  }
  session.run().run->phases.end_drivers();
  session.await(Phase::Done);
}

/// The run records what it cannot judge, so this returns no reason.
std::string ProgramSystem::judge(const History& history, const Oracles&, const Plan& plan, Findings&,
                                 std::vector<Figure>& figures) {
  add_figures(history.run, history.calls(), figures);
  if (plan.workload && !plan.run->faults.was_setup_interrupted()) plan.workload->judge(figures);
  return {};
}

void ProgramSystem::judge_after_checker(const Plan& plan, Findings& findings) {
  if (plan.workload) plan.workload->judge_lost_data();
  if (findings.is_clean() && is_history_checked(*plan.run))
    plan.run->record.add({Observation::Type::Met, {Obligation::Kind::History}});
}

/// Tells the faults that are not the world's, together with their ends.
void tell_faults(Trace& trace, SimTime at, HostId id, const RoleStep& step) {
  const std::string host = host_name(trace.host_names(), id);
  const auto tell = [&](const std::string& line, Story::Fault fault) {
    trace.line(fault.from, id, line);
    if (trace.story() != nullptr) trace.story()->add_fault(std::move(fault));
  };
  for (const Hold& hold : step.holds) {
    const std::string text = hold_text(hold);
    tell(fmt::format("HOLD {} at {}", text, code_place_text(hold.name.place)),
         {number_of(id), SimTime{hold.at}, SimTime{hold.at + hold.length}, kHoldFaultName, text});
  }
  for (const SiteHit& hit : step.site_faults)
    tell(fmt::format("gets {} {}", hit.name, hit.place),
         {number_of(id), at, at + hit.lasts, name_of(hit.kind), hit.place, {}, host});
  if (step.is_stopped_by_action)
    tell("FAULT stop by an action", {number_of(id), at, at, "stop", "by an action", {}, host});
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
  if (trace.is_told()) tell_faults(trace, at, id, node.last_step());
  for (const std::string& line : step.details) trace.line(at, id, single_line(line));
  for (const std::string& note : step.notes) trace.tell(at, id, [&] { return single_line(note); });
}

/// What one run leaves to the next on the same thread. It only saves time.
struct RunnerState {
  StackPool stacks;
  std::map<std::string, SpareDirectory> directories;
  /// The result of the trial, which is the same for all seeds.
  std::optional<bool> bears_member_stops;
  /// The same for the Compose services that end without faults.
  std::optional<std::set<std::uint32_t>> ending_services;
  /// The same for the time of a failover, which is 0 if none has shown.
  std::optional<Duration> failover;
};

/// Makes one run, and leaves its parts in `plan`.
RunResult perform(const RunSource& source, const StackPool& stacks, ProgramPlan& plan,
                  Inspector* inspector = nullptr) {
  const CpuPin pin;
  RunSettings settings = source.settings;
  if (settings.trace)
    settings.trace = [&](const std::string& line) {
      source.settings.trace(plan.run ? plan.run->traffic.secrets.mask(line) : line);
    };
  World<ProgramSystem> world(
      [&](Stream& choices) {
        plan = draw_plan(source, choices);
        add_known_secrets(plan.run->cluster, plan.run->traffic.secrets);
        pass_violations(*plan.run, settings.passed_violations_max);
        if (inspector != nullptr) inspector->begin_repeat(*plan.run);
        return plan;
      },
      settings, stacks);
  RunResult result = world.run();
  // A replay of a minimised failure has a list of choices too, and so has the run that makes its evidence.
  const bool is_asked_for =
      settings.choices == source.scenario.choices() || (!settings.is_trial && settings.story == nullptr);
  // The hosts must still have their power for this.
  complete_result(plan, source.settings, !source.is_trial() && is_asked_for, result);
  mask_secrets(plan.run->traffic.secrets, result, settings.story);
  if (inspector != nullptr)
    inspector->end_repeat(*plan.run, result,
                          [&](HostId first, const auto& goes_on) { world.linger(first, goes_on); });
  return result;
}

/// Whether a run without faults passes if each member is stopped in turn.
bool bears_member_stops(RunSource trial, RunnerState& state) {
  if (state.bears_member_stops) return *state.bears_member_stops;
  trial.member_stops = RunStyle::MemberStops::Trial;
  ProgramPlan plan;
  const RunResult result = perform(trial, state.stacks, plan);
  discard_reported_run();
  return state.bears_member_stops.emplace(!result.violation && result.unknown.empty() &&
                                          plan.run->stops.were_all_borne());
}

std::set<std::uint32_t> find_ending_services(RunSource trial, const StackPool& stacks) {
  trial.is_trial_of_endings = true;
  ProgramPlan plan;
  perform(trial, stacks, plan);
  std::set<std::uint32_t> servers;
  for (std::uint32_t i = 0; i < trial.cluster.server_count; ++i)
    if (plan.run->hosts[i].has_exited) servers.insert(i);
  return servers;
}

/// Returns 0 if no failover shows. The cache has the milliseconds as the text of a file.
Duration measure_failover(RunSource trial, const StackPool& stacks) {
  const Cluster& cluster = trial.cluster;
  const CachedDisk cached(cluster, 0,
                          "failover " + identity_of_hosts(cluster) + trial.scenario.text_with({}));
  if (const std::optional<DiskImage> image = cached.load())
    for (const auto& [id, file] : image->contents) return milliseconds(std::stoll(file.read(0, file.size())));
  InputRecorder recorder(std::filesystem::canonical(cluster.scratch));
  trial.inputs_of_failover_trial = &recorder;
  ProgramPlan plan;
  perform(trial, stacks, plan);
  discard_reported_run();
  const std::int64_t ms = in_ms(plan.run->failovers.result().value_or(Duration{}));
  DiskImage image;
  const std::string text = std::to_string(ms);
  image.contents[FileId{1}].resize(text.size());
  image.contents[FileId{1}].write(0, text);
  // A trial that the machine has cut short, as for lack of space, may end otherwise next time.
  const bool is_complete = plan.run->failovers.is_over() || plan.run->record.events().end.unsupported.empty();
  if (is_complete && !recorder.has_fresh_input()) cached.store(image, recorder.inputs());
  return milliseconds(ms);
}

/// Discards what the run has reported so far.
void start_again(const RunSettings& settings, const char* reason) {
  if (settings.trace) settings.trace(fmt::format("the run starts again, {}", reason));
  discard_reported_run();
  if (settings.record != nullptr) settings.record->clear();
  if (!settings.core_directory.empty() && settings.core_host.empty())
    remove_core_files(settings.core_directory);
}

/// A program that reads its own code can see breakpoints. So a run that has set any is made again if it fails
/// or leaves core files, with the same holds but with debug registers instead. A failure counts only if it
/// comes back. A caller that repeats the failure anyway gets the lessons, and its repeat is that second run.
RunResult run_programs(const PlainScenario& scenario, const Cluster& cluster, RunSettings settings,
                       RunnerState& state, Coverage* coverage) {
  const bool is_trial = settings.choices != nullptr && settings.story == nullptr && !settings.trace;
  if (settings.choices == nullptr) settings.choices = scenario.choices();
  Lessons lessons = lessons_in(settings.lessons);
  if (lessons.bears_member_stops) state.bears_member_stops = lessons.bears_member_stops;
  if (lessons.failover) state.failover = lessons.failover;
  if (lessons.ending_services) state.ending_services = lessons.ending_services;
  RunSettings of_trials;
  // The step timeout needs the progress of a trial, but nobody else may see it.
  if (can_discard_reported_run()) of_trials.progress = settings.progress;
  const RunSource trial{scenario, cluster, of_trials, state.directories};
  const auto stops = wants_member_stops(cluster, settings) && bears_member_stops(trial, state)
                         ? RunStyle::MemberStops::Judged
                         : RunStyle::MemberStops::None;
  if (!state.failover && wants_failover_time(cluster, settings))
    state.failover = measure_failover(trial, state.stacks);
  const auto source = [&](Coverage* counted, const RunHolds::Script* script) -> RunSource {
    return {.scenario = scenario,
            .cluster = cluster,
            .settings = settings,
            .directories = state.directories,
            .coverage = counted,
            .script = script,
            .member_stops = stops,
            .ending_services = state.ending_services ? &*state.ending_services : nullptr,
            .failover = state.failover};
  };
  const auto with_lessons = [&](RunResult result) {
    lessons.bears_member_stops = state.bears_member_stops;
    lessons.ending_services = state.ending_services;
    lessons.failover = state.failover;
    if (result.violation && !is_trial) result.lessons = bytes_of(lessons);
    return result;
  };
  if (!lessons.script) {
    ProgramPlan first;
    RunResult result = perform(source(coverage, nullptr), state.stacks, first);
    if (first.run->endings.has_guessed) {
      first = {};
      state.ending_services = find_ending_services(trial, state.stacks);
      start_again(settings, "after a run without faults has shown which services end by themselves");
      result = perform(source(coverage, nullptr), state.stacks, first);
    }
    if (first.run->holds.has_changed_code()) lessons.script = first.run->holds.script();
    if (Inspector* const inspector = Inspector::active()) {
      if (!inspector->plan_repeat(first.run->cluster, result, settings)) return result;
      first = {};
      start_again(settings, "to be inspected");
      return perform(source(nullptr, lessons.script ? &*lessons.script : nullptr), state.stacks, first,
                     inspector);
    }
    if (!lessons.script) return with_lessons(std::move(result));
    for (const Violation& violation : result.violations())
      if (lessons.failure.empty() && !violation.is_known) lessons.failure = violation.detail;
    result.is_provisional = result.violation && settings.is_failure_repeated && !is_trial;
    if (result.is_provisional) return with_lessons(std::move(result));
    // A search begins with a failure that counts. It needs only the evidence of the small runs that it
    // records.
    const bool is_small = std::ranges::all_of(*lessons.script, [](const std::vector<Hold>& holds) {
      return holds.size() <= kHoldsWithEvidenceMax;
    });
    if (settings.core_directory.empty() &&
        (!result.violation || (is_trial && (settings.record == nullptr || !is_small))))
      return result;
    first = {};
    start_again(settings, "without breakpoints in the code");
  }
  ProgramPlan second;
  RunResult result = perform(source(nullptr, &*lessons.script), state.stacks, second);
  if (!lessons.failure.empty() && !result.violation && result.unknown.empty())
    result.unknown = single_line(fmt::format(
        "a failure vanished when the run was repeated without breakpoints in the code; if the program reads "
        "its own code, pass --holds 0 or narrow the holds with --hold-in; it was: {}",
        lessons.failure));
  return with_lessons(std::move(result));
}

}  // namespace

PlainWords node_words() {
  return {.scripts = {kScriptName},
          .aims = {kProgramAims.begin(), kProgramAims.end()},
          .knobs = kNodeKnobs,
          .has_external_nodes = true};
}

PlainWords server_words() {
  return {.scripts = {},
          .aims = {kProgramAims.begin(), kProgramAims.end()},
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
              result.counts.push_back({Counted::Functions, name, has_run ? 1U : 0U, {}, group});
          return result;
        };
  };
}

}  // namespace pawl::sim::external
