#pragma once
// Runs the history checker on what the clients of a run saw.

#include <cstdint>
#include <functional>
#include <optional>
#include <span>
#include <string>
#include <string_view>
#include <vector>

#include "sim/oracle/counts.h"
#include "sim/oracle/findings.h"
#include "sim/trace/story.h"

namespace pawl::checker {
struct CheckOptions;
struct History;
struct Result;
}  // namespace pawl::checker

namespace pawl::sim {

struct HistoryCheck {
  std::string edn;
  std::string model;
  /// The initial state; absent: the model's default.
  std::optional<std::int64_t> init;
  /// Called only if the history is rejected.
  std::function<std::vector<Story::Call>()> calls;
  /// The time of each event of the run.
  std::span<const SimTime> event_times;
  /// False if the run was cut short. Findings that later calls could clear are then no violations.
  bool is_complete = true;
  /// If not null, is set to the Counted::SuccessfulCalls of each kind of call in the history.
  std::vector<Count>* success_counts = nullptr;
  /// If set, it prints the checker's reason with the system's own names for the processes.
  std::string (*name_processes)(std::string_view reason) = nullptr;
};

/// Reports a rejected history as a violation at the end of its counterexample. Returns why there is no
/// verdict, or an empty string if there is one.
std::string check_history(const HistoryCheck& input, Findings& findings);

/// What follows this flag, up to the next one, in a model as checker_options() takes it.
std::optional<std::string> model_flag(const std::string& model, std::string_view flag);
/// `model` is a name, which `--level LEVEL`, `--cas-fail differs` and `--init VALUE` may follow as for
/// pawl-check.
checker::CheckOptions checker_options(const std::string& model, std::optional<std::int64_t> init);

/// The checker may explain any of a history's violations. This replaces a history that is not linearizable,
/// and its result, by the shortest prefix that is not, so that the explanation is of the first violation.
void narrow_to_first_violation(checker::History& history, checker::Result& result,
                               checker::CheckOptions options);

struct Counterexample {
  /// Empty if the history is accepted, or its operations cannot be matched to calls.
  std::vector<Story::Call> calls;
  SimTime end;
};

/// The counterexample of the object that the checker's reason is about.
Counterexample counterexample_of(const checker::History& history, const checker::Result& result,
                                 const std::vector<Story::Call>& calls);

}  // namespace pawl::sim
