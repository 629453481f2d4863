#pragma once
// What the command line is about: a system under test, as far as a program that runs it must know it. A value
// of words and functions; sim/main/main.cc hands in pawl's.

#include <chrono>
#include <cstdint>
#include <expected>
#include <functional>
#include <optional>
#include <span>
#include <string>
#include <string_view>
#include <utility>
#include <vector>

#include "sim/cli/verb.h"
#include "sim/run/origin.h"
#include "sim/run/run.h"

namespace pawl::sim {

/// What `--each-site` and its options ask for. Members that are empty or 0 were not given.
struct EachSiteRequest {
  bool is_wanted = false;
  /// Both are lists with commas.
  std::string faults{};
  std::string visits{};
  std::uint32_t depth = 0;
  std::string filter{};
};

/// A scenario file that was read and found sound. Copies share what stands in it.
struct ScenarioFile {
  std::string path;
  /// Its runs.
  RunnerSource runs;
  /// Whether all seeds make the same run.
  bool is_one_run = false;
  /// The text of this scenario with other choices.
  std::function<std::string(const ChoiceList&)> text_with;
  /// Those that stand in the file.
  std::optional<ChoiceList> choices{};
  /// If not empty, these shell words end a replay command and name the scenario in place of `path`.
  std::string arguments{};
  /// False if the system runs outside this program, whose coverage points then say nothing about it.
  bool has_marks = true;
  /// Whether a campaign prints this line of each run's trace. Empty: it prints none.
  std::function<bool(std::string_view line)> prints_line{};
  /// As text_with, for a scenario that names files: they are relative to the file that will hold the text.
  std::function<std::string(const ChoiceList&, const std::string& file)> text_for_file{};
  /// Its hosts run external programs, of which RunSettings can ask for core files.
  bool has_core_files = false;
  /// Its runs take RunSettings::at_site, and it has text_for_file.
  bool has_sites = false;
  /// What the scenario itself asks for.
  EachSiteRequest each_site{};
  /// Without any limit, `run` makes a campaign of so many seeds. If this is 0, it makes one run.
  std::uint64_t default_run_count = 0;
  RunOrigin origin{};
};

/// For the ScenarioFile of any kind of scenario.
template <class Scenario>
ScenarioFile scenario_file(const std::string& path, RunnerSource runs, const Scenario& scenario) {
  return {.path = path,
          .runs = std::move(runs),
          .is_one_run = scenario.is_one_run(),
          .text_with = [scenario](const ChoiceList& choices) { return scenario.text_with(choices); },
          .choices = scenario.choices() != nullptr ? std::optional(*scenario.choices()) : std::nullopt,
          .origin = {inputs_of_scenario(path)}};
}

/// A rule broken by the system's core alone: without hosts, disks, clients or faults that the simulator
/// makes.
struct CoreFailure {
  /// What happens, in one line.
  std::string about;
  /// A test of the core by itself that shows it.
  std::string test;
};

struct Subject {
  /// What --version and --help say.
  std::string version;
  std::string about;
  /// An error reads `FILE:LINE:COLUMN: what is wrong and what to do`.
  std::function<std::expected<ScenarioFile, std::string>(const std::string& path)> read;
  /// The oracles that the system has beside everybody's.
  std::span<const OracleRule> rules;
  /// The names of its phases (sim/base/strikes.h); empty: it tells none apart.
  std::span<const std::string_view> phases;
  /// Looks for so long whether the core alone breaks a rule; nothing: it was not seen to. Empty: there is no
  /// telling.
  std::function<std::optional<CoreFailure>(std::chrono::nanoseconds)> blame_core{};
  /// What else the program can do.
  std::vector<Verb> verbs;
  /// Some of its scenarios have sites, and its verbs get the option --at-site.
  bool has_sites = false;
};

}  // namespace pawl::sim
