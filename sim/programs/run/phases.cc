#include "sim/programs/run/phases.h"

#include <fmt/format.h>
#include <fmt/ranges.h>

#include <algorithm>
#include <span>

#include "core/base/check.h"
#include "sim/linux/base/text.h"
#include "sim/programs/containers/unprotected_data.h"
#include "sim/programs/run/run_parts.h"

namespace pawl::sim::external {
namespace {

constexpr Duration kLoadAfterSiteFault = seconds(1);

}  // namespace

RunPhases::RunPhases(RunParts& run) : run_(run) {
  for (std::uint32_t i = 0; i < run.hosts.size(); ++i) {
    run.hosts[i].command = run.cluster.hosts[i].command;
    if (run.members.duty_of(i) != MemberDuty::Serves) run.service.excuse(i);
  }
}

Duration RunPhases::plan(Duration warmup, Duration length) {
  warmup_ = warmup;
  if (!run_.style.is_paced) return length;
  paced_length_ = length;
  run_.service.stop_clock_in_outages(run_.cluster.mix.pace_wait);
  return length + run_.cluster.mix.pace_wait;
}

void RunPhases::advance() {
  if (is_frozen_) return;
  if (phase_ == Phase::Starting && await_setup_complete()) await(HostSetup::Role::Server, Phase::Setup);
  if (phase_ == Phase::Setup && await_test_command()) await(HostSetup::Role::Setup, Phase::Driving);
  if (phase_ == Phase::Driving && run_.style.is_trial_of_failovers) run_.failovers.advance();
  if (phase_ == Phase::Recovering) {
    const std::optional<std::uint32_t> acting = run_.faults.host_in_turn();
    acting ? await_actions(*acting) : await(HostSetup::Role::Server, Phase::Serving);
  }
  if (phase_ == Phase::Serving) await_service();
  if (phase_ == Phase::StoppingMembers && run_.stops.advance()) enter(Phase::Recovered);
  if (phase_ == Phase::Finishing) await_ends_of_drivers();
  if (phase_ == Phase::Stopping) await(HostSetup::Role::Driver, Phase::Judging);
  if (phase_ == Phase::Judging && !first_unfinished_host(HostSetup::Role::Properties)) enter(Phase::Checking);
  if (phase_ == Phase::Checking && await_test_command()) await(HostSetup::Role::Check, Phase::Done);
}

void RunPhases::begin_recovery() {
  for (HostState& host : std::span(run_.hosts).first(run_.cluster.server_count)) host.is_done = false;
  run_.service.end_faults(run_.faults.first_interruption(), run_.now());
  run_.requests.end_faults(run_.faults.first_interruption(), run_.now());
  enter(Phase::Recovering);
}

void RunPhases::end_drivers() {
  enter(Phase::Finishing);
  await_ends_of_drivers();
}

void RunPhases::enter(Phase phase) {
  PAWL_CHECK(phase > phase_);
  phase_ = phase;
  has_news_ = true;
  phase_began_ = run_.now();
  run_.faults.enter(phase);
  run_.composer.enter(phase);
  for (std::uint32_t i = 0; i < run_.hosts.size() && phase == Phase::Setup; ++i)
    if (HostMachine* const machine = run_.hosts[i].machine;
        (run_.cluster.hosts[i].has_test_commands ||
         (run_.cluster.drives_itself && run_.hosts[i].has_completed_setup)) &&
        machine != nullptr && !machine->network().is_listening(0))
      run_.members.set_only_client(i);
  if (phase == Phase::Serving) run_.service.begin_serving(run_.now());
  if (phase == Phase::Serving) run_.requests.begin_serving(run_.now());
  if (phase == Phase::Recovered) recovered_at_ = run_.now();
  if (phase != Phase::Driving) return;
  run_.faults.begin_at(run_.now() + warmup_);
  run_.service.begin_faults(run_.faults.begin());
}

bool RunPhases::await_setup_complete() {
  if ((!run_.composer.is_used() && !run_.cluster.drives_itself) ||
      first_unfinished_host(HostSetup::Role::Server) ||
      std::ranges::any_of(run_.hosts, &HostRecord::has_completed_setup))
    return true;
  started_at_ = std::min(started_at_, run_.now());
  if (run_.now() < std::max(started_at_, run_.faults.sites_end()) + run_.times.recovery) return false;
  // Only a test template depends on that message.
  if (run_.cluster.drives_itself) return true;
  constexpr const char* kWhat = "no program sent setup_complete";
  run_.record.fail({Obligation::Kind::Service},
                   {.oracle = std::string(oracle::kRecovery),
                    .detail = fmt::format("{} within {} ms, and the test template waits for that", kWhat,
                                          in_ms(run_.times.recovery)),
                    .about = kWhat});
  return true;
}

bool RunPhases::await_test_command() {
  const TestCommand* const command = run_.faults.was_setup_interrupted() ? nullptr : run_.composer.awaited();
  if (command == nullptr) return true;
  if (run_.now() < phase_began_ + run_.times.command()) return false;
  Violation violation =
      lateness(command->host, kExitStatusRule.name, command->name + " did not end", run_.times.command());
  violation.detail = fmt::format("{} within {} ms", violation.about, in_ms(run_.times.command()));
  run_.record.fail({Obligation::Kind::Command, command->name}, std::move(violation));
  return true;
}

void RunPhases::await(HostSetup::Role role, Phase next) {
  // A server counts as ready only once the last fault at a site is over, and has its whole time from then on.
  const SimTime since = role == HostSetup::Role::Server
                            ? std::max({phase_began_, run_.faults.sites_end(), run_.faults.actions_end()})
                            : phase_began_;
  if (run_.now() < since) return;
  const std::optional<std::size_t> late = first_unfinished_host(role);
  if (!late) return enter(next);
  const HostSetup& host = run_.cluster.hosts[*late];
  if (run_.now() < since + time_of(host)) return;
  const auto index = static_cast<std::uint32_t>(*late);
  if (HostState& state = run_.hosts[index]; phase_ == Phase::Recovering && state.has_exited_after_fault &&
                                            !state.is_periodic && run_.endings.ends_without_faults(index)) {
    state.is_periodic = state.is_done = true;
    return;
  }
  if (role == HostSetup::Role::Server && !host.is_tool)
    fail_late_server(index);
  else
    run_.record.fail(command_obligation(host),
                     lateness(index, kExitStatusRule.name, "did not end", time_of(host)));
  enter(next);
}

void RunPhases::fail_late_server(std::uint32_t server) {
  const HostState& state = run_.hosts[server];
  const char* const what = phase_ == Phase::Starting      ? "did not become ready"
                           : state.has_exited_after_fault ? "kept exiting, and did not become ready again"
                                                          : "did not become ready again";
  Violation violation = lateness(server, oracle::kRecovery, what, time_of(run_.cluster.hosts[server]));
  add_last_error(violation, state);
  fail_member(server, std::move(violation));
}

void RunPhases::fail_unhealthy(std::uint32_t server) {
  Violation violation = violation_of_host(run_.cluster.hosts[server], run_.hosts[server], oracle::kRecovery,
                                          "did not become ready");
  add_last_error(violation, run_.hosts[server]);
  violation.detail += " before its health check had used up its retries, so `docker compose up` would fail";
  fail_member(server, std::move(violation));
}

void RunPhases::fail_gone(std::uint32_t server) {
  Violation violation =
      violation_of_host(run_.cluster.hosts[server], run_.hosts[server], oracle::kRecovery, "is gone");
  violation.detail += ": it exited with status 0 after a fault, and keeps running in a run without faults";
  violation.advice = "let it retry, or give it `restart: always`";
  fail_member(server, std::move(violation));
}

void RunPhases::fail_member(std::uint32_t server, Violation violation) {
  if (const std::string& printed = run_.hosts[server].check_output; !printed.empty())
    violation.output += "; its readiness check printed: " + printed;
  run_.record.fail({Obligation::Kind::Member, run_.cluster.hosts[server].name}, std::move(violation));
}

void RunPhases::await_actions(std::uint32_t host) {
  const SimTime deadline =
      std::max({phase_began_, run_.faults.sites_end(), run_.faults.actions_end()}) + run_.times.command();
  if (run_.now() < deadline || run_.now() < deadline + run_.holds.held_time()) return;
  Violation violation =
      lateness(host, kExitStatusRule.name, "did not complete its action", run_.times.command());
  violation.detail += " after the faults: " + excerpt(run_.faults.next_action(host)->command, 100);
  run_.record.fail(command_obligation(run_.cluster.hosts[host]), std::move(violation));
  enter(Phase::Serving);
}

/// Drivers that have all ended by themselves have said what they need.
void RunPhases::await_service() {
  if (!is_driven() || is_service_excused_ || !run_.record.findings().is_enabled(oracle::kRecovery))
    return enter(Phase::Recovered);
  const std::optional<ServiceWatch::Failure> failure = run_.service.failure(run_.now());
  const std::optional<RequestWatch::Failure> request =
      failure ? std::nullopt : run_.requests.failure(run_.now());
  if (!failure && !request &&
      !(run_.service.has_seen_enough(run_.now()) && run_.requests.has_seen_enough(run_.now())))
    return;
  // A fault at a site may come before the first answer of the run, and the time of the faults may end soon
  // after.
  if (!run_.service.has_replied() && run_.faults.sites_end() > SimTime{} &&
      run_.now() < phase_began_ + run_.times.recovery)
    return;
  for (std::size_t i = 0; i < run_.hosts.size(); ++i)
    if (run_.cluster.hosts[i].role == HostSetup::Role::Driver && !run_.hosts[i].is_done)
      judged_drivers_ += (judged_drivers_.empty() ? "" : ", ") + run_.cluster.hosts[i].name;
  if (failure) {
    // If no single member is at fault, the server with the most errors in its log is quoted.
    const auto servers = std::span(run_.hosts).first(run_.cluster.server_count);
    const auto loudest = std::ranges::max_element(
        servers, {}, [](const HostState& host) { return host.recent_errors.size(); });
    const std::size_t index = failure->member.value_or(static_cast<std::uint32_t>(loudest - servers.begin()));
    const HostSetup& host = run_.cluster.hosts[index];
    Violation violation = violation_of_host(host, run_.hosts[index], oracle::kRecovery, failure->about);
    violation.detail = failure->member ? host.name + ' ' + failure->detail
                                       : fmt::format("{}; {} is running", failure->detail, host.name);
    violation.advice = failure->member ? "if it need not serve again, name it in `may_stay_passive`" : "";
    run_.record.fail(failure->member ? Obligation{Obligation::Kind::Member, host.name}
                                     : Obligation{Obligation::Kind::Service},
                     std::move(violation));
  }
  if (request) {
    Violation violation = violation_of_host(run_.cluster.hosts[request->called], run_.hosts[request->called],
                                            oracle::kRecovery, request->about);
    violation.detail = request->detail;
    run_.record.fail({Obligation::Kind::Service}, std::move(violation));
  }
  enter(!failure && !request && run_.stops.begin() ? Phase::StoppingMembers : Phase::Recovered);
}

void RunPhases::await_ends_of_drivers() {
  if (run_.composer.awaited() != nullptr && run_.now() < phase_began_ + run_.times.command()) return;
  std::vector<std::size_t> unfinished;
  for (std::size_t i = 0; i < run_.hosts.size(); ++i) {
    const HostSetup& host = run_.cluster.hosts[i];
    if (host.role != HostSetup::Role::Driver || host.is_endless || run_.hosts[i].is_done) continue;
    if (run_.now() < phase_began_ + time_of(host)) return;
    unfinished.push_back(i);
  }
  for (const std::size_t i : unfinished) run_.hosts[i].was_cut_short = true;
  enter(Phase::Stopping);
}

void RunPhases::record_gaps() {
  using enum Obligation::Kind;
  const bool has_run_commands = !run_.faults.was_setup_interrupted();
  if (has_run_commands && run_.cluster.driver_count > 0 && !run_.service.has_replied())
    leave_unjudged(
        {Calls},
        fmt::format("no server answered a driver, so the run proves nothing; {} is the first server{}{}",
                    run_.cluster.hosts.front().name, run_.hosts.front().last_words(),
                    run_.hosts.front().gaps.text()));
  for (std::size_t i = 0; i < run_.hosts.size(); ++i) {
    const HostSetup& host = run_.cluster.hosts[i];
    if (run_.hosts[i].was_cut_short && !host.has_model)
      leave_unjudged(
          {Driver, host.name},
          fmt::format("{} was cut short {} ms after the servers had recovered, so its exit status is not "
                      "known; give its block a larger `timeout_ms`, or `endless: true` if it is only load{}",
                      host.name, in_ms(time_of(host)), run_.hosts[i].last_words()));
    if (run_.hosts[i].unfinished_assertions > 0)
      leave_unjudged(
          {Rule, "assertions arrive whole"},
          fmt::format(
              "{} left an unfinished message in {}, so assertions may be lost; flush the file after each one",
              host.name, kAssertionsPath));
  }
  for (std::uint32_t i = 0; i < run_.cluster.server_count; ++i) record_unprotected_data(i);
  for (const TestCommand* const command : run_.composer.prevented())
    run_.record.add({Observation::Type::Required, {Property, command->property()}});
  if (has_run_commands)
    leave_unjudged({Command, "the test template"},
                   run_.composer.doubt(std::ranges::any_of(run_.hosts, &HostRecord::has_asserted)));
  if (const auto fault = run_.faults.pending())
    leave_unjudged(
        {Fault},
        fmt::format(
            "{} never struck, because the run did not make that visit or the fault does not apply to it; the "
            "sites of a program change when it is rebuilt or its requests change",
            site_fault_text(*fault)));
  if (!judged_drivers_.empty())
    leave_unjudged({Service}, run_.service.doubt(judged_drivers_, run_.faults.first_timed()));
}

void RunPhases::record_unprotected_data(std::uint32_t server) {
  const HostSetup& host = run_.cluster.hosts[server];
  const std::shared_ptr<ContainerRoot>& root = run_.hosts[server].container_root;
  if (!root || !run_.faults.plans_power_cuts(server)) return;
  const std::vector<std::string> directories = unprotected_directories(root->files());
  if (directories.empty()) return;
  const std::string field = directories_field(directories);
  const std::string remedy =
      directories.front() == "/"  ? "let it keep them in a directory, and make that a volume"
      : host.service.name.empty() ? fmt::format("add `{}` to its block", field)
                                  : fmt::format("add this line to the scenario: server {{ hosts: {:?} {} }}",
                                                host.service.name, field);
  leave_unjudged(
      {Obligation::Kind::Fault, host.name},
      fmt::format("{} syncs files in {}, outside all volumes, where no power cut can take anything; {}",
                  host.name, fmt::join(directories, " and "), remedy));
}

/// An empty reason says that nothing is missing.
void RunPhases::leave_unjudged(Obligation obligation, const std::string& reason) {
  if (!reason.empty()) run_.record.add({Observation::Type::Unobserved, std::move(obligation), reason});
}

Violation RunPhases::lateness(std::size_t host, std::string_view oracle, const std::string& what,
                              Duration time) const {
  Violation violation = violation_of_host(run_.cluster.hosts[host], run_.hosts[host], oracle, what);
  violation.detail += fmt::format(" within {} ms", in_ms(time));
  return violation;
}

bool RunPhases::has_nothing_to_drive() const {
  const FaultScheduler& faults = run_.faults;
  if (faults.was_setup_interrupted() ||
      (paced_length_ && run_.service.fault_time(run_.now()) >= *paced_length_))
    return true;
  if (faults.has_actions_left() || run_.cluster.drives_itself || run_.style.is_trial_of_endings) return false;
  // Drivers that write a history can be stopped at any time. Others may have to reach their end.
  const bool has_history = run_.cluster.workload || !run_.cluster.model.empty();
  if (has_history && faults.has_given_faults() && !faults.pending() &&
      run_.now() >= faults.sites_end() + kLoadAfterSiteFault)
    return true;
  return has_load_ended_ || (!is_driven() && !run_.composer.has_load());
}

bool RunPhases::take_news() {
  const bool have_members_changed = run_.members.take_news();
  const bool have_stops_changed = run_.stops.take_news();
  const bool have_faults_ended = run_.faults.take_news();
  return std::exchange(has_news_, false) || have_faults_ended || have_members_changed || have_stops_changed;
}

bool RunPhases::is_steady() const {
  // A crash waits up to 2 s for a step that fits its aim, and then strikes in the next one.
  constexpr Duration kAimingTime = milliseconds(2'100);
  if (const auto last = run_.faults.last_fault(); last && run_.now() < *last + kAimingTime) return false;
  if (phase_ == Phase::Driving)
    return run_.now() >= run_.faults.begin() && !run_.faults.has_given_faults() &&
           !run_.style.is_trial_of_failovers;
  return phase_ == Phase::Finishing || phase_ == Phase::Judging || phase_ == Phase::Done;
}

Duration RunPhases::time_to_next_look() const {
  constexpr Duration kUsual = milliseconds(50);
  if (phase_ != Phase::Finishing && phase_ != Phase::Judging) return kUsual;
  // Drivers may have hours to reach their end.
  Duration time = nanoseconds((run_.now() - phase_began_).ns / 64);
  for (const HostSetup& host : run_.cluster.hosts)
    if (const Duration left = phase_began_ + time_of(host) - run_.now(); left.ns > 0)
      time = std::min(time, left);
  return std::max(kUsual, time);
}

SimTime RunPhases::calm_since() const {
  const auto servers = std::span(run_.hosts).first(run_.cluster.server_count);
  for (std::uint32_t i = 0; i < servers.size(); ++i)
    if (!servers[i].is_done && run_.members.is_member(i) && !run_.cluster.hosts[i].is_tool) return kSimNever;
  // Nothing shows when the effects of a fault are over, until the run has seen the service recover.
  const bool was_disturbed =
      !run_.record.events().faults.empty() || run_.faults.has_begun_action() ||
      run_.style.has_background_faults || run_.holds.held_time().ns > 0 ||
      std::ranges::any_of(servers, [](const HostState& host) { return host.start_count > 1; });
  return was_disturbed ? recovered_at_ : SimTime{};
}

bool RunPhases::is_driven() const {
  return run_.cluster.workload || first_unfinished_host(HostSetup::Role::Driver);
}

std::optional<std::size_t> RunPhases::first_unfinished_host(HostSetup::Role role) const {
  for (std::size_t i = 0; i < run_.hosts.size(); ++i) {
    const HostSetup& host = run_.cluster.hosts[i];
    if (host.role == role && !run_.hosts[i].is_done && !host.node && run_.members.is_member(i)) return i;
    if (role == HostSetup::Role::Check && host.is_tool && !run_.hosts[i].has_checked &&
        !run_.faults.was_setup_interrupted())
      return i;
  }
  return std::nullopt;
}

Duration RunPhases::time_of(const HostSetup& host) const {
  if (phase_ == Phase::Starting) return run_.times.recovery + host.health_time;
  // A service may have to show that it keeps running.
  if (phase_ == Phase::Recovering)
    return run_.times.recovery + (host.service.name.empty() ? Duration{} : kHealthyRunTime);
  return phase_ == Phase::Stopping ? run_.times.command() : host.time_limit.value_or(run_.times.command());
}

}  // namespace pawl::sim::external
