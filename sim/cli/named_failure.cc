#include "sim/cli/named_failure.h"

#include <fmt/format.h>

#include <algorithm>
#include <filesystem>
#include <utility>

#include "sim/base/strings.h"

namespace pawl::sim {
namespace {

namespace fs = std::filesystem;

NamedFailure g_named_failure;
std::string g_expect_option;

/// An option may have several names, with commas between them.
const Option* find_option(const Verb& verb, std::string_view name) {
  const auto found = std::ranges::find_if(verb.options, [&](const Option& option) {
    return fmt::format(",{},", option.name).contains(fmt::format(",{},", name));
  });
  return found == verb.options.end() ? nullptr : &*found;
}

/// Null unless the command line has exactly one.
std::string* only_scenario_of(const Verb& verb) {
  if (const Option* option = find_option(verb, "scenario")) return std::get<std::string*>(option->place);
  const Option* option = find_option(verb, "scenarios");
  auto* const paths = option != nullptr ? std::get<std::vector<std::string>*>(option->place) : nullptr;
  return paths != nullptr && paths->size() == 1 ? &paths->front() : nullptr;
}

std::uint64_t seed_of(const Verb& verb) {
  const Option* const option = find_option(verb, "--seed");
  if (option == nullptr) return 1;
  if (const auto* seed = std::get_if<Bounded<std::uint64_t>>(&option->place)) return *seed->place;
  return std::get<OptionalCount>(option->place).place->value_or(1);
}

bool asks_for_other_runs(const Verb& verb, const GivenOptions& options) {
  const auto is_given = [&](const char* name) {
    return find_option(verb, name) != nullptr && options.is_given(name);
  };
  // A search has a budget of runs or seconds too, but only a campaign can be split into shards.
  const bool is_campaign = verb.name == "hash" || find_option(verb, "--shard") != nullptr;
  return is_given("--seed") || is_given("--choices") || is_given("--oracles-off") ||
         is_given("--each-site") || (is_campaign && (is_given("--runs") || is_given("--seconds")));
}

std::string give_options(const Verb& verb, const std::vector<std::string>& words,
                         const GivenOptions& options) {
  for (auto word = words.begin(); word != words.end();) {
    const std::string& name = *word++;
    const Option* const option = name.starts_with("--") ? find_option(verb, name) : nullptr;
    if (option == nullptr || option->is_output || name == "--keep" || name == "--out")
      return fmt::format("{} is no option of a recorded run", name);
    const bool is_flag = std::holds_alternative<bool*>(option->place);
    if (!is_flag && word == words.end()) return fmt::format("{} has no value", name);
    const std::string value = is_flag ? "true" : *word++;
    if (options.is_given(name)) continue;
    if (std::string complaint = options.give(name, value); !complaint.empty()) return complaint;
  }
  return {};
}

std::string open_directory(const Verb& verb, std::string& scenario, const GivenOptions& options) {
  fs::path directory = fs::path(scenario).lexically_normal();
  if (directory.filename() == "." || directory.filename() == "..")
    directory = fs::weakly_canonical(directory);
  if (!directory.has_filename()) directory = directory.parent_path();
  auto record = read_failure_record(directory);
  if (!record) return record.error();
  const bool is_own_run = !asks_for_other_runs(verb, options);
  std::string complaint = give_options(verb, record->options, options);
  if (complaint.empty() && is_own_run && find_option(verb, "--seed") != nullptr)
    complaint = options.give("--seed", std::to_string(record->seed));
  if (complaint.empty() && find_option(verb, "--out") != nullptr && !options.is_given("--out"))
    complaint = options.give("--out", directory.has_parent_path() ? directory.parent_path() : ".");
  if (!complaint.empty())
    return single_line(fmt::format("{}: {}", (directory / kFailureRecordName).string(), complaint));
  if (!is_own_run) {
    record->expected.reset();
    record->choices.reset();
  }
  scenario = record->scenario;
  g_named_failure = {std::move(*record), is_own_run ? directory.string() : ""};
  return {};
}

}  // namespace

const NamedFailure& named_failure() { return g_named_failure; }

void accept_failures(Verb& verb) {
  const auto scenario = std::ranges::find_if(
      verb.options, [](const Option& option) { return option.name.starts_with("scenario"); });
  if (scenario == verb.options.end()) return;
  scenario->about += "; or the directory of a failure's evidence";
  if (scenario->name != "scenario" || find_option(verb, "--out") == nullptr) return;
  verb.options.push_back({.name = "--expect",
                          .about = "the failure that this run had, as a campaign prints it; if it is gone, "
                                   "search the runs close to it",
                          .place = &g_expect_option,
                          .complaint = [](const std::string& text) {
                            return parse_expectation(text)
                                       ? std::string()
                                       : "copy it from the command that the failure printed";
                          }});
}

std::string open_named_failure(const Verb& verb, const GivenOptions& options) {
  std::string* const scenario = only_scenario_of(verb);
  if (scenario == nullptr) return {};
  if (has_failure_record(*scenario))
    if (std::string complaint = open_directory(verb, *scenario, options); !complaint.empty())
      return complaint;
  if (g_expect_option.empty()) return {};
  g_named_failure.record.expected = parse_expectation(g_expect_option);
  g_named_failure.record.seed = seed_of(verb);
  return {};
}

}  // namespace pawl::sim
