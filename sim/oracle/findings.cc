#include "sim/oracle/findings.h"

#include <algorithm>
#include <array>
#include <utility>

#include "sim/oracle/builtin.h"
#include "sim/oracle/property_counts.h"

namespace pawl::sim {
namespace {

/// Takes the first of `names`, which are separated by commas.
std::string_view take_name(std::string_view& names) {
  const std::size_t end = names.find(',');
  const std::string_view first = names.substr(0, end);
  names = end == std::string_view::npos ? std::string_view{} : names.substr(end + 1);
  return first;
}

bool lists(std::string_view names, std::string_view name) {
  while (!names.empty()) {
    if (take_name(names) == name) return true;
  }
  return false;
}

constexpr std::array<OracleRule, 9> kCommonRules{{
    {oracle::kCheck, "No check inside the system fails."},
    {oracle::kAnswers, "Every call ends by its deadline, with a response that matches its request."},
    {oracle::kRecovery, "Soon after the faults the cluster serves again."},
    {oracle::kConvergence, "Some time after the faults all nodes hold the same state."},
    {oracle::kSteadyLeader, "Without faults leadership does not change."},
    kCrashRule,
    kDeterminismRule,
    kLinearizableRule,
    kValidHistoryRule,
}};

}  // namespace

std::string_view oracle::rule_of(std::string_view name, std::span<const OracleRule> own) {
  for (const std::span<const OracleRule> rules : {own, std::span<const OracleRule>(kCommonRules)})
    for (const OracleRule& rule : rules)
      if (rule.name == name) return rule.text;
  return {};
}

std::string_view oracle::first_unknown(std::string_view names, std::span<const OracleRule> own) {
  while (!names.empty()) {
    const std::string_view name = take_name(names);
    const bool is_of_property = name.starts_with(kPropertyOraclePrefix) && !rule_of("property", own).empty();
    if (!is_of_property && rule_of(name, own).empty()) return name;
  }
  return {};
}

std::string oracle::names_of(std::span<const OracleRule> own) {
  std::string names;
  const auto add = [&](const OracleRule& rule) {
    names += (names.empty() ? "" : ", ") + std::string(rule.name);
  };
  for (const OracleRule& rule : kCommonRules)
    if (std::ranges::count(own, rule.name, &OracleRule::name) == 0) add(rule);
  for (const OracleRule& rule : own) add(rule);
  return names;
}

void Findings::violated(std::string_view oracle, std::string detail, std::string about) {
  if (violation_) return;
  violated(oracle, std::move(detail));
  if (violation_) violation_->about = std::move(about);
}

void Findings::violated(std::string_view oracle, std::string detail) {
  if (violation_ || !is_enabled(oracle)) return;
  violation_ = Violation{.oracle = std::string(oracle),
                         .detail = std::move(detail),
                         .step = step_,
                         .at = at_,
                         .node = node_,
                         .is_of_answer = is_answer_,
                         .rule = std::string(oracle::rule_of(oracle, rules_))};
}

bool Findings::is_enabled(std::string_view oracle) const {
  return oracle == kCrashRule.name || (!lists(off_, oracle) && (judges_.empty() || lists(judges_, oracle)));
}

}  // namespace pawl::sim
