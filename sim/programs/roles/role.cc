#include "sim/programs/roles/role.h"

#include <fmt/format.h>

#include <algorithm>

#include "sim/base/strings.h"
#include "sim/linux/base/text.h"

namespace pawl::sim::external {
namespace {

/// How often a host whose commands depend on the phase of the run looks at it.
constexpr Duration kPhasePoll = milliseconds(100);
/// Programs that talk to each other on one host take so many turns before time must pass.
constexpr int kRoundsPerStep = 16;
/// The statuses with which a shell says that it could not run a command.
constexpr int kNotExecutable = 126;
constexpr int kNotFound = 127;

}  // namespace

std::unique_ptr<Role> make_role(const Role::Boot& boot) {
  const HostSetup& host = boot.run.cluster.hosts[boot.index];
  switch (host.role) {
    using enum HostSetup::Role;
    case Server:
      return host.node ? make_node_role(boot) : host.is_tool ? make_tool_role(boot) : make_server_role(boot);
    case Driver: return host.is_client ? make_client_role(boot) : make_driver_role(boot);
    case Services: return make_services_role(boot);
    case Properties: return make_properties_role(boot);
    case Setup:
    case Check: break;
  }
  return make_command_role(boot);
}

Role::Role(const Boot& boot)
    : run_(boot.run),
      index_(boot.index),
      setup_(run_.cluster.hosts[index_]),
      state_(run_.hosts[index_]),
      host_({run_.cluster, run_.host_options, state_, run_.record, boot.choices, run_.shared_root}, index_,
            boot.life, boot.image),
      faults_(run_, index_, host_),
      holds_(run_.holds.of_host(index_, boot.choices)) {
  PAWL_CHECK(state_.machine == nullptr);
  state_.machine = &host_.machine();
  host_.machine().set_debugger(state_.debugger);
  host_.machine().choices().set_busy_loops(run_.holds.busy_loops());
  record_losses(boot.image.losses);
  abandon_calls();
}

Role::~Role() {
  run_.faults.on_kill(index_);
  state_.machine = nullptr;
  if (setup_.role == HostSetup::Role::Server) state_.is_done = false;
  run_.leaders.on_resign(index_);
}

bool Role::leads() const {
  return host_.standing().leads || std::ranges::count(run_.leaders.leaders(), index_) > 0;
}

UnsyncedChanges Role::unsynced() {
  UnsyncedChanges changes = host_.unsynced();
  faults_.decide_survivors(changes);
  // A real host would have had the scenario's files long before.
  if (!host_.machine().has_durable_files()) changes.survivors = Survivors::All;
  return changes;
}

void Role::receive(HostId, Traffic traffic, Instant now) {
  if (auto& segment = std::get<Segment>(traffic); !faults_.holds(segment)) deliver(std::move(segment), now);
}

void Role::deliver(Segment segment, Instant now) {
  if (!faults_.before_arrival(segment)) return;
  const std::uint32_t from = host_with_ip(segment.sender.local.ip);
  if (setup_.role == HostSetup::Role::Driver && from < run_.cluster.server_count && !segment.bytes.empty()) {
    run_.traffic.bytes_to_drivers += segment.bytes.size();
    run_.service.on_reply(setup_.name, from, run_.now());
  }
  host_.machine().network().receive(std::move(segment), now.ns + kHostUptime.ns);
}

void Role::reset_connections_with(HostId peer) {
  host_.machine().network().reset_connections_with(static_cast<std::uint32_t>(peer.value - 1));
}

void Role::fail_syncs() {
  const std::vector<Loss> losses = host_.machine().fail_syncs();
  record_losses(losses, StruckFault::kOfFailedSync);
  for (const Loss& loss : losses) host_.note(loss.text);
}

void Role::record_losses(std::span<const Loss> losses, int suspicion) {
  for (const Loss& loss : losses)
    run_.record.add(StruckFault{.source = StruckFault::Source::Loss,
                                .at = run_.now(),
                                .text = setup_.name + ' ' + single_line(loss.text),
                                .suspicion = loss.was_syncing ? 0
                                             : loss.is_minor  ? 1
                                                              : suspicion,
                                .file = loss.path.empty() ? "" : setup_.name + ' ' + loss.path});
}

void Role::kill_process(Instant restart_at) {
  run_.faults.on_kill(index_);
  faults_.on_interruption("was killed");
  kill_programs(restart_at);
}

void Role::kill_programs(Instant restart_at) {
  if (host_.is_running() || state_.action_command == HostState::ActionCommand::Running)
    host_.note("its process is killed");
  faults_.end_pause();
  host_.kill_programs(restart_at);
  abandon_calls();
  on_killed();
}

RoleStep Role::step(Now now) {
  if (const std::string& reason = run_.record.events().end.unsupported; !reason.empty())
    throw CannotSimulate(reason);
  HostMachine& machine = host_.machine();
  host_.begin_step(now);
  const bool are_faults_on =
      run_.phase() == Phase::Driving && run_.now() >= run_.faults.begin() && !run_.faults.is_quiet();
  if (run_.faults.is_healing()) host_.end_downtime();
  machine.choices().set_stalls(are_faults_on ? run_.style.stalls : StallRate{});
  if (run_.style.is_synced && setup_.role == HostSetup::Role::Server && run_.phase() == Phase::Driving &&
      !std::exchange(state_.has_synced, true))
    machine.write_back();
  faults_.heal();
  for (Segment& segment : faults_.take_released()) deliver(std::move(segment), now.monotonic);
  if (are_faults_on && !run_.description.empty()) host_.note(std::exchange(run_.description, {}));
  const std::size_t holds_before = holds_ != nullptr ? holds_->holds().size() : 0;
  if (holds_ != nullptr) holds_->begin_step(run_.now().ns, are_faults_on);
  faults_.before_turns();
  if (!faults_.is_halted()) run_commands();
  faults_.after_turns();
  if (faults_.is_stopped()) {
    machine.exchange();
    host_.wake_by(machine.network().deadline());
  }
  if (holds_ != nullptr) step_.holds = std::span(holds_->holds()).subspan(holds_before);
  send_segments();
  step_.write = machine.directory().take_write();
  carry_out_site_faults(now.monotonic);
  if (!faults_.is_halted()) host_.wake_by(machine.wake_at());
  if (setup_.is_networked() && !is_steady()) host_.wake_by(host_.now() + kPhasePoll.ns);
  step_.host = host_.end_step();
  if (step_.host.quiet_time) run_.faults.keep_quiet(*step_.host.quiet_time);
  for (const std::uint64_t term : step_.host.terms_led)
    if (const std::uint32_t first =
            run_.leaders.first_leader_of(run_.cluster.first_of_block(index_).name, term, index_);
        first != index_)
      run_.record.fail(
          {Obligation::Kind::Rule, std::string(kElectionSafetyRule.name)},
          {std::string(kElectionSafetyRule.name), fmt::format("two leaders of term {}: {} and {}", term,
                                                              run_.cluster.hosts[first].name, setup_.name)});
  const std::uint64_t failovers_before = run_.leaders.failover_count();
  if (step_.host.leads == true)
    run_.leaders.on_lead(run_.cluster.group_of(index_), index_, run_.now() >= run_.faults.begin());
  if (run_.leaders.failover_count() > failovers_before) run_.faults.on_failover();
  if (step_.host.leads == false) run_.leaders.on_resign(index_);
  return std::exchange(step_, {});
}

/// A restart has its own timer.
bool Role::is_steady() {
  return run_.phases.is_steady() &&
         (!host_.is_running() || (!host_.was_terminated() && setup_.leader.command.empty()));
}

void Role::run_commands() {
  for (int round = 0;; ++round) {
    if (!faults_.is_halted()) direct();
    host_.machine().exchange();
    if (round == kRoundsPerStep) break;
    bool has_run = state_.run_users_command && state_.run_users_command(host_);
    for (std::size_t slot = 0; slot < host_.machine().slot_count(); ++slot)
      if (slot != Slot::kUser) has_run = run(static_cast<Slot>(slot)) || has_run;
    if (!has_run) break;
  }
}

/// Returns false if the command in this slot had nothing to do.
bool Role::run(Slot slot) {
  const std::optional<Output> output = faults_.is_halted() ? std::nullopt : host_.run(slot);
  if (!output) return false;
  const ProcessOutput& process = output->process;
  for (const ProcessOutput::Report& report : process.reports) {
    if ((run_.cluster.model.empty() && run_.cluster.properties.empty()) || run_.cluster.workload)
      throw CannotSimulate(setup_.name + " writes to $PAWL_HISTORY, but no driver block names a model");
    run_.traffic.history.append(setup_.name, report.bytes, run_.now());
  }
  pass_history_events();
  if (slot == Slot::kMain) run_.faults.on_log(index_, output->log);
  if (host_.machine().is_in_background(slot)) {
    if (!process.end.empty()) host_.machine().remove(slot);
    return true;
  }
  on_output(slot, *output);
  if (process.end.empty()) return true;
  refuse_wrong_command(*output);
  on_end(slot, process);
  return true;
}

void Role::refuse_wrong_command(const Output& output) {
  const ProcessOutput& process = output.process;
  if ((process.exit_code == kNotFound || process.exit_code == kNotExecutable) &&
      run_.faults.stop_count(index_) == 0)
    throw CannotSimulate(
        fmt::format("a command of {} {}{}", setup_.name, process.end,
                    output.log.empty() ? state_.last_words() : ": " + excerpt(output.log.back(), 300)));
}

void Role::send_segments() {
  std::vector<Segment> segments = host_.take_segments();
  faults_.on_sent(segments);
  for (Segment& segment : segments) {
    const std::uint32_t to = host_with_ip(segment.sender.remote.ip);
    if (segment.kind == Segment::Kind::SynAck) ++run_.traffic.connection_count;
    if (segment.kind == Segment::Kind::Syn) run_.faults.on_connect(index_, to, segment.sender.remote.port);
    const bool is_request = segment.kind == Segment::Kind::Syn || !segment.bytes.empty();
    if (is_request && setup_.role == HostSetup::Role::Driver && to < run_.cluster.server_count)
      run_.service.on_request(setup_.name, to, run_.now());
    step_.sent.emplace_back(HostId{to + 1U}, std::move(segment));
  }
}

/// What the programs have sent and begun to sync before the site has left the host by now.
void Role::carry_out_site_faults(Instant now) {
  step_.site_faults = faults_.take_hits();
  if (const auto down = faults_.take_kill()) {
    kill_programs(now + *down);
    host_.wake_by(host_.now());
  }
  host_.wake_at(faults_.heal());
  if (!faults_.power_cut()) return;
  step_.power_cut = faults_.power_cut()->lasts;
  state_.is_done = false;
}

bool Role::keep_running() {
  const bool is_server = setup_.role == HostSetup::Role::Server;
  if (host_.keep_running(state_.command, is_server ? faults_.observer() : nullptr, holds_) && is_server)
    run_.service.on_server_start(run_.now());
  return host_.is_running();
}

void Role::write_input(const std::string& lines) {
  if (!lines.empty()) host_.machine().command(Slot::kMain)->disturb().write_input(lines);
}

bool Role::stop() {
  if (host_.is_running() && !host_.was_terminated() && !prepare_stop()) return false;
  if (host_.stop()) {
    finish_history(false);
    host_.remove();
  }
  return !host_.is_running();
}

void Role::end_command(const ProcessOutput& output, const std::string& what, bool was_disturbed) {
  const CommandEnd end{output.exit_code, host_.was_terminated(), was_disturbed};
  finish_history(!end.was_terminated);
  host_.note(output.end);
  host_.remove();
  if (status_of(end) == ExitStatus::Failed) host_.fail_by_exit(command_obligation(setup_), what);
  if (status_of(end) != ExitStatus::Succeeded) return;
  ++state_.ended_commands;
  run_.record.add({Observation::Type::Watched, command_obligation(setup_)});
}

void Role::pass_history_events() {
  for (const CallEvent& event : run_.traffic.history.take_events())
    if (setup_.role == HostSetup::Role::Driver) run_.service.on_call(setup_.name, event, run_.now());
  for (ToldCall& call : run_.traffic.history.take_ended_calls())
    if (!run_.cluster.properties.empty()) run_.traffic.told_calls.push_back(std::move(call));
}

void Role::finish_history(bool has_ended_by_itself) {
  const std::string cut = run_.traffic.history.finish(setup_.name, run_.now());
  pass_history_events();
  if (cut.empty()) return;
  const std::string what =
      "left an unfinished line in $PAWL_HISTORY, which does not count: " + excerpt(cut, 200);
  host_.note(what);
  if (has_ended_by_itself)
    run_.record.add({Observation::Type::Unobserved, {Obligation::Kind::History}, setup_.name + ' ' + what});
}

void Role::abandon_calls() {
  run_.traffic.history.abandon(setup_.name, run_.now());
  run_.service.on_driver_end(setup_.name);
}

}  // namespace pawl::sim::external
