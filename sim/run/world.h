#pragma once
// One run of one system: its hosts, its clients and the nemesis, from the first start to the last judgement.
//
//   warmup -> faults -> recovering -> draining -> converging -> reading -> over
//                       (a client is  (clients    (all nodes    (the last
//                        answered)     finish)     are equal)    reads)
//
// An event goes from the queue to whom it is for (hosts, clients, nemesis), and what is done about it comes
// back as further events.

#include <fmt/format.h>

#include <algorithm>
#include <cstdint>
#include <optional>
#include <string>
#include <utility>
#include <vector>

#include "core/base/check.h"
#include "core/base/tunable.h"
#include "sim/client/clients.h"
#include "sim/oracle/builtin.h"
#include "sim/oracle/history_check.h"
#include "sim/run/figures.h"
#include "sim/run/run.h"
#include "sim/system/system.h"
#include "sim/world/hosts.h"
#include "sim/world/hosts_digest.h"
#include "sim/world/nemesis.h"
#include "sim/world/network.h"

namespace pawl::sim {

template <System S>
class World {
 public:
  /// `draw` makes the plan of the run from the choices of the stream that it is given.
  template <class Draw>
  World(const Draw& draw, const RunSettings& settings, const StackPool& stacks);
  RunResult run();
  /// After run(), lets the hosts and the clients go on while `goes_on` says so and anything is left to
  /// happen. No stage ends and no fault begins. The host `first` takes a step before all else.
  void linger(HostId first, const std::function<bool()>& goes_on);

 private:
  enum class Stage : std::uint8_t { Warmup, Faults, Recovering, Draining, Converging, Reading, Over };
  static constexpr bool kHasEdn = requires(typename S::History& history) { history.to_edn(); };
  /// A system whose `judge` calls the checker itself says so with kChecksOwnHistory.
  static constexpr bool kUsesChecker = kHasEdn && !requires { requires S::kChecksOwnHistory; };

  template <class Draw>
  static typename S::Plan draw_plan(const Draw& draw, const RunSettings& settings, ChoiceBook& book) {
    if (settings.progress) settings.progress({});
    if (settings.record != nullptr) book.record_to(settings.record);
    if (settings.choices != nullptr) book.follow(settings.choices);
    return draw(book.stream("knobs"));
  }
  void go_on();
  void happens(const Event& event);
  void pass_news();
  bool is_stage_done() const;
  void note_stage_done();
  void begin_next_stage();
  Checkpoint checkpoint(const Event& last) const;
  void note(const Event& last);
  void begin_stage(Stage stage, Duration at_most);
  void begin_faults();
  void end_faults();
  std::vector<HostId> draw_minority(Stream& choices);
  void too_late();
  /// Why the nodes do not stand equal yet, and which one shows it; `why` is null if they do.
  struct Apart {
    const char* why = nullptr;
    HostId host = kNoHost;
  };
  Apart apart() const;
  void announce(RunProgress::Stage stage, const Event& event) {
    if (!settings_.progress) return;
    settings_.progress(
        {event.at, static_cast<std::uint32_t>(trace_.hash().low), stage, event.kind, event.node});
  }
  static std::optional<std::int64_t> checker_init() {
    if constexpr (requires { S::checker_init(); }) return S::checker_init();
    return std::nullopt;
  }
  Vocabulary vocabulary_of_run() const {
    if constexpr (requires { S::vocabulary(plan_); })
      return S::vocabulary(plan_);
    else
      return S::vocabulary();
  }
  std::string checker_model() const {
    if constexpr (requires { history_.checker_model(); })
      return history_.checker_model();
    else
      return std::string(S::checker_model());
  }
  /// Both return why there is no verdict, or an empty string.
  std::string run_checker();
  std::string judge(RunResult& result);
  void sum_up(RunResult& result);
  std::vector<Floor> floors(const RunResult& result) const;

  RunSettings settings_;
  ChoiceBook book_;
  typename S::Plan plan_;
  Findings findings_;
  Trace trace_;
  EventQueue queue_;
  Network<S> network_;
  typename S::History history_;
  typename S::Oracles oracles_;
  Clients<S> clients_;
  Hosts<S> hosts_;
  Nemesis nemesis_;
  Stage stage_ = Stage::Warmup;
  SimTime faults_ended_;
  Duration recovery_;
  std::uint32_t awaited_client_ = 0;
  std::string unknown_;
  /// Kept only for the checker.
  std::vector<SimTime> event_times_;
  std::vector<Count> success_counts_;
};

template <System S>
template <class Draw>
World<S>::World(const Draw& draw, const RunSettings& settings, const StackPool& stacks)
    : settings_(settings),
      book_(settings.seed),
      plan_(draw_plan(draw, settings, book_)),
      network_(plan_.network, queue_, book_, trace_),
      history_(plan_, findings_),
      oracles_(plan_, findings_),
      clients_({plan_, queue_, book_, trace_, findings_, stacks, history_, oracles_}),
      hosts_({plan_, queue_, network_, book_, oracles_, trace_}, clients_),
      nemesis_({plan_.faults, queue_, network_, hosts_, book_, trace_}) {
  if constexpr (requires { S::rules(); }) findings_.know(S::rules());
  findings_.switch_off(settings.oracles_off);
  findings_.leave_to(plan_.expect.judges);
  if (settings.trace) trace_.tell_to(settings.trace);
  if constexpr (requires { S::host_names(plan_); }) trace_.name_hosts(S::host_names(plan_));
  if constexpr (requires { S::vocabulary(plan_); })
    if (const std::string_view prefix = S::vocabulary(plan_).client_prefix; !prefix.empty())
      trace_.name_clients(prefix);
  if (settings.story != nullptr) {
    Vocabulary vocabulary = vocabulary_of_run();
    if (!trace_.host_names().empty()) vocabulary.hosts = trace_.host_names();
    *settings.story = Story(plan_.hosts, std::move(vocabulary));
    trace_.tell_to(settings.story);
  }
  clients_.meet(hosts_, nemesis_);
}

template <System S>
RunResult World<S>::run() {
  RunResult result;
  result.marks.resize(marks::names().size());
  const marks::Counting counting(result.marks);
  const Strikes strikes(result.strikes);
  const tunable::Override limits(plan_.limits);
  try {
    if (settings_.stop_before_event != 0U) go_on();
  } catch (...) {
    report_exception(findings_);
  }
  announce(RunProgress::Stage::Check, Event{.at = queue_.now()});
  findings_.end_run();
  sum_up(result);
  return result;
}

template <System S>
std::string World<S>::run_checker() {
  if constexpr (kUsesChecker) {
    if (!findings_.is_clean()) return {};
    announce(RunProgress::Stage::Check, Event{.at = queue_.now()});
    HistoryCheck check{
        history_.to_edn(), checker_model(),       checker_init(),  [this] { return S::calls_of(history_); },
        event_times_,      stage_ == Stage::Over, &success_counts_};
    if constexpr (requires { S::name_processes(plan_); }) check.name_processes = S::name_processes(plan_);
    return check_history(check, findings_);
  }
  return {};
}

template <System S>
std::string World<S>::judge(RunResult& result) {
  const std::string undecided = S::judge(history_, oracles_, plan_, findings_, result.figures);
  if constexpr (requires {
                  S::judge_service(history_, oracles_, plan_, nemesis_.story(), faults_ended_, findings_);
                })
    S::judge_service(history_, oracles_, plan_, nemesis_.story(), faults_ended_, findings_);
  if (plan_.expect.one_leader_only && result.figure("leaders") > 1)
    findings_.violated(oracle::kSteadyLeader, fmt::format("{} terms had a leader in a run without faults",
                                                          result.figure("leaders")));
  const std::string unchecked = run_checker();
  if constexpr (requires { S::judge_after_checker(plan_, findings_); })
    S::judge_after_checker(plan_, findings_);
  return undecided.empty() ? unchecked : undecided;
}

template <System S>
void World<S>::sum_up(RunResult& result) {
  result.figures = figures_of(network_.counts(), hosts_.counts());
  std::string undecided = "the run was stopped early";
  try {
    if (!settings_.stop_before_event) undecided = judge(result);
  } catch (...) {
    report_exception(findings_);
  }
  result.seed = settings_.seed;
  result.violation = findings_.violation();
  if (findings_.is_clean()) {
    result.unknown = unknown_.empty() ? undecided : unknown_;
    result.floors = floors(result);
    result.counts = success_counts_;
  }
  result.events = trace_.events();
  result.simulated = queue_.now() - SimTime{};
  result.hash = trace_.hash();
  result.recovery = recovery_;
  result.fit = book_.fit();
  result.host_names = trace_.host_names();
  if (settings_.checkpoints.wants_end()) settings_.checkpoints.take(checkpoint(Event{.at = queue_.now()}));
  if constexpr (kHasEdn) {
    if (settings_.keep_history) result.edn = history_.to_edn();
    result.checker_model = checker_model();
    result.checker_init = checker_init();
  }
  if (settings_.story != nullptr) settings_.story->ended(queue_.now(), S::calls_of(history_));
}

template <System S>
void World<S>::go_on() {
  std::uint64_t early_check = 0;
  if (settings_.choices != nullptr && settings_.choices->streams.contains(kEarlyCheckStream))
    early_check = book_.stream(kEarlyCheckStream).choose(kEarlyCheckLabel, kEventsMax + 1, 0);
  for (std::uint64_t n = 1; n <= plan_.hosts; ++n) {
    if constexpr (requires { S::first_folder(plan_); })
      hosts_.replace_folder(HostId{n}, S::first_folder(plan_));
    hosts_.start(HostId{n});
  }
  clients_.begin();
  begin_stage(Stage::Warmup, plan_.span.warmup);
  while (stage_ != Stage::Over && findings_.is_clean() && unknown_.empty()) {
    PAWL_CHECK(!queue_.empty());
    if (settings_.branch && trace_.events() == settings_.branch->at) book_.branch(settings_.branch->seed);
    const Event event = queue_.pop();
    if (settings_.stop_before_event == trace_.events() + 1) return;
    announce(RunProgress::Stage::Event, event);
    if constexpr (kUsesChecker) event_times_.push_back(event.at);
    trace_.happens(event);
    findings_.begin_step(trace_.events(), event);
    happens(event);
    // What a stage waits for may be there as it begins, and in a cluster at rest no further event would come.
    while (is_stage_done()) {
      note_stage_done();
      begin_next_stage();
    }
    pass_news();
    note(event);
    if (trace_.events() == early_check && !settings_.stop_before_event) run_checker();
    if (trace_.events() >= settings_.events_max && stage_ != Stage::Over)
      unknown_ = fmt::format("the run did not end within {} events", settings_.events_max);
  }
}

template <System S>
void World<S>::pass_news() {
  if constexpr (requires { S::takes_news_for_hosts(plan_); })
    while (S::takes_news_for_hosts(plan_))
      for (std::uint64_t n = 1; n <= plan_.hosts; ++n)
        if (hosts_.is_up(HostId{n})) hosts_.feed(HostId{n}, Woken{});
}

template <System S>
void World<S>::linger(HostId first, const std::function<bool()>& goes_on) {
  Event event{.at = queue_.now(),
              .tag = hosts_.life(first),
              .kind = EventKind::Turn,
              .node = static_cast<std::uint8_t>(first.value)};
  network_.become_perfect();
  announce(RunProgress::Stage::Event, event);
  if (hosts_.is_up(first)) hosts_.feed(first, Woken{});
  while (goes_on()) {
    findings_.begin_step(trace_.events(), event);
    if (event.kind != EventKind::FaultBegins && event.kind != EventKind::Phase) happens(event);
    pass_news();
    if (queue_.empty()) return;
    event = queue_.pop();
    announce(RunProgress::Stage::Event, event);
  }
}

template <System S>
Checkpoint World<S>::checkpoint(const Event& last) const {
  return {.events = trace_.events(),
          .last = last,
          .trace = trace_.hash(),
          .states = digest_of(hosts_),
          .messages = network_.digest(),
          .choices = book_.digest()};
}

template <System S>
void World<S>::note(const Event& last) {
  const bool is_due = trace_.events() % kCheckpointEvents == 0;
  if (!is_due && !settings_.checkpoints.wants(trace_.events())) return;
  Checkpoint whole = checkpoint(last);
  if (is_due) {
    for (const Digest& part : {whole.states, whole.messages, whole.choices}) trace_.mix(part);
    whole.trace = trace_.hash();
  }
  if (settings_.checkpoints.wants(trace_.events())) settings_.checkpoints.take(whole);
}

template <System S>
void World<S>::happens(const Event& event) {
  switch (event.kind) {
    case EventKind::RequestArrives:
    case EventKind::GiveUpArrives:
    case EventKind::ReplyArrives:
    case EventKind::ClientTimer: return clients_.happens(event);
    case EventKind::FaultBegins:
    case EventKind::FaultEnds: return nemesis_.happens(event);
    case EventKind::Phase:
      if (event.slot == static_cast<std::uint32_t>(stage_)) too_late();
      return;
    default: return hosts_.happens(event);
  }
}

template <System S>
void World<S>::begin_stage(Stage stage, Duration at_most) {
  stage_ = stage;
  queue_.plan_in(at_most, EventKind::Phase, 0, static_cast<std::uint32_t>(stage), 0);
}

/// The time of the stage is over: the first two end by it, the others should have ended before. If the oracle
/// that says so is silent the run goes on, and shows what the others find.
template <System S>
void World<S>::too_late() {
  const auto ms = [](Duration duration) { return duration.ns / 1'000'000; };
  switch (stage_) {
    case Stage::Warmup: return begin_faults();
    case Stage::Faults: return end_faults();
    case Stage::Recovering:
      findings_.violated(
          oracle::kRecovery,
          fmt::format("nothing was acknowledged within {} ms after the faults", ms(plan_.span.recover)));
      break;
    case Stage::Draining:
      findings_.violated(oracle::kAnswers, "a client's call did not end by its deadline");
      break;
    case Stage::Converging: {
      const auto [why, host] = apart();
      if (why == nullptr) break;
      const std::string what =
          fmt::format("the nodes did not converge within {} ms", ms(plan_.span.converge));
      const std::string who = host == kNoHost ? "" : host_name(trace_.host_names(), host) + " ";
      findings_.violated(oracle::kConvergence, fmt::format("{}: {}{}", what, who, why), "no convergence");
      break;
    }
    case Stage::Reading: findings_.violated(oracle::kAnswers, "reads at the end were not answered"); break;
    case Stage::Over: return;
  }
  if (findings_.is_clean()) begin_next_stage();
}

template <System S>
void World<S>::begin_faults() {
  nemesis_.set_pace(plan_.span.burst, plan_.span.quiet);
  nemesis_.begin();
  begin_stage(Stage::Faults, plan_.span.faults);
}

template <System S>
std::vector<HostId> World<S>::draw_minority(Stream& choices) {
  const std::uint64_t count = std::min<std::uint64_t>((hosts_.size() - 1) / 2, plan_.span.away_max);
  std::vector<HostId> away;
  for (std::uint32_t i = 0; i < count; ++i) {
    const HostId host{1 + choices.choose("end.node", hosts_.size())};
    // Often whoever leads now.
    const bool is_leader = i == 0 && hosts_.leader() != kNoHost && choices.chance("end.leader", 500'000);
    away.push_back(is_leader ? hosts_.leader() : host);
  }
  std::sort(away.begin(), away.end());
  away.erase(std::unique(away.begin(), away.end()), away.end());
  return away;
}

template <System S>
void World<S>::end_faults() {
  trace_.tell(queue_.now(), kNoHost, [] { return std::string("the faults are over"); });
  Stream& choices = book_.stream("end");
  std::vector<HostId> away;
  auto how = Absence::Down;
  if (hosts_.size() > 2 && choices.chance("end.away", plan_.span.minority_away_ppm)) {
    how = static_cast<Absence>(choices.choose("end.how", kAbsenceCount));
    away = draw_minority(choices);
    trace_.tell(queue_.now(), away.front(), [] {
      return std::string("stays impaired until service resumes, possibly with other nodes");
    });
  }
  nemesis_.end(away, how);
  clients_.become_perfect();
  faults_ended_ = queue_.now();
  awaited_client_ = clients_.begin_one(S::prober(), 0, S::probe);
  begin_stage(Stage::Recovering, plan_.span.recover);
}

/// Whether what the stage waits for is there. The first two last as long as they are planned to, unless the
/// system ends them sooner.
template <System S>
bool World<S>::is_stage_done() const {
  if constexpr (requires { S::is_ready_for_faults(plan_) && S::have_clients_ended(plan_); }) {
    if (stage_ == Stage::Warmup) return S::is_ready_for_faults(plan_);
    if (stage_ == Stage::Faults) return S::have_clients_ended(plan_);
  }
  switch (stage_) {
    case Stage::Recovering:
    case Stage::Reading: return clients_.is_done(awaited_client_);
    case Stage::Draining: return clients_.is_done();
    case Stage::Converging: return apart().why == nullptr;
    default: return false;
  }
}

template <System S>
void World<S>::note_stage_done() {
  if (stage_ == Stage::Recovering) {
    recovery_ = queue_.now() - faults_ended_;
    trace_.tell(queue_.now(), kNoHost, [] { return std::string("the cluster serves again"); });
  }
  if (stage_ == Stage::Converging && !requires { requires S::kComparesNoStates; })
    trace_.tell(queue_.now(), kNoHost, [] { return std::string("all nodes are equal"); });
}

template <System S>
void World<S>::begin_next_stage() {
  // The last calls of clients have deadlines of their own, far below this.
  constexpr Duration kPatience = seconds(120);
  switch (stage_) {
    case Stage::Warmup: return begin_faults();
    case Stage::Faults: return end_faults();
    case Stage::Recovering:
      nemesis_.come_back();
      clients_.stop();
      return begin_stage(Stage::Draining, kPatience);
    case Stage::Draining: return begin_stage(Stage::Converging, plan_.span.converge);
    case Stage::Converging:
      awaited_client_ = clients_.begin_one(S::prober(), 0, S::read_all);
      return begin_stage(Stage::Reading, plan_.span.final_reads);
    case Stage::Reading: stage_ = Stage::Over; return;
    default: return;
  }
}

template <System S>
typename World<S>::Apart World<S>::apart() const {
  // A system need not have leaders.
  if (hosts_.has_had_a_leader() && hosts_.leader() == kNoHost) return {"there is no leader"};
  std::optional<Digest> all;
  for (std::uint64_t n = 1; n <= plan_.hosts; ++n) {
    if (!hosts_.is_there(HostId{n})) continue;
    if (!hosts_.is_up(HostId{n})) return {"is down", HostId{n}};
    const std::optional<Digest> one = S::settled(hosts_.node(HostId{n}));
    if (one == Digest{}) continue;
    if (!one) return {"is not settled", HostId{n}};
    if (all && *all != *one) return {"differs from the lower-numbered nodes", HostId{n}};
    all = one;
  }
  return {};
}

template <System S>
std::vector<Floor> World<S>::floors(const RunResult& result) const {
  std::vector<Floor> floors;
  for (const FloorPlan& floor : plan_.expect.floors)
    floors.push_back({floor.figure, result.figure(floor.figure), floor.at_least});
  for (std::size_t i = 0; i < plan_.faults.size(); ++i)
    floors.push_back({name_of(plan_.faults[i].kind), nemesis_.occurrences(i), plan_.expect.faults_min});
  return floors;
}

}  // namespace pawl::sim
