#include "sim/programs/run/member_stops.h"

#include <fmt/format.h>

#include <algorithm>

#include "core/base/check.h"
#include "sim/programs/run/run_parts.h"

namespace pawl::sim::external {
namespace {

/// Before each stop, a member that has just started gets this long to rejoin, and the leader to show itself.
constexpr Duration kSettlingTime = seconds(3);
/// A trial has only a share of the time for recovery, so that no run is accused for being a little slower.
constexpr std::int64_t kTrialTimeDivisor = 3;

/// Returns the servers of the blocks that have several. If there is no such block, three or more servers may
/// still be one cluster, as in a Compose file.
std::vector<std::uint32_t> replicated_servers(const Cluster& cluster) {
  std::vector<std::uint32_t> all;
  std::vector<std::uint32_t> in_blocks;
  for (std::uint32_t i = 0; i < cluster.server_count; ++i) {
    if (cluster.hosts[i].is_tool) continue;
    all.push_back(i);
    if (cluster.hosts[i].index > 1 || (i + 1 < cluster.server_count && cluster.hosts[i + 1].index > 1))
      in_blocks.push_back(i);
  }
  return in_blocks.empty() && all.size() >= 3 ? all : in_blocks;
}

}  // namespace

bool can_stop_members(const Cluster& cluster) {
  if (!cluster.passive_members.empty() || cluster.site_faults) return false;
  // In the other workloads of nodes, each node answers without the others.
  if (cluster.nodes) return cluster.has_faults && cluster.workload.value().kind->reads_every_key();
  // Only a history shows whether a call was served.
  return cluster.has_faults && (cluster.workload || !cluster.model.empty()) &&
         !replicated_servers(cluster).empty();
}

bool MemberStops::begin() {
  using Wanted = RunStyle::MemberStops;
  const auto removes = [](const PlannedAction& planned) { return !planned.action->removes.empty(); };
  if (run_.style.member_stops == Wanted::None || std::ranges::any_of(run_.actions, removes) ||
      (run_.style.member_stops == Wanted::Judged && run_.faults.first_interruption() == kSimNever))
    return false;
  waiting_ = replicated_servers(run_.cluster);
  std::erase_if(waiting_, [&](std::uint32_t server) { return run_.members.is_absent(server); });
  member_count_ = waiting_.size();
  enter(Stage::Settling);
  return member_count_ > 1;
}

bool MemberStops::advance() {
  if (stage_ == Stage::Settling &&
      run_.now() >= stage_began_ + (is_second_try_ ? run_.times.recovery : kSettlingTime))
    stop_next();
  if (stage_ == Stage::Stopping && (run_.cluster.nodes || !is_ready())) {
    run_.service.begin_demand(run_.now());
    enter(Stage::Down);
  }
  if (stage_ == Stage::Down) await_service();
  if (stage_ == Stage::Returning) await_return();
  return stage_ == Stage::Settling && waiting_.empty();
}

void MemberStops::enter(Stage stage) {
  stage_ = stage;
  stage_began_ = run_.now();
  has_news_ = true;
}

void MemberStops::stop_next() {
  PAWL_CHECK(!waiting_.empty());
  const std::vector<std::uint32_t> leaders = run_.leaders.leaders();
  const auto leads = [&](std::uint32_t server) { return std::ranges::count(leaders, server); };
  const auto next = is_second_try_ ? waiting_.begin() : std::ranges::min_element(waiting_, {}, leads);
  current_ = *next;
  waiting_.erase(next);
  run_.record.add(StruckFault{StruckFault::Source::Action, run_.now(), "",
                              run_.cluster.hosts[current_].name + " was stopped after the recovery"});
  enter(Stage::Stopping);
}

void MemberStops::await_service() {
  const bool is_trial = run_.style.member_stops == RunStyle::MemberStops::Trial;
  const Duration time = nanoseconds(run_.times.recovery.ns / (is_trial ? kTrialTimeDivisor : 1));
  if (run_.service.is_demand_met(run_.now())) {
    ++borne_count_;
    is_second_try_ = false;
    return enter(Stage::Returning);
  }
  if (run_.now() < stage_began_ + time) return;
  const std::string failures = run_.service.unmet_demand();
  if (!failures.empty() && !is_trial && !is_second_try_) {
    is_second_try_ = true;
    waiting_.insert(waiting_.begin(), current_);
    return enter(Stage::Returning);
  }
  if (!failures.empty())
    run_.record.fail({Obligation::Kind::Service},
                     {.oracle = std::string(oracle::kRecovery),
                      .detail = fmt::format("without faults the cluster bears the loss of any member, but "
                                            "after them it did not serve for {} ms without {}: {}",
                                            in_ms(time), run_.cluster.hosts[current_].name, failures),
                      .about = "no service without one member",
                      .advice = "look in the logs of the others for one that no longer does its share"});
  waiting_.clear();
  enter(Stage::Returning);
}

void MemberStops::await_return() {
  if (!is_ready() && run_.now() < stage_began_ + run_.times.recovery) return;
  if (!is_ready()) {
    const HostSetup& host = run_.cluster.hosts[current_];
    Violation violation =
        violation_of_host(host, run_.hosts[current_], oracle::kRecovery, "did not become ready again");
    add_last_error(violation, run_.hosts[current_]);
    violation.detail += fmt::format(" within {} ms after a stop", in_ms(run_.times.recovery));
    run_.record.fail({Obligation::Kind::Member, host.name}, std::move(violation));
    waiting_.clear();
  }
  enter(Stage::Settling);
}

bool MemberStops::is_ready() const { return run_.cluster.nodes || run_.hosts[current_].is_done; }

}  // namespace pawl::sim::external
