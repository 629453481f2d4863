#include "sim/programs/system/property_results.h"

#include <algorithm>
#include <map>

#include "sim/oracle/builtin.h"
#include "sim/oracle/property_counts.h"
#include "sim/programs/roles/workload_run.h"

namespace pawl::sim::external {
namespace {

constexpr const char* kNoCrashProperty = "no server crashes";
constexpr const char* kRecoveryProperty = "the service recovers";
constexpr const char* kHistoryProperty = "the history is valid";

std::string property_of_oracle(const std::string& name) {
  if (name == kCrashRule.name) return kNoCrashProperty;
  if (name == kExitStatusRule.name) return kExitStatusProperty;
  if (name == oracle::kRecovery || name == oracle::kAnswers) return kRecoveryProperty;
  if (name == kLinearizableRule.name || name == kValidHistoryRule.name || name == kWritesVisibleRule.name)
    return kHistoryProperty;
  return name;
}

using PropertyRecords = std::map<std::string, PropertyRecord>;

void add_builtin_properties(const ClusterRun& run, const RunResult& result, PropertyRecords& properties) {
  const Cluster& cluster = run.cluster;
  const auto add = [&](const char* name, std::string_view oracle, bool applies) {
    if (applies && run.findings().is_enabled(oracle)) properties[name].holds_unless_broken = true;
  };
  const bool has_servers = !cluster.hosts.front().is_tool;
  add(kNoCrashProperty, kCrashRule.name, has_servers);
  add(kRecoveryProperty, oracle::kRecovery, has_servers);
  add(kExitStatusProperty, kExitStatusRule.name,
      std::ranges::any_of(run.hosts, [](const HostProgress& host) { return host.ended_commands > 0; }));
  if (!cluster.model.empty() && run.findings().is_enabled(kValidHistoryRule.name) &&
      run.findings().is_enabled(kLinearizableRule.name))
    properties[kHistoryProperty].has_held =
        !result.violation && result.unknown.empty() && !run.was_setup_interrupted();
  if (!result.violation ||
      std::ranges::any_of(properties, [](const auto& each) { return each.second.is_violation; }))
    return;
  PropertyRecord& violated = properties[property_of_oracle(result.violation->oracle)];
  violated.is_broken = violated.is_violation = true;
}

}  // namespace

void add_property_counts(const ClusterRun& run, RunResult& result) {
  PropertyRecords properties;
  for (const HostProgress& host : run.hosts)
    for (const auto& [name, record] : host.properties) properties[name].add(record);
  for (const StatedProperty& stated : run.cluster.properties) {
    PropertyRecord& record = properties[stated.name];
    record.is_named = true;
    record.must_be_reached = stated.kind == StatedProperty::Kind::Sometimes;
    record.is_reached = record.has_held;
  }
  const bool has_named =
      std::ranges::any_of(properties, [](const auto& each) { return each.second.is_named; });
  add_builtin_properties(run, result, properties);
  for (const std::string& name : run.cluster.known_failures) properties[name].is_named = true;
  const bool is_complete = run.phase() == ClusterRun::Phase::Done && !run.was_setup_interrupted();
  for (const auto& [name, record] : properties) {
    const auto add = [&](PropertyCount what, bool is_so) {
      result.floors.push_back(property_count(what, name, is_so ? 1 : 0));
    };
    add(PropertyCount::Held,
        !record.is_broken && (record.has_held || (record.holds_unless_broken && is_complete)));
    if (record.is_broken) add(PropertyCount::Failed, true);
    if (record.must_be_reached && !result.violation) add(PropertyCount::Reached, record.is_reached);
    if (record.is_named) add(PropertyCount::Named, true);
    const bool is_known = record.may_fail || std::ranges::count(run.cluster.known_failures, name) > 0;
    if (is_known) add(PropertyCount::Known, true);
    if (record.is_violation) add(PropertyCount::Violated, true);
    if (record.is_violation && record.can_be_disabled && (has_named || is_known))
      add(PropertyCount::Hides, true);
  }
}

}  // namespace pawl::sim::external
