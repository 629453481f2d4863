#include "sim/programs/run/phases.h"

#include <fmt/format.h>

#include <algorithm>
#include <span>

#include "core/base/check.h"
#include "sim/linux/base/text.h"

namespace pawl::sim::external {
namespace {

constexpr Duration kLoadAfterSiteFault = seconds(1);
/// The clients keep their pace for so long at both ends of an outage.
constexpr Duration kLoadWithinOutage = milliseconds(1'500);

}  // namespace

ClusterRun::ClusterRun(const Cluster& setup, const RunStyle& run_style,
                       std::span<const PlannedAction> actions, WaitingTimes times, Duration warmup)
    : cluster(setup),
      style(run_style),
      service(times, setup.workload.has_value()),
      times_(times),
      warmup_(warmup) {
  for (const HostSetup& host : cluster.hosts) hosts.emplace_back().command = host.command;
  for (const PlannedAction& planned : actions) hosts[planned.host].actions.push_back(planned);
  for (const OperatorAction& action : cluster.actions)
    for (const std::uint32_t server : action.adds) hosts[server].membership = Membership::Awaited;
  for (std::uint32_t i = 0; i < cluster.server_count; ++i)
    if (duty_of(i) != MemberDuty::Serves) service.excuse(i);
}

MemberDuty ClusterRun::duty_of(std::uint32_t server) const {
  bool joins = hosts[server].membership != Membership::Awaited;
  for (const HostProgress& host : hosts) {
    for (const PlannedAction& planned : host.actions) {
      if (std::ranges::count(planned.action->removes, server) > 0) return MemberDuty::Removed;
      joins = joins || std::ranges::count(planned.action->adds, server) > 0;
    }
  }
  if (!joins) return MemberDuty::Removed;
  const auto names_it = [&](const std::string& name) {
    return name == cluster.hosts[server].name || name == kEveryMember;
  };
  return std::ranges::any_of(cluster.passive_members, names_it) ? MemberDuty::MayStayPassive
                                                                : MemberDuty::Serves;
}

bool ClusterRun::has_nothing_to_drive() const {
  if (was_setup_interrupted_ || (paced_length_ && service.fault_time(now()) >= *paced_length_)) return true;
  if (std::ranges::any_of(hosts, [](const HostProgress& host) { return host.next_action() != nullptr; }))
    return false;
  // Drivers that write a history can be stopped at any time. Others may have to reach their end.
  const bool has_history = cluster.workload || !cluster.model.empty();
  if (has_history && sites.has_given_faults() && !sites.pending() &&
      now() >= sites.quiet_from() + kLoadAfterSiteFault)
    return true;
  return has_made_all_calls || (!is_driven() && !composer.has_load());
}

const HostSetup& ClusterRun::first_of_block(const HostSetup& host) const {
  return *(std::ranges::find(cluster.hosts, host.name, &HostSetup::name) - (host.index - 1));
}

std::string ClusterRun::group_of(const HostSetup& host) const {
  return host.leader.is_set() ? host.leader.log + '\n' + host.leader.command : first_of_block(host).name;
}

void ClusterRun::on_leader(const HostSetup& host, std::uint64_t term) {
  const std::string& first =
      leaders_by_term_.try_emplace({first_of_block(host).name, term}, host.name).first->second;
  if (first != host.name)
    findings_->violated(kElectionSafetyRule.name,
                        fmt::format("two leaders of term {}: {} and {}", term, first, host.name));
}

Duration ClusterRun::pace(Duration length) {
  paced_length_ = length;
  service.stop_clock_in_outages(cluster.mix.pace_wait);
  return length + cluster.mix.pace_wait;
}

bool ClusterRun::delays_faults() const {
  if (!last_fault_) return false;
  return style.kind == RunStyle::Kind::Outage ||
         (style.is_paced && service.is_recovering(*last_fault_, now()));
}

bool ClusterRun::is_lull() const {
  return style.kind == RunStyle::Kind::Outage && phase_ == Phase::Driving && last_fault_ &&
         now() > *last_fault_ + kLoadWithinOutage && now() + kLoadWithinOutage < *last_fault_ + style.outage;
}

void ClusterRun::on_site_fault(const HostSetup& host, SiteFaultKind kind) {
  // A fault of one reply takes no turn from the others.
  if (kind != SiteFaultKind::LoseReply && kind != SiteFaultKind::DelayReply) on_fault();
  was_setup_interrupted_ |= phase_ == Phase::Setup;
  was_service_interrupted_ |= phase_ > Phase::Setup && !host.is_tool;
  if (!host.is_tool) on_server_stop();
}

void ClusterRun::on_server_stop() {
  // A stop before the drivers have begun tells nothing about who serves.
  if (phase_ >= Phase::Driving) first_stop_ = std::min(first_stop_, now());
}

std::optional<std::size_t> ClusterRun::host_in_turn() const {
  const PlannedAction* first = nullptr;
  for (const HostProgress& host : hosts) {
    const auto left = std::span(host.actions).subspan(host.actions_done);
    const auto next =
        std::ranges::find_if(left, [](const PlannedAction& each) { return each.action->takes_turns(); });
    if (next != left.end() && (first == nullptr || next->turn < first->turn)) first = &*next;
  }
  return first == nullptr || was_setup_interrupted_ ? std::nullopt : std::optional<std::size_t>(first->host);
}

bool ClusterRun::is_turn_of(const PlannedAction& planned) const {
  return !planned.action->takes_turns() || host_in_turn() == planned.host;
}

void ClusterRun::begin_action(std::uint32_t host) {
  if (std::exchange(hosts[host].is_acting, true)) return;
  const OperatorAction& action = *hosts[host].next_action()->action;
  set_membership(action.removes, action.is_live ? Membership::Leaving : Membership::Removed);
  membership_changes_ += action.removes.empty() ? 0 : 1;
  if (!cluster.hosts[host].is_tool || !action.removes.empty()) on_server_stop();
}

void ClusterRun::complete_action(std::uint32_t host) {
  HostProgress& progress = hosts[host];
  const OperatorAction& action = *progress.next_action()->action;
  progress.is_acting = false;
  ++progress.actions_done;
  progress.stops_done += action.is_live ? 0 : 1;
  if (!action.restart_with.empty()) progress.command = action.restart_with;
  if (action.takes_turns()) last_action_end_ = now();
  if (action.is_live) set_membership(action.removes, Membership::Gone);
  set_membership(action.adds, Membership::Member);
  membership_changes_ += action.adds.empty() ? 0 : 1;
}

void ClusterRun::finish_service(std::uint32_t server) {
  set_membership({&server, 1}, Membership::Gone);
  service.excuse(server);
}

void ClusterRun::set_membership(std::span<const std::uint32_t> servers, Membership membership) {
  // No server comes back, and one that never came need not leave.
  for (const std::uint32_t server : servers) {
    has_news_ = true;
    Membership& own = hosts[server].membership;
    own = own == Membership::Awaited && membership != Membership::Member ? Membership::Gone
                                                                         : std::max(own, membership);
  }
}

void ClusterRun::advance() {
  if (phase_ == Phase::Starting && await_setup_complete()) await(HostSetup::Role::Server, Phase::Setup);
  if (phase_ == Phase::Setup && await_test_command()) await(HostSetup::Role::Setup, Phase::Driving);
  if (phase_ == Phase::Recovering)
    host_in_turn() ? await_actions() : await(HostSetup::Role::Server, Phase::Serving);
  if (phase_ == Phase::Serving) await_service();
  if (phase_ == Phase::Finishing) await_ends_of_drivers();
  if (phase_ == Phase::Stopping) await(HostSetup::Role::Driver, Phase::Judging);
  if (phase_ == Phase::Judging && !straggler(HostSetup::Role::Properties)) enter(Phase::Checking);
  if (phase_ == Phase::Checking && await_test_command()) await(HostSetup::Role::Check, Phase::Done);
}

bool ClusterRun::await_setup_complete() {
  if (!composer.is_used() || straggler(HostSetup::Role::Server) ||
      std::ranges::any_of(hosts, &HostRecord::has_completed_setup))
    return true;
  if (now() < std::max(phase_began_, sites.quiet_from()) + times_.recovery) return false;
  constexpr const char* kWhat = "no program sent setup_complete";
  findings_->violated(oracle::kRecovery,
                      fmt::format("{} within {} ms, and the test template waits for that", kWhat,
                                  times_.recovery.ns / milliseconds(1).ns),
                      kWhat);
  return true;
}

bool ClusterRun::await_test_command() {
  const TestCommand* const command = was_setup_interrupted_ ? nullptr : composer.awaited();
  if (command == nullptr) return true;
  if (now() < phase_began_ + times_.command()) return false;
  const std::string what = command->name + " did not end";
  findings_->violated(kExitStatusRule.name,
                      fmt::format("{} within {} ms{}", what, times_.command().ns / milliseconds(1).ns,
                                  hosts[command->host].last_words()),
                      what);
  return true;
}

bool ClusterRun::is_steady() const {
  // A crash waits up to 2 s for a step that fits its aim, and then strikes in the next one.
  constexpr Duration kAimingTime = milliseconds(2'100);
  if (last_fault_ && now() < *last_fault_ + kAimingTime) return false;
  if (phase_ == Phase::Driving) return now() >= faults_begin_ && !sites.has_given_faults();
  return phase_ == Phase::Finishing || phase_ == Phase::Judging || phase_ == Phase::Done;
}

Duration ClusterRun::time_to_next_look() const {
  constexpr Duration kUsual = milliseconds(50);
  if (phase_ != Phase::Finishing && phase_ != Phase::Judging) return kUsual;
  // Drivers may have hours to reach their end.
  Duration time = nanoseconds((now() - phase_began_).ns / 64);
  for (const HostSetup& host : cluster.hosts)
    if (const Duration left = phase_began_ + time_of(host) - now(); left.ns > 0) time = std::min(time, left);
  return std::max(kUsual, time);
}

void ClusterRun::begin_recovery() {
  stalls = {};
  for (HostProgress& host : std::span(hosts).first(cluster.server_count)) {
    host.is_done = false;
    // Recurring actions end with the faults.
    const auto waiting =
        host.actions.begin() + static_cast<std::ptrdiff_t>(host.actions_done + (host.is_acting ? 1 : 0));
    const auto recurs = [](const PlannedAction& planned) { return planned.action->every_ms.has_value(); };
    host.actions.erase(std::remove_if(waiting, host.actions.end(), recurs), host.actions.end());
  }
  service.end_faults(std::min(first_stop_, first_fault.value_or(kSimNever)), now());
  enter(Phase::Recovering);
}

void ClusterRun::await_actions() {
  const SimTime deadline = std::max({phase_began_, sites.quiet_from(), last_action_end_}) + times_.command();
  if (now() < deadline || now() < deadline + holds.held_time()) return;
  const std::size_t late = host_in_turn().value();
  constexpr const char* kWhat = "did not complete its action";
  findings_->violated(kExitStatusRule.name,
                      fmt::format("{} {} within {} ms after the faults: {}{}{}", cluster.hosts[late].name,
                                  kWhat, times_.command().ns / milliseconds(1).ns,
                                  excerpt(hosts[late].next_action()->action->command, 100),
                                  hosts[late].last_words(), hosts[late].gaps.text()),
                      kWhat);
  // The oracle may be switched off.
  enter(Phase::Serving);
}

/// Drivers that have all ended by themselves have said what they need.
void ClusterRun::await_service() {
  if (!is_driven() || lacks_late_operations || !findings_->is_enabled(oracle::kRecovery))
    return enter(Phase::Recovered);
  std::optional<ServiceWatch::Failure> failure = service.failure(now());
  if (!failure && !service.has_seen_enough(now())) return;
  // A fault at a site may come before the first answer of the run, and the time of the faults may end soon
  // after.
  if (!service.has_replied() && sites.quiet_from() > SimTime{} && now() < phase_began_ + times_.recovery)
    return;
  for (std::size_t i = 0; i < hosts.size(); ++i)
    if (cluster.hosts[i].role == HostSetup::Role::Driver && !hosts[i].is_done)
      judged_drivers_ += (judged_drivers_.empty() ? "" : ", ") + cluster.hosts[i].name;
  if (failure && failure->member) {
    const HostProgress& host = hosts[*failure->member];
    findings_->violated(oracle::kRecovery,
                        fmt::format("{} {}{}{}", cluster.hosts[*failure->member].name, failure->detail,
                                    host.last_words(), host.gaps.text()),
                        std::move(failure->about));
  } else if (failure) {
    const auto servers = std::span(hosts).first(cluster.server_count);
    const auto loudest = std::ranges::max_element(
        servers, {}, [](const HostProgress& host) { return host.recent_errors.size(); });
    const std::string& name = cluster.hosts[static_cast<std::size_t>(loudest - servers.begin())].name;
    findings_->violated(oracle::kRecovery,
                        fmt::format("{}; {} is running{}{}", failure->detail, name, loudest->last_words(),
                                    loudest->gaps.text()),
                        std::move(failure->about));
  }
  enter(Phase::Recovered);
}

void ClusterRun::end_drivers() {
  enter(Phase::Finishing);
  await_ends_of_drivers();
}

void ClusterRun::await_ends_of_drivers() {
  if (composer.awaited() != nullptr && now() < phase_began_ + times_.command()) return;
  std::vector<std::size_t> unfinished;
  for (std::size_t i = 0; i < hosts.size(); ++i) {
    const HostSetup& host = cluster.hosts[i];
    if (host.role != HostSetup::Role::Driver || host.is_endless || hosts[i].is_done) continue;
    if (now() < phase_began_ + time_of(host)) return;
    unfinished.push_back(i);
  }
  for (const std::size_t i : unfinished) hosts[i].was_cut_short = true;
  enter(Phase::Stopping);
}

bool ClusterRun::is_only_judge(const HostProgress& driver) const {
  const auto checks = [](const HostSetup& host) {
    return host.role == HostSetup::Role::Check || host.role == HostSetup::Role::Properties || host.is_tool;
  };
  return !cluster.workload && cluster.model.empty() && !driver.has_asserted &&
         std::ranges::none_of(cluster.hosts, checks);
}

std::string ClusterRun::doubt() const {
  for (std::size_t i = 0; i < hosts.size(); ++i)
    if (hosts[i].was_cut_short && is_only_judge(hosts[i]))
      return fmt::format(
          "{} was cut short {} ms after the servers had recovered, and nothing but its exit status judges "
          "the "
          "run; give its block a larger `timeout_ms`, or `endless: true` if it is only load{}",
          cluster.hosts[i].name, time_of(cluster.hosts[i]).ns / milliseconds(1).ns, hosts[i].last_words());
  for (std::size_t i = 0; i < hosts.size(); ++i)
    if (hosts[i].unfinished_assertions > 0)
      return fmt::format(
          "{} left an unfinished message in {}, so assertions may be lost; flush the file after each one",
          cluster.hosts[i].name, kAssertionsPath);
  if (!unanswered_property.empty()) return unanswered_property;
  if (std::string doubt = composer.doubt(std::ranges::any_of(hosts, &HostRecord::has_asserted));
      !doubt.empty() && !was_setup_interrupted_)
    return doubt;
  if (const auto fault = sites.pending())
    return fmt::format(
        "{} never struck, because the run did not make that visit or the fault does not apply to it; the "
        "sites of a program change when it is rebuilt or its requests change",
        site_fault_text(*fault));
  return !cut_history.empty() || judged_drivers_.empty() ? cut_history
                                                         : service.doubt(judged_drivers_, first_fault);
}

void ClusterRun::enter(Phase phase) {
  if (phase_ == Phase::Starting) start_ended_ = now();
  PAWL_CHECK(phase > phase_);
  phase_ = phase;
  has_news_ = true;
  phase_began_ = now();
  if (phase == Phase::Setup) composer.enter(TestComposer::Stage::First);
  if (phase == Phase::Driving) composer.enter(TestComposer::Stage::Load);
  if (phase == Phase::Recovering) composer.enter(TestComposer::Stage::Draining);
  if (phase == Phase::Checking) composer.enter(TestComposer::Stage::Last);
  for (std::size_t i = 0; i < hosts.size() && phase == Phase::Setup; ++i)
    hosts[i].is_only_client = cluster.hosts[i].has_test_commands && hosts[i].machine != nullptr &&
                              !hosts[i].machine->network().is_listening(0);
  if (phase == Phase::Serving) service.begin_serving(now());
  if (phase != Phase::Driving) return;
  faults_begin_ = now() + warmup_;
  service.begin_faults(faults_begin_);
}

std::optional<std::size_t> ClusterRun::straggler(HostSetup::Role role) const {
  for (std::size_t i = 0; i < hosts.size(); ++i) {
    if (cluster.hosts[i].role == role && !hosts[i].is_done && !cluster.hosts[i].node && hosts[i].is_member())
      return i;
    if (role == HostSetup::Role::Check && cluster.hosts[i].is_tool && !hosts[i].has_checked &&
        !was_setup_interrupted_)
      return i;
  }
  return std::nullopt;
}

Duration ClusterRun::time_of(const HostSetup& host) const {
  if (phase_ == Phase::Starting || phase_ == Phase::Recovering) return times_.recovery;
  return phase_ == Phase::Stopping ? times_.command() : host.time_limit.value_or(times_.command());
}

void ClusterRun::await(HostSetup::Role role, Phase next) {
  // A server counts as ready only once the last fault at a site is over, and has its whole time from then on.
  const SimTime since = role == HostSetup::Role::Server
                            ? std::max({phase_began_, sites.quiet_from(), last_action_end_})
                            : phase_began_;
  const auto late = straggler(role);
  if (now() < since) return;
  if (late) {
    const Duration timeout = time_of(cluster.hosts[*late]);
    if (now() < since + timeout) return;
    const bool is_server = role == HostSetup::Role::Server && !cluster.hosts[*late].is_tool;
    const HostProgress& host = hosts[*late];
    const char* what = !is_server                  ? "did not end"
                       : phase_ == Phase::Starting ? "did not become ready"
                                                   : "did not become ready again";
    findings_->violated(
        is_server ? oracle::kRecovery : kExitStatusRule.name,
        fmt::format("{} {} within {} ms{}{}{}", cluster.hosts[*late].name, what,
                    timeout.ns / milliseconds(1).ns, host.last_words(),
                    host.check_output.empty() ? "" : "; its readiness check printed: " + host.check_output,
                    host.gaps.text()),
        what);
  }
  // The oracle may be switched off.
  enter(next);
}

}  // namespace pawl::sim::external
