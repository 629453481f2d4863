// The parts of FaultScheduler for the timers and the actions. site_triggers.cc has the part for sites, and
// rule_triggers.cc that for signals.

#include "sim/programs/faults/fault_scheduler.h"

#include <fmt/format.h>

#include <algorithm>
#include <ranges>

#include "core/base/check.h"
#include "sim/linux/base/text.h"
#include "sim/programs/plan/rules.h"

namespace pawl::sim::external {
namespace {

/// The clients keep their pace for so long at both ends of an outage.
constexpr Duration kLoadWithinOutage = milliseconds(1'500);

/// Returns null for a fault that is no action, or that is over.
const OperatorAction* open_action(const Fault& fault) {
  const auto* const action = std::get_if<const OperatorAction*>(&fault.kind);
  return action != nullptr && fault.progress != Fault::Progress::Over ? *action : nullptr;
}

}  // namespace

FaultScheduler::FaultScheduler(const Parts& parts, std::span<const PlannedAction> actions)
    : parts_(parts), actions_left_(actions.size()) {
  for (const PlannedAction& planned : actions) add({planned.action, {{planned.host}}, Moment{planned.at}});
}

std::vector<FaultPlan> FaultScheduler::timed_plans() {
  std::vector<FaultPlan> plans;
  for (const Fault& fault : faults_) {
    const auto* const timer = std::get_if<TimerOrMessage>(&fault.trigger);
    if (timer == nullptr) continue;
    FaultPlan& plan = plans.emplace_back(timer->plan);
    plan.guide = this;
    const auto number = static_cast<std::uint32_t>(plans.size() - 1);
    if (plan.is_rule()) add_rule(number, plan);
    if (ends_after_failover(parts_.style, plan)) short_outages_.push_back(number);
    for (const std::uint32_t host : fault.target.hosts) plan.hosts.push_back(host + 1);
  }
  return plans;
}

void FaultScheduler::enter(Phase phase) {
  phase_ = phase;
  if (phase != Phase::Recovering) return;
  // Recurring actions end with the faults.
  actions_left_ -= std::erase_if(faults_, [](const Fault& fault) {
    const OperatorAction* const action = open_action(fault);
    return action != nullptr && action->every_ms && fault.progress == Fault::Progress::Waiting;
  });
}

HostId FaultScheduler::leader() const {
  // The world knows a leader of nodes by their hints.
  if (parts_.cluster.nodes) return kNoHost;
  std::vector<std::uint32_t> leaders = parts_.leaders.leaders();
  std::erase_if(leaders, [&](std::uint32_t server) { return spares(HostId{server + 1U}); });
  return leaders.empty() ? kNoHost : HostId{leaders[timed_count_ % leaders.size()] + 1U};
}

HostId FaultScheduler::stand_in(Stream& choices) {
  const Cluster& cluster = parts_.cluster;
  std::vector<HostId> members;
  for (std::uint32_t i = 0; i < cluster.server_count && !cluster.nodes; ++i) {
    if (spares(HostId{i + 1U})) continue;
    // Hints will name the next leader. A log may never do so, as when the same server has only restarted.
    if (!cluster.hosts[i].leader.is_set() && parts_.leaders.has_seen_leader_of(cluster.group_of(i)))
      return kNoHost;
    if (!cluster.hosts[i].is_tool) members.push_back(HostId{i + 1U});
  }
  if (members.empty()) return kNoHost;
  stand_in_turn_ =
      stand_in_turn_ ? *stand_in_turn_ + 1 : choices.choose("fault.first_member", members.size(), 0);
  return members[*stand_in_turn_ % members.size()];
}

/// Absent servers are spared too, unless that leaves none.
bool FaultScheduler::spares(HostId host) const {
  const auto is_absent = [&](std::uint32_t server) {
    return is_named_as_spared(server) || parts_.members.is_absent(server);
  };
  const auto index = static_cast<std::uint32_t>(host.value - 1);
  return is_named_as_spared(index) ||
         (is_absent(index) &&
          !std::ranges::all_of(std::views::iota(0U, parts_.cluster.server_count), is_absent));
}

bool FaultScheduler::is_named_as_spared(std::uint32_t server) const {
  return std::ranges::count(parts_.cluster.mix.spared, server) > 0;
}

bool FaultScheduler::delays_faults() const {
  if (is_quiet() || !last_fault_) return is_quiet();
  return parts_.style.kind == RunStyle::Kind::Outage ||
         (parts_.style.is_paced && parts_.service.is_recovering(*last_fault_, now()));
}

void FaultScheduler::keep_quiet(Duration time) {
  quiet_until_ = std::max(quiet_until_, now() + time);
  if (!is_healing()) return;
  has_news_ = true;
  sites_end_ = std::min(sites_end_, now());
  if (controls_ != nullptr) controls_->end_all();
}

void FaultScheduler::on_fault(const Occurrence& fault, Duration lasts, const std::string& signal) {
  const auto host = static_cast<std::uint32_t>(fault.host.value - 1);
  has_news_ |= partial_.begin(fault.kind, host, now() + lasts, !signal.empty());
  load_.on_fault(fault);
  if (fault.kind == FaultKind::StopThread)
    thread_signals_[host] = signal;
  else
    record_timed(fault.kind, fault.host, signal);
}

void FaultScheduler::on_failover() {
  for (const std::uint32_t fault : short_outages_)
    controls_->end_early(fault, *parts_.style.outage_after_failover_ms);
}

void FaultScheduler::on_thread_stop(std::uint32_t host) {
  // Nothing can wake the thread sooner, so the recovery waits for it.
  sites_end_ = std::max(sites_end_, partial_.thread_stop(host).value());
  partial_.end(FaultKind::StopThread, host);
  record_timed(FaultKind::StopThread, HostId{host + 1U}, thread_signals_[host]);
}

void FaultScheduler::record_timed(FaultKind kind, HostId host, const std::string& signal) {
  ++timed_count_;
  signals_.count_fault();
  last_fault_ = now();
  first_timed_ = std::min(first_timed_, now());
  const std::string name(name_of(kind));
  const std::string hosts = host == kNoHost ? "the hosts" : parts_.cluster.hosts[host.value - 1].name;
  parts_.record.add(
      StruckFault{StruckFault::Source::Timer, now(), name,
                  fmt::format("{} got {}{}{}", hosts, name, signal.empty() ? "" : " after ", signal)});
}

void FaultScheduler::on_healed(const Occurrence& fault) {
  has_news_ |= partial_.end(fault.kind, static_cast<std::uint32_t>(fault.host.value - 1));
  load_.on_healed(fault);
  longest_fault_ = std::max(longest_fault_, fault.ended - fault.began);
}

Duration FaultScheduler::call_interval(Duration dense) {
  if (phase_ != Phase::Driving || now() < begin_) return dense;
  const bool are_delayed = delays_faults();
  // A fault at a site can only strike while calls pass the sites.
  const auto needs_calls = [&](const Fault& fault) {
    const auto* const drawn = std::get_if<DrawnSite>(&fault.trigger);
    return drawn != nullptr && (drawn->is_at_requests || drawn->site);
  };
  if (!are_delayed && std::ranges::any_of(faults_, needs_calls)) return dense;
  load_.on_change(parts_.service.last_resumption());
  return load_.interval(dense, now(), are_delayed);
}

bool FaultScheduler::is_middle_of_outage() const {
  return parts_.style.kind == RunStyle::Kind::Outage && phase_ == Phase::Driving && last_fault_ &&
         now() > *last_fault_ + kLoadWithinOutage &&
         now() + kLoadWithinOutage < *last_fault_ + parts_.style.outage;
}

void FaultScheduler::on_server_stop() {
  // A stop before the drivers have begun tells nothing about who serves.
  if (phase_ >= Phase::Driving) first_stop_ = std::min(first_stop_, now());
}

std::size_t FaultScheduler::index_of_action(std::uint32_t host) const {
  for (std::size_t i = 0; i < faults_.size() && has_actions_left(); ++i)
    if (open_action(faults_[i]) != nullptr && faults_[i].target.hosts.front() == host) return i;
  return faults_.size();
}

const OperatorAction* FaultScheduler::next_action(std::uint32_t host) const {
  const std::size_t index = index_of_action(host);
  return index < faults_.size() ? open_action(faults_[index]) : nullptr;
}

SimTime FaultScheduler::time_of_action(std::uint32_t host) const {
  if (next_action(host) == nullptr || begin_ == kSimNever || was_setup_interrupted_) return kSimNever;
  const SimTime due = begin_ + std::get<Moment>(faults_[index_of_action(host)].trigger).after;
  return due <= stopped_at_ ? due : kSimNever;
}

std::optional<std::uint32_t> FaultScheduler::host_in_turn() const {
  for (const Fault& fault : faults_)
    if (const OperatorAction* const action = open_action(fault);
        action != nullptr && action->takes_turns() && !was_setup_interrupted_)
      return fault.target.hosts.front();
  return std::nullopt;
}

void FaultScheduler::begin_action(std::uint32_t host) {
  Fault& fault = faults_.at(index_of_action(host));
  if (std::exchange(fault.progress, Fault::Progress::Begun) == Fault::Progress::Begun) return;
  const OperatorAction& action = *open_action(fault);
  const HostSetup& setup = parts_.cluster.hosts[host];
  has_begun_action_ = true;
  load_.on_change(now());
  if (const std::uint64_t signal = signal_of_line("action " + action.command); is_rare_signal(host, signal))
    follow_signal(host, signal, "began an action");
  parts_.members.set(action.removes, action.is_live ? Membership::Leaving : Membership::Removed);
  if (!action.removes.empty()) parts_.members.count_change();
  if (!setup.is_tool || !action.removes.empty()) on_server_stop();
  // The action of the host `tool` is the command under test.
  if (!setup.is_tool)
    parts_.record.add(
        StruckFault{StruckFault::Source::Action, now(), "by an action",
                    fmt::format("{} got the action `{}`", setup.name,
                                action.command.empty() ? "restart" : excerpt(action.command, 100))});
}

void FaultScheduler::complete_action(std::uint32_t host) {
  Fault& fault = faults_.at(index_of_action(host));
  PAWL_CHECK(fault.progress == Fault::Progress::Begun);
  const OperatorAction& action = *open_action(fault);
  fault.progress = Fault::Progress::Over;
  --actions_left_;
  if (action.takes_turns()) actions_end_ = now();
  if (action.is_live) parts_.members.set(action.removes, Membership::Gone);
  parts_.members.set(action.adds, Membership::Member);
  if (!action.adds.empty()) parts_.members.count_change();
}

std::size_t FaultScheduler::stop_count(std::uint32_t host) const {
  return static_cast<std::size_t>(std::ranges::count_if(faults_, [&](const Fault& fault) {
    const auto* const action = std::get_if<const OperatorAction*>(&fault.kind);
    return action != nullptr && fault.progress == Fault::Progress::Over && !(*action)->is_live &&
           fault.target.hosts.front() == host;
  }));
}

bool FaultScheduler::has_plans() const {
  return std::ranges::any_of(faults_, [&](const Fault& fault) {
    if (std::holds_alternative<Moment>(fault.trigger))
      return !parts_.cluster.hosts[fault.target.hosts.front()].is_tool;
    return !std::holds_alternative<GivenVisit>(fault.trigger);
  });
}

bool FaultScheduler::plans_power_cuts(std::uint32_t server) const {
  return std::ranges::any_of(faults_, [&](const Fault& fault) {
    const auto* const timed = std::get_if<FaultKind>(&fault.kind);
    const auto* const at_site = std::get_if<SiteFaultKind>(&fault.kind);
    const bool cuts_power =
        (timed != nullptr && (*timed == FaultKind::Crash || *timed == FaultKind::CrashAll ||
                              *timed == FaultKind::CrashLoop || *timed == FaultKind::KillLeader)) ||
        (at_site != nullptr &&
         (*at_site == SiteFaultKind::Crash || *at_site == SiteFaultKind::CrashKeepSome));
    const std::vector<std::uint32_t>& named = fault.target.hosts;
    return cuts_power &&
           (named.empty() ? !spares(HostId{server + 1U}) : std::ranges::count(named, server) > 0);
  });
}

void FaultScheduler::add_counts(std::vector<Count>& counts) const {
  const Cluster& cluster = parts_.cluster;
  const auto add_aimless = [&](std::string_view kind, std::string_view subject, std::string_view reason) {
    counts.push_back({Counted::AimlessFaults, std::string(kind), 1,
                      fmt::format("{} cannot strike, because {}", subject, reason)});
  };
  for (const Fault& fault : faults_) {
    const auto* const kind = std::get_if<FaultKind>(&fault.kind);
    if (kind == nullptr) continue;
    const std::string_view name = name_of(*kind);
    counts.push_back({Counted::Faults, std::string(name), 0});
    const bool needs_leader = *kind == FaultKind::IsolateLeader || *kind == FaultKind::KillLeader;
    if (*kind == FaultKind::StopThread)
      add_aimless(name, name, "no program has several threads at work");
    else if (cluster.server_count == 1 && (*kind == FaultKind::IsolateLeader || *kind == FaultKind::OneWay))
      add_aimless(name, name, "it needs two servers");
    else if (cluster.nodes && needs_leader && !parts_.leaders.has_seen_leader())
      add_aimless(name, name, "no node prints a hint that it leads");
  }
  for (const Rule& rule : rules_)
    if (!rule.patterns.empty())
      counts.push_back({Counted::ShownLines, rule.patterns.front(), rule.was_shown ? 1U : 0U});
  const bool has_had_outage = longest_fault_ >= parts_.style.outage;
  for (const PlannedOutage& outage : planned_outages(cluster))
    counts.push_back({Counted::PlannedOutages,
                      std::string(outage.words),
                      parts_.style.planned_outage == outage && has_had_outage ? 1U : 0U,
                      {},
                      cluster.hosts[outage.member].name});
  const auto is_of_disk = [](const SiteTable::Entry& entry) {
    return entry.site.kind == FaultSite::Kind::Disk;
  };
  if (has_drawn_sites(false) && !has_given_ && std::ranges::none_of(sites_.entries(), is_of_disk))
    add_aimless(kSiteFaultName, "faults at sites", "no program changes its disk");
}

}  // namespace pawl::sim::external
