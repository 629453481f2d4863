#include "sim/oracle/history_check.h"

#include <fmt/format.h>

#include <algorithm>
#include <chrono>
#include <utility>

#include "checker/check.h"
#include "checker/evidence.h"
#include "checker/history/event_reader.h"
#include "checker/reply_match.h"
#include "checker/success_counts.h"
#include "sim/oracle/builtin.h"

namespace pawl::sim {
namespace {

/// Systems write their own EDN, which may renumber processes, leave out :time, or skip unanswered calls.
const Story::Call* matching_call(const checker::History& history, std::size_t index,
                                 const std::vector<Story::Call>& calls) {
  const checker::Operation& operation = history.operations[index];
  const bool has_every_call = history.operations.size() == calls.size();
  if (history.operations.back().call_ns != 0) {
    if (has_every_call && calls[index].from.ns == operation.call_ns) return &calls[index];
    const Story::Call* found = nullptr;
    for (const Story::Call& call : calls)
      if (call.from.ns == operation.call_ns && (found == nullptr || call.process == operation.process))
        found = &call;
    if (found != nullptr) return found;
  }
  if (has_every_call) return &calls[index];
  std::vector<const Story::Call*> answered;
  for (const Story::Call& call : calls)
    if (call.end == CallEnd::Done) answered.push_back(&call);
  return answered.size() == history.operations.size() ? answered[index] : nullptr;
}

/// The history as it was before event `end`. Operations keep their indexes.
checker::History prefix_of(checker::History history, checker::EventNumber end) {
  std::erase_if(history.operations,
                [&](const checker::Operation& operation) { return operation.call >= end; });
  std::erase_if(history.errors, [&](const auto& error) { return error.first >= history.operations.size(); });
  std::erase_if(history.marks, [&](const auto& mark) { return mark.first > end; });
  for (checker::Operation& operation : history.operations) {
    if (operation.ret < end) continue;
    operation.outcome = checker::Outcome::Unknown;
    operation.result = {};
    operation.ret = checker::kNever;
    operation.ret_ns = 0;
    operation.ret_line = 0;
  }
  history.event_count = end;
  return history;
}

/// Names the key that the checker's reason is about, if the history has keys.
std::string key_suffix(const checker::Result& result) {
  const auto part =
      std::ranges::find(result.parts, checker::Verdict::NotLinearizable, &checker::PartResult::verdict);
  if (part == result.parts.end() || part->key.is_nil()) return {};
  return fmt::format(" (key {})", checker::to_edn(part->key));
}

/// The reason names only the first element that is wrong.
std::string count_suffix(const checker::Result& result) {
  std::string text;
  for (const checker::Tally& tally : result.tallies)
    if (tally.weight == checker::Weight::Wrong && tally.count > 1)
      text += fmt::format(" ({} {} in all)", tally.count, tally.word);
  return text;
}

/// A workload's element 65 travels as 65-LETTERS.
std::vector<std::string> forms_of_element(std::int64_t number) {
  return {fmt::format("{}-", number), std::to_string(number)};
}

/// Returns the element that the counterexample is about, if its operations have one.
std::vector<std::string> values_at_fault(const checker::History& history, const checker::Result& result) {
  for (const checker::PartResult& part : result.parts)
    for (const std::uint32_t index : part.core)
      for (const checker::Value& value :
           {history.operations[index].argument, history.operations[index].result}) {
        if (const auto* number = value.integer()) return forms_of_element(*number);
        if (value.text() != nullptr && !value.text()->empty()) return {*value.text()};
      }
  // The only call of a duplicate is a read of all elements, so its tally must name the one at fault.
  const auto wrong = std::ranges::find_if(result.tallies, [](const checker::Tally& tally) {
    return tally.weight == checker::Weight::Wrong && tally.count > 0;
  });
  if (wrong == result.tallies.end() || wrong->word != "duplicated") return {};
  const auto* number = wrong->first.front().integer();
  return number != nullptr ? forms_of_element(*number) : std::vector<std::string>();
}

}  // namespace

void narrow_to_first_violation(checker::History& history, checker::Result& result,
                               checker::CheckOptions options) {
  const bool is_about_linearizability = !result.levels && checker::find_workload(result.model) == nullptr;
  if (result.verdict != checker::Verdict::NotLinearizable || !is_about_linearizability) return;
  // The first check has already taken the keys out of the values.
  options.tuples = checker::Tuples::No;
  options.deadline = std::chrono::seconds(2);
  options.explain = false;
  checker::EventNumber accepted = 0;
  checker::EventNumber rejected = history.event_count;
  while (accepted + 1 < rejected) {
    const checker::EventNumber middle = accepted + (rejected - accepted) / 2;
    const auto checked = checker::check(prefix_of(history, middle), options);
    if (!checked || !checked->budget.empty()) break;
    (checked->verdict == checker::Verdict::NotLinearizable ? rejected : accepted) = middle;
  }
  options.explain = true;
  checker::History prefix = prefix_of(history, rejected);
  auto explained = checker::check(prefix, options);
  if (!explained || explained->verdict != checker::Verdict::NotLinearizable) return;
  history = std::move(prefix);
  result = std::move(*explained);
}

std::optional<std::string> model_flag(const std::string& model, std::string_view flag) {
  const std::size_t at = model.find(fmt::format(" {} ", flag));
  if (at == std::string::npos) return std::nullopt;
  const std::size_t begin = at + flag.size() + 2;
  return model.substr(begin, model.find(" --", begin) - begin);
}

checker::CheckOptions checker_options(const std::string& model, std::optional<std::int64_t> init) {
  checker::CheckOptions options;
  options.model = model.substr(0, model.find(' '));
  if (const auto level = model_flag(model, "--level")) options.level = checker::level_of(*level);
  if (model_flag(model, "--cas-fail") == "differs") options.cas_fail = checker::CasFail::Differs;
  if (init) options.init = checker::Value::of(*init);
  if (const auto text = model_flag(model, "--init"))
    if (auto value = checker::read_value(*text)) options.init = std::move(*value);
  options.deadline = std::chrono::seconds(20);
  return options;
}

Counterexample counterexample_of(const checker::History& history, const checker::Result& result,
                                 const std::vector<Story::Call>& calls) {
  Counterexample found;
  const auto part =
      std::ranges::find(result.parts, checker::Verdict::NotLinearizable, &checker::PartResult::verdict);
  if (part == result.parts.end()) return found;
  for (const std::uint32_t index : part->core) {
    const Story::Call* call = matching_call(history, index, calls);
    if (call == nullptr) continue;
    found.calls.push_back(*call);
    const bool has_result = call->end == CallEnd::Done || call->end == CallEnd::Refused;
    found.end = std::max(found.end, has_result ? call->to : call->from);
  }
  return found;
}

std::string check_history(const HistoryCheck& input, Findings& findings) {
  const checker::CheckOptions options = checker_options(input.model, input.init);
  const bool is_weaker = checker::find_workload(options.model) != nullptr ||
                         (options.level && *options.level != checker::Level::StrictSerializable);
  const OracleRule& rule = is_weaker ? kValidHistoryRule : kLinearizableRule;
  if (input.model.empty() || !findings.is_clean() || !findings.is_enabled(rule.name)) return {};
  constexpr const char* kNoSuccess = "no client call succeeded, so the history proves nothing";
  if (input.edn.empty()) return kNoSuccess;
  auto history = checker::read_history(checker::ByteSource::memory(input.edn));
  if (!history) return "the checker cannot read the history: " + history.error().what;
  if (std::ranges::count(history->operations, checker::Outcome::Ok, &checker::Operation::outcome) == 0)
    return kNoSuccess;
  const auto reject = [&](const std::string& reason, std::vector<std::string> values) {
    findings.end_run();
    findings.violated({.oracle = std::string(rule.name),
                       .detail = input.name_processes != nullptr ? input.name_processes(reason) : reason,
                       .about = std::string(kRejectedHistory),
                       .values = std::move(values)});
  };
  auto result = checker::check(*history, options);
  if (!result) {
    const auto mismatch = checker::find_mismatched_reply(*history, options.model);
    if (!mismatch) return "the checker cannot check the history: " + result.error().what;
    reject(mismatch->what, {});
    return {};
  }
  const checker::SuccessCounts counts(*history);
  if (input.success_counts != nullptr) {
    input.success_counts->clear();
    for (const auto& kind : counts.kinds(history->names))
      input.success_counts->push_back(
          {Counted::SuccessfulCalls, std::string(history->names.text(kind.f)), kind.successes});
    // Faults may defeat every call of one kind in a single run, so the campaign decides.
    if (result->vacuous == counts.never_succeeded(history->names)) result->vacuous.clear();
  }
  if (!result->vacuous.empty()) return "the history proves nothing: " + result->vacuous;
  if (result->verdict == checker::Verdict::Linearizable) return {};
  if (result->verdict == checker::Verdict::Unknown) return "the checker has no verdict: " + result->reason;
  if (!input.is_complete && !checker::is_final_violation(*result)) return "the history is incomplete";

  checker::History prefix = *history;
  narrow_to_first_violation(prefix, *result, options);
  const Counterexample example = counterexample_of(*history, *result, input.calls());
  if (!example.calls.empty()) {
    const auto step = std::ranges::upper_bound(input.event_times, example.end) - input.event_times.begin();
    findings.begin_step(static_cast<std::uint64_t>(step), Event{.at = example.end});
  }
  reject(fmt::format("{}: {}{}{}", checker::verdict_text(*result), result->reason, key_suffix(*result),
                     count_suffix(*result)),
         is_weaker ? values_at_fault(*history, *result) : std::vector<std::string>());
  return {};
}

}  // namespace pawl::sim
