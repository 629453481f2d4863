#include "sim/programs/system/run_results.h"

#include <fmt/format.h>

#include <algorithm>
#include <filesystem>
#include <fstream>
#include <iterator>

#include "sim/base/strings.h"
#include "sim/cli/moment.h"
#include "sim/isolation/second_attempt.h"
#include "sim/oracle/builtin.h"
#include "sim/programs/system/masking.h"
#include "sim/programs/verdict/verdict.h"
#include "sim/run/system_calls.h"

namespace pawl::sim::external {
namespace {

/// Leaves out sockets and named pipes, which have no content.
void copy_plain_files(const std::filesystem::path& from, const std::filesystem::path& to) {
  namespace fs = std::filesystem;
  fs::create_directories(to);
  for (const fs::directory_entry& entry : fs::recursive_directory_iterator(from)) {
    const fs::path copy = to / entry.path().lexically_relative(from);
    if (fs::is_directory(entry.symlink_status()))
      fs::create_directory(copy, entry.path());
    else if (!fs::is_other(entry.symlink_status()))
      fs::copy(entry.path(), copy, fs::copy_options::copy_symlinks);
  }
}

/// Saves each host's log, and the directory of each host that has power. Throws filesystem_error.
void keep_files(const RunParts& run, const RunSettings& settings) {
  namespace fs = std::filesystem;
  const fs::path root =
      run.cluster.keep /
      fmt::format("seed-{}{}", settings.seed, settings.at_site.empty() ? "" : '-' + settings.at_site);
  fs::create_directories(root);
  for (std::size_t i = 0; i < run.hosts.size(); ++i) {
    const HostSetup& host = run.cluster.hosts[i];
    if (host.role == HostSetup::Role::Services) continue;
    const fs::path target = root / host.name;
    std::ofstream log(target.string() + ".log", std::ios::binary);
    if (!(log << run.hosts[i].log).flush())
      throw fs::filesystem_error("", target, std::make_error_code(std::errc::io_error));
    // Only what an earlier run of this seed has left.
    for (const std::string& mount : host.mounts) fs::remove_all(target.string() + mount);
    if (run.hosts[i].machine != nullptr)
      copy_plain_files(run.hosts[i].machine->directory().path(),
                       target.string() + (host.node ? kDataMount : ""));
  }
}

void save_files(RunParts& run, const RunSettings& settings, bool keeps_files) {
  try {
    for (std::size_t i = 0; i < run.hosts.size(); ++i)
      if (run.cluster.hosts[i].name == settings.core_host && run.hosts[i].machine != nullptr)
        run.hosts[i].machine->write_core_files(core_prefix(run.host_options, settings.core_host));
    if (keeps_files) keep_files(run, settings);
  } catch (const CannotSimulate& error) {
    run.record.give_up(error.what());
  } catch (const std::filesystem::filesystem_error& error) {
    run.record.give_up(fmt::format("--keep: {}: {}", error.path1().string(), error.code().message()));
  }
}

/// Records the obligations that follow from the scenario, whatever its programs have done.
void record_obligations(RunParts& run) {
  using enum Observation::Type;
  const Cluster& cluster = run.cluster;
  const bool has_servers = !cluster.hosts.front().is_tool;
  if (has_servers) run.record.add({Watched, {Obligation::Kind::Server}});
  if (has_servers && run.record.findings().is_enabled(oracle::kRecovery))
    run.record.add({Watched, {Obligation::Kind::Service}});
  if (is_history_checked(run)) run.record.add({Required, {Obligation::Kind::History}});
  for (const StatedProperty& property : cluster.properties)
    run.record.add({Required, {Obligation::Kind::Property, property.name}});
  for (const std::string& text : cluster.failing_lines) run.record.add({Watched, obligation_of_line(text)});
}

/// Adds what a run without a violation counts for its campaign.
void add_campaign_counts(const RunParts& run, const RunSettings& settings, std::vector<Count>& counts) {
  // A list of choices says itself which faults it needs.
  if (run.faults.has_plans() && settings.choices == nullptr && !run.faults.was_setup_interrupted())
    counts.push_back({Counted::RunsMeantToHaveFaults, "", 1});
  for (const std::string& name : run.cluster.shared.names)
    counts.push_back({Counted::SharedDirectories, name, 1});
  run.faults.add_counts(counts);
  run.holds.add_counts(counts);
  if (run.style.is_drawn) counts.push_back({Counted::Runs, std::string(run.style.name()), 1});
  if (run.leaders.has_seen_leader()) counts.push_back({Counted::Failovers, "", run.leaders.failover_count()});
  for (std::uint32_t i = 0; i < run.hosts.size(); ++i) {
    const HostSetup& setup = run.cluster.hosts[i];
    const HostState& host = run.hosts[i];
    if (setup.leader.is_set() && setup.index == 1 && run.style.kind != RunStyle::Kind::Calm)
      counts.push_back({Counted::ShownLeaders, setup.name,
                        run.leaders.has_seen_leader_of(run.cluster.group_of(i)) ? 1U : 0U});
    counts.push_back({Counted::EndedCommands, "of " + setup.name, host.ended_commands});
    if (host.was_cut_short && setup.has_model) counts.push_back({Counted::UnfinishedDrivers, setup.name, 1});
    if (i < run.cluster.server_count)
      counts.push_back({Counted::Restarts, "of " + setup.name, host.restart_count,
                        host.first_own_exit.empty()
                            ? ""
                            : fmt::format("for example, in seed {} {} {}", settings.seed, setup.name,
                                          host.first_own_exit)});
  }
  if (!run.faults.was_setup_interrupted()) run.service.add_counts(counts);
  if (!run.faults.was_setup_interrupted()) run.requests.add_counts(counts);
  // In the other runs a lack of faults, or of service, is intended.
  if (run.faults.has_given() || run.style.kind != RunStyle::Kind::Storm) return;
  if (!run.cluster.has_faults) return counts.push_back({Counted::RunsWithoutFaults, "", 1});
  counts.push_back({Counted::FaultMs, "", static_cast<std::uint64_t>(in_ms(run.service.fault_time()))});
  counts.push_back(
      {Counted::UnavailableMs, "", static_cast<std::uint64_t>(in_ms(run.service.unavailable_time()))});
}

std::vector<Violation> passed_violations(const RunParts& run, std::span<const Story::Call> calls) {
  std::vector<Violation> violations;
  for (RunEvents events : run.record.passed()) {
    RunRecord holds;
    run.holds.record(run.cluster, calls, events.end.violation, holds);
    std::ranges::copy(holds.events().faults, std::back_inserter(events.faults));
    violations.push_back(verdict_of(events).violation.value());
  }
  return violations;
}

}  // namespace

void pass_violations(RunParts& run, std::uint32_t count_max) {
  if (count_max == 0) return;
  run.record.let_pass([&run, count_max](RunEvents& events) {
    events.known_failures = run.cluster.known_failures;
    for (const StatedProperty& property : run.cluster.properties)
      events.observations.push_back(
          {Observation::Type::Required, {Obligation::Kind::Property, property.name}});
    RunResult stopped;
    stopped.violation = verdict_of(events).violation;
    if (!stopped.violation || !stopped.violation->hides_others || run.record.passed().size() == count_max)
      return false;
    mask_secrets(run.traffic.secrets, stopped, nullptr);
    report_passed_violation(stopped.violation.value());
    return true;
  });
}

void add_figures(const RunParts& run, std::span<const Story::Call> calls, std::vector<Figure>& figures) {
  const auto count_of = [&](CallEnd end) {
    return static_cast<std::uint64_t>(std::ranges::count(calls, end, &Story::Call::end));
  };
  figures.insert(figures.end(), {{"calls", calls.size()},
                                 {"acknowledged", count_of(CallEnd::Done)},
                                 {"failed", count_of(CallEnd::Refused)},
                                 {"timed out", count_of(CallEnd::Unknown)}});
  if (!run.cluster.nodes)
    figures.insert(figures.end(), {{"connections", run.traffic.connection_count},
                                   {"bytes to drivers", run.traffic.bytes_to_drivers}});
  figures.push_back({kSystemCallsFigure, 0});
  for (const HostState& host : run.hosts) figures.back().value += host.call_count;
}

bool is_history_checked(const RunParts& run) {
  const Findings& findings = run.record.findings();
  return !run.cluster.model.empty() && !run.faults.was_setup_interrupted() &&
         findings.is_enabled(kValidHistoryRule.name) && findings.is_enabled(kLinearizableRule.name);
}

void complete_result(const ProgramPlan& plan, const RunSettings& settings, bool has_own_choices,
                     RunResult& result) {
  RunParts& run = *plan.run;
  const bool is_whole_run = has_own_choices && !settings.stop_before_event && !settings.branch;
  save_files(run, settings, !run.cluster.keep.empty() && (is_whole_run || stops_at_moment(settings)));
  record_obligations(run);
  if (!result.violation || run.phase() == Phase::Done) run.phases.record_gaps();
  const std::vector<Story::Call> calls =
      plan.workload ? plan.workload->history.told() : run.traffic.history.calls();
  run.holds.record(run.cluster, calls, result.violation, run.record);
  RunEvents events = run.record.events();
  events.known_failures = run.cluster.known_failures;
  events.end = {result.violation, result.unknown, events.end.unsupported, run.phase() == Phase::Done,
                run.faults.was_setup_interrupted()};
  Verdict verdict = verdict_of(events);
  result.violation = std::move(verdict.violation);
  result.unknown = single_line(verdict.unknown);
  result.is_unsupported = verdict.is_unsupported;
  result.performance = run.traffic.performance;
  if (events.end.was_setup_interrupted) result.floors.clear();
  std::ranges::move(verdict.counts, std::back_inserter(result.counts));
  for (const SiteTable::Entry& entry : run.faults.sites().entries()) {
    result.counts.push_back({Counted::SiteFaults, site_id_text(entry.site.id), entry.fault_count});
    if (settings.lists_sites) result.sites.push_back(entry.site);
  }
  for (const auto& [name, count] : run.traffic.property_answers)
    result.counts.push_back({Counted::PropertyAnswers, name, count});
  result.kills_by_site = run.faults.kills_by_site();
  const bool was_stopped = result.violation.has_value();
  result.add_earlier_violations(passed_violations(run, calls));
  if (was_stopped) return;
  add_campaign_counts(run, settings, result.counts);
  if (plan.workload) plan.workload->add_counts(result.counts);
}

}  // namespace pawl::sim::external
