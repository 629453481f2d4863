#include "sim/programs/verdict/verdict.h"

#include <fmt/format.h>

#include <algorithm>
#include <csignal>
#include <set>

#include "sim/oracle/builtin.h"
#include "sim/programs/verdict/causes.h"

namespace pawl::sim::external {
namespace {

using Judgements = std::map<Obligation, Judgement>;

/// For a violation that an oracle of the world has found.
Obligation obligation_of_oracle(const std::string& name) {
  using enum Obligation::Kind;
  if (name == kCrashRule.name) return {Server};
  if (name == oracle::kRecovery || name == oracle::kAnswers) return {Service};
  if (name == kLinearizableRule.name || name == kValidHistoryRule.name) return {History};
  return {Rule, name};
}

/// Adds what the world has found by itself.
std::vector<Observation> all_observations(const RunEvents& run) {
  std::vector<Observation> all = run.observations;
  if (run.end.violation && std::ranges::none_of(all, &Observation::has_stopped_run))
    all.push_back({.type = Observation::Type::Broken,
                   .obligation = obligation_of_oracle(run.end.violation->oracle),
                   .has_stopped_run = true});
  if (!run.end.unknown.empty())
    all.push_back({Observation::Type::Unobserved, {Obligation::Kind::History}, run.end.unknown});
  return all;
}

/// A failure outweighs a gap in the observation, and that outweighs any evidence that the obligation holds.
Judgements judgements_of(const std::vector<Observation>& observations, const RunEnd& end) {
  using enum Observation::Type;
  using Status = Judgement::Status;
  const bool is_whole = end.is_complete && !end.was_setup_interrupted;
  Judgements judgements;
  for (const Observation& seen : observations) {
    const Judgement open{.reason = is_whole ? "it was never reached" : "the run ended before it was judged"};
    Judgement& judgement = judgements.try_emplace(seen.obligation, open).first->second;
    if (seen.type == Broken) judgement = {Status::Broken};
    if (judgement.status == Status::Broken || judgement.is_missing) continue;
    if (seen.type == Unobserved) judgement = {Status::NotJudged, seen.reason, true};
    if (seen.type == Met || (seen.type == Watched && is_whole)) judgement = {Status::Held};
  }
  return judgements;
}

bool is_known_failure(const RunEvents& run, const std::string& property) {
  return std::ranges::count(run.known_failures, property) > 0;
}

Violation violation_of(const RunEvents& run, const Observation& failure, const Judgements& judgements) {
  using enum Obligation::Kind;
  Violation violation = run.end.violation.value();
  violation.faults = likely_causes(run.faults, violation);
  violation.site_faults = likely_site_faults(run.faults, violation);
  violation.property = property_name(failure.obligation);
  violation.is_known = is_known_failure(run, violation.property);
  const bool has_named =
      std::ranges::any_of(judgements, [](const auto& each) { return each.first.kind == Property; });
  const Obligation::Kind kind = failure.obligation.kind;
  const bool leaves_service_intact = kind == Driver || kind == Property || kind == Rule || kind == Command;
  // The world's own oracles do not know the names of properties.
  const bool can_be_disabled = !failure.violation.oracle.empty();
  violation.hides_others = can_be_disabled && (violation.is_known || (has_named && leaves_service_intact));
  violation.last_fault = last_fault_before(run.faults, violation.at);
  return violation;
}

std::string unknown_of(const RunEnd& end, const Judgements& judgements) {
  // What a run lacks because it was stopped early needs no mention.
  if (!end.is_complete && !end.unknown.empty()) return end.unknown;
  const auto missing =
      std::ranges::find_if(judgements, [](const auto& each) { return each.second.is_missing; });
  return missing == judgements.end() ? "" : missing->second.reason;
}

/// Says what a campaign lacks if none of its runs judges the obligation.
std::string remedy_for(const Judgement& judgement, const Verdict& verdict) {
  if (judgement.is_missing) return judgement.reason;
  if (!verdict.violation) return "run more seeds, or add load or faults that lead to it";
  return fmt::format("the known failure {:?} ends each run before it; fix that first",
                     verdict.violation->property);
}

void count_properties(const RunEvents& run, const std::vector<Observation>& observations, Verdict& verdict) {
  // A run that fails or is unknown decides the campaign anyway.
  const bool may_pass = (!verdict.violation || verdict.violation->is_known) && verdict.unknown.empty() &&
                        !run.end.was_setup_interrupted;
  std::set<std::string> names(run.known_failures.begin(), run.known_failures.end());
  const auto add = [&](Counted what, const std::string& name, bool is_so) {
    verdict.counts.push_back({what, name, is_so ? 1U : 0U});
  };
  for (const Observation& seen : observations) {
    const std::string name = property_name(seen.obligation);
    if (name.empty()) continue;
    names.insert(name);
    add(Counted::PropertyNamed, name, seen.obligation.kind == Obligation::Kind::Property);
    add(Counted::PropertyKnown, name, seen.is_allowed);
    const Judgement& judgement = verdict.judgements.at(seen.obligation);
    if (may_pass && judgement.status == Judgement::Status::NotJudged)
      verdict.counts.push_back({Counted::PropertyRequired, name, 1, remedy_for(judgement, verdict)});
  }
  // A property that stands for several obligations holds only if none of them is broken or missing.
  std::map<std::string, std::set<Judgement::Status>> statuses;
  for (const auto& [obligation, judgement] : verdict.judgements)
    if (judgement.status != Judgement::Status::NotJudged || judgement.is_missing)
      statuses[property_name(obligation)].insert(judgement.status);
  for (const std::string& name : names) {
    add(Counted::PropertyHeld, name, statuses[name] == std::set{Judgement::Status::Held});
    add(Counted::PropertyFailed, name, statuses[name].contains(Judgement::Status::Broken));
    add(Counted::PropertyNamed, name, is_known_failure(run, name));
    add(Counted::PropertyKnown, name, is_known_failure(run, name));
  }
}

}  // namespace

std::string property_name(const Obligation& obligation) {
  switch (obligation.kind) {
    using enum Obligation::Kind;
    case History: return "the history is valid";
    case Driver:
    case Command: return "commands succeed";
    case Server: return "no server crashes";
    case Service:
    case Member: return "the service recovers";
    case Property:
    case Rule: return obligation.name;
    case Calls:
    case Fault: break;
  }
  return {};
}

Verdict verdict_of(const RunEvents& run) {
  if (!run.end.unsupported.empty()) return {.unknown = run.end.unsupported, .is_unsupported = true};
  const std::vector<Observation> observations = all_observations(run);
  const auto failure = std::ranges::find_if(observations, &Observation::has_stopped_run);
  if (failure != observations.end() && !failure->own_limit.empty())
    return {.unknown = fmt::format("{} ({})", failure->own_limit, message_of(failure->violation)),
            .is_unsupported = true};
  Verdict verdict{judgements_of(observations, run.end)};
  if (failure != observations.end())
    verdict.violation = violation_of(run, *failure, verdict.judgements);
  else
    verdict.unknown = unknown_of(run.end, verdict.judgements);
  count_properties(run, observations, verdict);
  for (const StruckFault& fault : run.faults)
    if (!verdict.violation && !fault.kind.empty())
      verdict.counts.push_back(
          {fault.source == StruckFault::Source::Hold ? Counted::Holds : Counted::Faults, fault.kind, 1});
  return verdict;
}

ExitStatus status_of(const CommandEnd& end) {
  if (end.exit_code == 0) return end.was_terminated ? ExitStatus::Excused : ExitStatus::Succeeded;
  const bool is_due_to_signal = end.was_terminated && end.exit_code == 128 + SIGTERM;
  return is_due_to_signal || end.was_disturbed ? ExitStatus::Excused : ExitStatus::Failed;
}

}  // namespace pawl::sim::external
