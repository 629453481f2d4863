#include "sim/oracle/findings.h"

#include <algorithm>
#include <array>
#include <utility>

#include "sim/base/strings.h"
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

std::string message_of(const Violation& violation) {
  std::string text = violation.detail + (violation.advice.empty() ? "" : "; ") + violation.advice +
                     violation.output + violation.gaps;
  for (const std::string& sentence : violation.faults) text += ". " + sentence;
  return text;
}

std::string without_number_words(const std::string& sentence) {
  std::string text;
  for (const std::string& word : split_words(sentence))
    text += (text.empty() ? "" : " ") + (word.find_first_of("0123456789") == std::string::npos ? word : "#");
  return text;
}

void Findings::violated(std::string_view oracle, std::string detail) {
  violated(oracle, std::move(detail), {});
}

void Findings::violated(std::string_view oracle, std::string detail, std::string about) {
  violated({.oracle = std::string(oracle), .detail = std::move(detail), .about = std::move(about)});
}

void Findings::violated(Violation violation) {
  if (violation_ || !is_enabled(violation.oracle)) return;
  violation.step = step_;
  violation.at = at_;
  violation.node = node_;
  violation.is_of_answer = is_answer_;
  violation.rule = oracle::rule_of(violation.oracle, rules_);
  has_own_about_ = !violation.about.empty();
  if (!has_own_about_) violation.about = without_number_words(violation.detail);
  violation_ = std::move(violation);
}

void Findings::say_where(const std::string& part) {
  violation_->detail.insert(0, part + ": ");
  if (!has_own_about_) violation_->about.insert(0, without_number_words(part + ':') + ' ');
}

bool Findings::is_enabled(std::string_view oracle) const {
  return oracle == kCrashRule.name || (!lists(off_, oracle) && (judges_.empty() || lists(judges_, oracle)));
}

}  // namespace pawl::sim
