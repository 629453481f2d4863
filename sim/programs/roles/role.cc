#include "sim/programs/roles/role.h"

#include <fmt/format.h>

#include <algorithm>
#include <csignal>

#include "sim/linux/base/text.h"
#include "sim/oracle/builtin.h"

namespace pawl::sim::external {
namespace {

using Phase = ClusterRun::Phase;
using Role = HostSetup::Role;

/// How often a host whose commands depend on the phase of the run looks at it.
constexpr Duration kPhasePoll = milliseconds(100);
/// Programs that talk to each other on one host take so many turns before time must pass.
constexpr int kRoundsPerStep = 16;
constexpr Duration kClientRestartDelay = milliseconds(300);
/// A client that was started so often and has never answered is broken.
constexpr std::uint32_t kSilentClientStartsMax = 20;
/// After a disk error has made it fail.
constexpr Duration kActionRetryDelay = milliseconds(500);
constexpr Duration kLiveRetryDelay = seconds(2);
constexpr Duration kLiveAttemptTime = seconds(30);
constexpr Duration kRestartWhileLeaving = seconds(5);
/// The statuses with which a shell says that it could not run a command.
constexpr int kNotExecutable = 126;
constexpr int kNotFound = 127;

}  // namespace

ClusterHost::ClusterHost(ClusterRun& run, std::uint32_t index, std::uint64_t life, const DiskImage& image,
                         Stream& choices)
    : run_(run),
      index_(index),
      setup_(run.cluster.hosts[index]),
      progress_(run.hosts[index]),
      choices_(choices),
      host_({run.cluster, run.host_options, progress_, run.findings(), choices}, index, life, image),
      sites_(run, index, host_),
      holds_(run.holds.of_host(index, choices)) {
  if (setup_.node) node_.emplace(index, run.cluster.server_count, run.cluster.nodes.value().topology);
  if (setup_.role == Role::Services) services_ = make_services();
  if (setup_.role == Role::Properties) properties_.emplace(run, progress_, host_);
  if (setup_.has_test_commands) tests_.emplace(run, index, host_);
  progress_.machine = &host_.machine();
  run.losses.add(setup_.name, run.now(), image.losses);
  abandon_calls();
  if (progress_.is_in_action) end_action(true);
}

ClusterHost::~ClusterHost() {
  run_.sites.on_kill(index_ + 1);
  progress_.machine = nullptr;
  if (setup_.role == Role::Server) progress_.is_done = false;
  run_.leaders.on_resign(index_);
}

bool ClusterHost::leads() const {
  return host_.standing().leads || std::ranges::count(run_.leaders.leaders(), index_) > 0;
}

UnsyncedChanges ClusterHost::unsynced() {
  UnsyncedChanges changes = host_.unsynced();
  sites_.decide_survivors(changes);
  // A real host would have had the scenario's files long before.
  if (!host_.machine().has_durable_files()) changes.survivors = Survivors::All;
  return changes;
}

void ClusterHost::receive(HostId from, Traffic traffic, Instant now) {
  if (auto* const message = std::get_if<Message>(&traffic)) {
    if (services_) send_message(services_->answer(*message, choices_));
    if (node_ && message->id > lost_up_to_[from]) node_->deliver(std::move(*message));
    return;
  }
  auto& segment = std::get<Segment>(traffic);
  if (!sites_.before_arrival(segment)) return;
  if (setup_.role == Role::Driver && from.value <= run_.cluster.server_count && !segment.bytes.empty()) {
    run_.bytes_to_drivers += segment.bytes.size();
    run_.service.on_reply(setup_.name, static_cast<std::uint32_t>(from.value - 1), run_.now());
  }
  host_.machine().network().receive(std::move(segment), now.ns + kHostUptime.ns);
}

void ClusterHost::request(RequestId request, Traffic content) {
  if (!node_) return client_.request({request, std::move(std::get<ClientLine>(content).text)});
  auto& message = std::get<Message>(content);
  run_.router.on_request(request, message);
  node_->deliver(std::move(message));
}

void ClusterHost::reset_connections_with(HostId peer) {
  lost_up_to_[peer] = run_.router.last_id();
  host_.machine().network().reset_connections_with(static_cast<std::uint32_t>(peer.value - 1));
}

void ClusterHost::fail_syncs() {
  const std::vector<Loss> losses = host_.machine().fail_syncs();
  run_.losses.add(setup_.name, run_.now(), losses);
  for (const Loss& loss : losses) host_.note(loss.text);
}

void ClusterHost::kill_process(Instant restart_at) {
  run_.sites.on_kill(index_ + 1);
  sites_.on_interruption("was killed");
  kill_programs(restart_at);
}

void ClusterHost::kill_programs(Instant restart_at) {
  if (host_.is_running() || progress_.is_in_action) host_.note("its process is killed");
  sites_.end_pause();
  // A driver starts again, unless it had ended by itself.
  const bool was_done = progress_.is_done && setup_.role != Role::Server;
  remove_main();
  progress_.is_done = was_done;
  abandon_calls();
  host_.kill_programs(restart_at);
  if (progress_.is_in_action) end_action(true);
}

ClusterStep ClusterHost::step(Now now) {
  if (!run_.unsupported.empty()) throw CannotSimulate(run_.unsupported);
  HostMachine& machine = host_.machine();
  now_ = now.monotonic;
  host_.begin_step(now);
  machine.choices().set_stalls(run_.now() >= run_.faults_begin() ? run_.stalls : StallRate{});
  if (run_.style.is_synced && setup_.role == Role::Server && run_.phase() == Phase::Driving &&
      !std::exchange(progress_.has_synced, true))
    machine.write_back();
  sites_.heal();
  const std::size_t holds_before = holds_ != nullptr ? holds_->holds().size() : 0;
  if (holds_ != nullptr)
    holds_->begin_step(run_.now().ns, run_.phase() == Phase::Driving && run_.now() >= run_.faults_begin());
  if (!sites_.is_halted() && !services_) run_commands();
  if (holds_ != nullptr) step_.holds = std::span(holds_->holds()).subspan(holds_before);
  send_segments();
  for (ClientPipe::Line& answer : client_.take_answers())
    step_.answers.emplace_back(answer.request, ClientLine{std::move(answer.text)});
  step_.write = machine.directory().take_write();
  suffer_site_faults();
  if (!sites_.is_halted()) host_.wake_by(machine.wake_at());
  if (setup_.is_networked() && !is_steady()) host_.wake_by(host_.now() + kPhasePoll.ns);
  step_.host = host_.end_step();
  if (node_) step_.host.wake_at = std::min(step_.host.wake_at, node_->deadline());
  for (const std::uint64_t term : step_.host.terms_led) run_.on_leader(setup_, term);
  if (step_.host.leads == true)
    run_.leaders.on_lead(run_.group_of(setup_), index_, run_.now() >= run_.faults_begin());
  if (step_.host.leads == false) run_.leaders.on_resign(index_);
  return std::exchange(step_, {});
}

/// Whether it waits for nothing but its programs, its network and the run's news.
bool ClusterHost::is_steady() {
  if (!run_.is_steady() || progress_.next_action() != nullptr || client_.is_stuck() || tests_) return false;
  // A restart has its own timer.
  if (!host_.is_running()) return setup_.role != Role::Server || progress_.membership == Membership::Gone;
  return !host_.was_terminated() && setup_.leader.command.empty();
}

void ClusterHost::run_commands() {
  for (int round = 0;; ++round) {
    if (!sites_.is_halted()) setup_.role == Role::Server ? direct_server() : direct_command();
    if (!sites_.is_halted() && tests_) tests_->direct();
    host_.machine().exchange();
    if (round == kRoundsPerStep) break;
    bool has_run = false;
    for (int slot = 0; slot < Slot::kFirstTestSlot + (tests_ ? HostMachine::kTestSlotCount : 0); ++slot)
      has_run = run(static_cast<Slot>(slot)) || has_run;
    if (!has_run) break;
  }
  if (node_ && now_ >= node_->deadline()) fail_protocol(node_->missed_deadline());
}

void ClusterHost::send_segments() {
  std::vector<Segment> segments = host_.take_segments();
  sites_.on_sent(segments);
  for (Segment& segment : segments) {
    const std::uint32_t to = host_with_ip(segment.sender.remote.ip);
    if (segment.kind == Segment::Kind::SynAck) ++run_.connection_count;
    const bool is_request = segment.kind == Segment::Kind::Syn || !segment.bytes.empty();
    if (is_request && setup_.role == Role::Driver && to < run_.cluster.server_count)
      run_.service.on_request(setup_.name, to, run_.now());
    step_.sent.emplace_back(HostId{to + 1U}, std::move(segment));
  }
}

void ClusterHost::send_message(Message message) {
  const auto route = run_.router.route(message);
  if (route && route->host)
    step_.sent.emplace_back(*route->host, std::move(message));
  else if (route && route->request)
    step_.answers.emplace_back(*route->request, std::move(message));
  else if (!route && node_)
    fail_protocol({"sent a message to an unknown destination",
                   fmt::format("\"{}\": {}", excerpt(message.destination, 60), excerpt(message.body, 200))});
}

/// What the programs have sent and begun to sync before the site has left the host by now.
void ClusterHost::suffer_site_faults() {
  step_.site_faults = sites_.take_hits();
  if (node_ && sites_.is_halted()) node_->drop_deadline();
  if (const auto down = sites_.take_kill()) {
    kill_programs(now_ + *down);
    host_.wake_by(host_.now());
  }
  if (const SimTime next = sites_.heal(); next != kSimNever)
    host_.wake_by(host_.now() + (next - run_.now()).ns);
  if (!sites_.power_cut()) return;
  step_.power_cut = sites_.power_cut()->lasts;
  progress_.is_done = false;
}

void ClusterHost::direct_server() {
  if (host_.has_ended()) return;
  // A power cut at the first site would lose nothing before then.
  if ((setup_.is_tool || run_.sites.watches_disks()) && !host_.machine().has_durable_files()) return;
  const auto is_ready = [&](std::size_t index) {
    return run_.hosts[index].is_done || run_.hosts[index].membership == Membership::Gone;
  };
  const auto is_up = [&](std::size_t index) { return run_.hosts[index].has_come_up || is_ready(index); };
  if (progress_.start_count == 0 && run_.phase() == Phase::Starting &&
      (!std::ranges::all_of(setup_.after, is_ready) || !std::ranges::all_of(setup_.after_start, is_up)))
    return;
  const OperatorAction* const action = due_action();
  if (action != nullptr && !perform_action(*action) && !action->is_live) return;
  if (setup_.is_tool) return direct_tool();
  if (progress_.membership == Membership::Awaited) return;
  if (progress_.membership == Membership::Gone) return stop_main();
  if ((progress_.membership == Membership::Removed && !host_.is_running()) || !keep_running()) return;
  if (node_) return write_input(node_->take_input());
  progress_.has_come_up = progress_.has_come_up || host_.has_come_up();
  if (progress_.is_in_action) return;
  if (!progress_.is_done && (run_.phase() == Phase::Starting || run_.phase() == Phase::Recovering))
    progress_.is_done = host_.check_readiness();
  if (run_.phase() == Phase::Driving && run_.style.kind != RunStyle::Kind::Calm) host_.probe_leader();
}

/// Of `setup`, a driver or `check`.
void ClusterHost::direct_command() {
  if (properties_) return properties_->direct();
  if (run_.was_setup_interrupted()) return remove_main();
  if (setup_.is_client) return direct_client();
  const Phase own = setup_.role == Role::Setup    ? Phase::Setup
                    : setup_.role == Role::Driver ? Phase::Driving
                                                  : Phase::Checking;
  const bool must_stop = setup_.role == Role::Driver && run_.phase() >= Phase::Stopping;
  if (!progress_.is_done && run_.phase() >= own && !must_stop) keep_running();
  if (!must_stop) return;
  stop_main();
  progress_.is_done = !host_.is_running();
}

void ClusterHost::direct_client() {
  if (run_.phase() >= Phase::Stopping) return remove_main();
  // A client that has not read its input yet is still starting.
  if (!client_.is_stuck())
    kill_at_ = kNoDeadline;
  else if (kill_at_ == kNoDeadline)
    kill_at_ = host_.machine().command(Slot::kMain)->has_read_input()
                   ? host_.now()
                   : host_.started_at() + run_.times().call().ns;
  if (host_.now() >= kill_at_) {
    host_.note("is killed, because it has not answered in time");
    remove_main();
    kill_at_ = kNoDeadline;
  }
  progress_.is_done = false;
  // A minimised run shows no client that has nothing to do.
  if (run_.needs.are_listed() && !host_.is_running() && !client_.has_operation()) return;
  if (run_.phase() >= Phase::Driving && keep_running()) write_input(client_.take_input().value_or(""));
}

/// Returns whether its own command runs.
bool ClusterHost::keep_running() {
  const bool is_server = setup_.role == Role::Server;
  if (host_.keep_running(progress_.command, is_server ? sites_.observer() : nullptr, holds_) && is_server) {
    run_.service.on_server_start(run_.now());
    if (node_) node_->start(now_, progress_.start_count == 1);
  }
  return host_.is_running();
}

void ClusterHost::write_input(const std::string& lines) {
  if (!lines.empty()) host_.machine().command(Slot::kMain)->disturb().write_input(lines);
}

void ClusterHost::stop_main() {
  if (!host_.stop()) return;
  finish_history(false);
  remove_main();
}

void ClusterHost::remove_main() {
  host_.remove();
  client_.on_end("the client was killed");
  if (node_) node_->drop_deadline();
  progress_.is_done = setup_.role != Role::Server;
}

/// False if the command in this slot had nothing to do.
bool ClusterHost::run(Slot slot) {
  const std::optional<RunningCommand::Output> output = sites_.is_halted() ? std::nullopt : host_.run(slot);
  if (!output) return false;
  const ProcessOutput& process = output->process;
  read_answers(output->lines);
  if (node_ && !process.is_endless) read_messages(process.standard_output);
  for (const ProcessOutput::Report& report : process.reports) {
    if ((run_.cluster.model.empty() && run_.cluster.properties.empty()) || run_.cluster.workload)
      throw CannotSimulate(setup_.name + " writes to $PAWL_HISTORY, but no driver block names a model");
    run_.history.append(setup_.name, report.bytes, run_.now());
  }
  pass_history_events();
  if (!process.end.empty()) refuse_wrong_command(*output);
  if (setup_.role == Role::Server &&
      (slot == Slot::kMain || (slot == Slot::kSide && action_command_ == ActionCommand::Running)))
    host_.judge_signals(process.fatal_signals);
  if (process.end.empty()) return true;
  if (slot >= Slot::kFirstTestSlot)
    tests_.value().on_end(slot, process);
  else
    slot == Slot::kMain ? on_main_end(process) : on_side_end(process);
  return true;
}

void ClusterHost::read_answers(const std::vector<std::string>& lines) {
  for (const std::string& line : lines) {
    if (properties_)
      properties_->on_answer(line);
    else if (!client_.on_output(line))
      throw CannotSimulate(fmt::format(
          "the client of {} is at fault: it printed a line that answers no operation; logs belong "
          "on standard error: {}",
          setup_.name, excerpt(line, 300)));
    progress_.has_answered = true;
  }
}

void ClusterHost::read_messages(const std::string& output) {
  auto sent = node_.value().read(output, now_);
  if (!sent) return fail_protocol(sent.error());
  for (Message& message : *sent) send_message(std::move(message));
}

void ClusterHost::fail_protocol(const NodeChannel::Breach& breach) {
  host_.fail(kCrashRule.name, breach.what, ": " + breach.evidence);
}

void ClusterHost::pass_history_events() {
  for (const CallEvent& event : run_.history.take_events())
    if (setup_.role == Role::Driver) run_.service.on_call(setup_.name, event, run_.now());
  for (ToldCall& call : run_.history.take_ended_calls())
    if (!run_.cluster.properties.empty()) run_.told_calls.push_back(std::move(call));
}

/// A signal may come in the middle of a line, but a command that ends by itself must not leave half of one.
void ClusterHost::finish_history(bool has_ended_by_itself) {
  const std::string cut = run_.history.finish(setup_.name, run_.now());
  pass_history_events();
  if (cut.empty()) return;
  const std::string what =
      "left an unfinished line in $PAWL_HISTORY, which does not count: " + excerpt(cut, 200);
  host_.note(what);
  if (has_ended_by_itself) run_.cut_history = setup_.name + ' ' + what;
}

void ClusterHost::abandon_calls() {
  run_.history.abandon(setup_.name, run_.now());
  run_.service.on_driver_end(setup_.name);
}

/// A command has ended. If that is due to a mistyped name, for example, no seed would do better.
void ClusterHost::refuse_wrong_command(const RunningCommand::Output& output) {
  const ProcessOutput& process = output.process;
  if (setup_.node) {
    if (progress_.start_count == 1 && !host_.machine().command(Slot::kMain)->has_read_input() &&
        !host_.may_leave() && run_.findings().is_clean())
      throw CannotSimulate(fmt::format("{} {} before it read any input{}{}", setup_.node->arguments.front(),
                                       process.end, progress_.last_words(), progress_.gaps.text()));
  } else if ((process.exit_code == kNotFound || process.exit_code == kNotExecutable) &&
             progress_.stops_done == 0) {
    throw CannotSimulate(
        fmt::format("a command of {} {}{}", setup_.name, process.end,
                    output.log.empty() ? progress_.last_words() : ": " + excerpt(output.log.back(), 300)));
  }
}

void ClusterHost::on_main_end(const ProcessOutput& output) {
  if (properties_) properties_->on_runner_end(output);
  if (setup_.is_client) return on_client_end(output);
  const bool is_server = setup_.role == Role::Server && !setup_.is_tool;
  const bool was_terminated = host_.was_terminated();
  finish_history(!was_terminated && !is_server);
  host_.note(output.end);
  if (is_server && progress_.is_member() && !ends_as_service(output)) host_.judge_exit(output);
  if (progress_.membership == Membership::Leaving) host_.restart_at(host_.now() + kRestartWhileLeaving.ns);
  remove_main();
  progress_.has_checked = setup_.is_tool;
  progress_.ended_commands += !is_server && !was_terminated && output.exit_code == 0 ? 1 : 0;
  // The status of a test suite that is cut short is no verdict. The run is unknown instead.
  const bool is_excused = was_terminated && (output.exit_code == 128 + SIGTERM ||
                                             (progress_.was_cut_short && run_.is_only_judge(progress_)));
  if (!is_server && output.exit_code != 0 && !is_excused)
    host_.fail_property(kExitStatusProperty, kExitStatusRule.name,
                        (setup_.is_tool ? "ran the check, which " : "") + output.end,
                        progress_.last_words() + progress_.gaps.text());
}

/// Returns whether the rules of a Compose service excuse the exit.
bool ClusterHost::ends_as_service(const ProcessOutput& output) {
  if (!setup_.container || host_.was_terminated() || host_.may_leave()) return false;
  if (output.exit_code == 0 && setup_.service.may_finish) {
    run_.finish_service(index_);
    return true;
  }
  // A fault has spoilt `docker compose up`, so the operator runs it again.
  if (setup_.restart_delay || run_.phase() != Phase::Starting || run_.sites.quiet_from() == SimTime{})
    return false;
  host_.restart_at(host_.now() + kLiveRetryDelay.ns);
  return true;
}

void ClusterHost::on_client_end(const ProcessOutput& output) {
  host_.note(output.end);
  if (!progress_.has_answered && progress_.start_count >= kSilentClientStartsMax)
    throw CannotSimulate(fmt::format("the client of {} is at fault: it has never answered, and {} again{}{}",
                                     setup_.name, output.end, progress_.last_words(), progress_.gaps.text()));
  client_.on_end("the client " + output.end);
  remove_main();
  progress_.is_done = false;
  host_.restart_at(host_.now() + kClientRestartDelay.ns);
}

void ClusterHost::on_side_end(const ProcessOutput& output) {
  const bool has_seen_disk_error = host_.machine().command(Slot::kSide)->has_seen_disk_error();
  host_.machine().remove(Slot::kSide);
  if (action_command_ == ActionCommand::Running) return on_action_end(output, has_seen_disk_error);
  if (host_.is_probing_leader()) return host_.end_leader_probe(output);
  progress_.is_done = host_.end_readiness_check(output);
}

/// Between its actions.
void ClusterHost::direct_tool() {
  progress_.is_done =
      run_.phase() < Phase::Driving || run_.was_setup_interrupted() || progress_.next_action() == nullptr;
  if (run_.phase() != Phase::Checking || run_.was_setup_interrupted() || progress_.has_checked ||
      host_.is_running())
    return;
  host_.note("runs the check: " + excerpt(setup_.command, 300));
  host_.start(setup_.command, {.count = 1, .follows_interruption = progress_.was_action_interrupted});
}

/// Null if the next one must wait, or if there is none.
const OperatorAction* ClusterHost::due_action() {
  const PlannedAction* const next = progress_.next_action();
  if (next == nullptr || run_.faults_begin() == kSimNever || run_.was_setup_interrupted()) return nullptr;
  const Duration left = run_.faults_begin() + next->at - run_.now();
  if (left.ns > 0) host_.wake_by(host_.now() + left.ns);
  return left.ns <= 0 && run_.is_turn_of(*next) ? next->action : nullptr;
}

/// Returns whether it is complete.
bool ClusterHost::perform_action(const OperatorAction& action) {
  run_.begin_action(index_);
  if (!action.is_live) {
    progress_.is_done = false;
    stop_main();
    if (host_.is_running()) return false;
    if (sites_.on_interruption("was stopped by an action")) step_.is_stopped_by_action = true;
  }
  if (!action.command.empty() && action_command_ != ActionCommand::Done) {
    run_action_command(action);
    return false;
  }
  action_command_ = ActionCommand::NotRun;
  run_.complete_action(index_);
  return true;
}

void ClusterHost::run_action_command(const OperatorAction& action) {
  if (action_command_ == ActionCommand::Running && host_.now() >= give_up_action_at_) {
    host_.note("the action is killed, because it has not ended in time");
    host_.machine().remove(Slot::kSide);
    end_action(true);
  }
  if (action_command_ == ActionCommand::Running) return;
  if (host_.now() < retry_action_at_) return host_.wake_by(retry_action_at_);
  host_.note("an operator runs: " + excerpt(action.command, 300));
  // The sites of a live command would be taken for those of the server beside it.
  host_.start_beside(action.command, {.count = progress_.start_count,
                                      .sites = action.is_live ? nullptr : sites_.observer(),
                                      .follows_interruption = progress_.was_action_interrupted,
                                      .holds = action.is_live && !setup_.is_tool ? nullptr : holds_});
  sites_.take_struck_request();
  action_command_ = ActionCommand::Running;
  progress_.is_in_action = true;
  // A fault may leave it waiting for ever.
  give_up_action_at_ =
      action.is_live && run_.phase() == Phase::Driving ? host_.now() + kLiveAttemptTime.ns : kNoDeadline;
}

/// On a server's host an interrupted command starts over. On `tool`, what it has left is to be checked.
void ClusterHost::end_action(bool is_interrupted) {
  progress_.is_in_action = false;
  progress_.was_action_interrupted = is_interrupted;
  action_command_ = is_interrupted || setup_.is_tool ? ActionCommand::NotRun : ActionCommand::Done;
  if (setup_.is_tool) run_.complete_action(index_);
}

void ClusterHost::on_action_end(const ProcessOutput& output, bool has_seen_disk_error) {
  const bool has_failed = output.exit_code != 0;
  const bool is_live = progress_.next_action()->action->is_live;
  const bool is_excused = is_live || has_seen_disk_error || sites_.take_struck_request() ||
                          (setup_.is_tool && run_.was_service_interrupted());
  if (has_failed && is_excused)
    host_.note(
        fmt::format("the action {}{}", output.end, is_live ? ", and is tried again" : " after a fault"));
  if (has_failed && !is_excused)
    host_.fail(kExitStatusRule.name, "ran an action that " + output.end, progress_.last_words());
  if (setup_.is_tool) sites_.end_action(!has_failed);
  if (has_failed && !setup_.is_tool)
    retry_action_at_ = host_.now() + (is_live ? kLiveRetryDelay : kActionRetryDelay).ns;
  end_action(has_failed && is_excused);
}

}  // namespace pawl::sim::external
