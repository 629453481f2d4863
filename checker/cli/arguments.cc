#include "checker/cli/arguments.h"

#include <fmt/format.h>
#include <fmt/ranges.h>
#include <unistd.h>

#include <CLI/CLI.hpp>
#include <algorithm>
#include <cstdio>
#include <filesystem>
#include <iostream>
#include <sstream>
#include <string_view>
#include <thread>
#include <utility>
#include <vector>

#include "checker/cli/cgroup.h"
#include "checker/cli/complain.h"
#include "checker/cli/decimal_options.h"
#include "checker/cli/option_words.h"
#include "checker/cli/version.h"
#include "checker/history/controls.h"
#include "checker/history/event_reader.h"
#include "checker/model/catalog.h"
#include "checker/workloads/workload.h"

namespace pawl::checker {
namespace {

constexpr double kDeadlineSeconds = 60;
constexpr double kDeadlineSecondsMax = 1e8;
constexpr std::uint64_t kMemoryBytesMin = std::uint64_t{16} << 20;
constexpr std::uint64_t kMemoryBytesMax = std::uint64_t{1} << 50;
constexpr std::uint64_t kMemoryBytes = std::uint64_t{4} << 30;

constexpr const char* kExplanation =
    "Input formats: Jepsen's history.edn, history.txt and jepsen.log; JSON; JSON Lines.\n"
    "Exit codes: 0 pass, 1 violation, 2 unknown (limit reached or too little evidence),\n"
    "3 the second opinion differs, 64 usage error, 65 invalid history or custom model.";

// The models by what is asked of them, for the end of the help.
std::string explanation() {
  std::vector<std::string_view> objects;
  std::vector<std::string_view> transactions;
  std::vector<std::string_view> workloads;
  for (const std::string_view name : model_names())
    (find_workload(name) ? workloads : is_of_transactions(name) ? transactions : objects).push_back(name);
  return fmt::format(
      "Object models: {}\n"
      "Transaction models: {}\n"
      "Jepsen workloads: {}\n\n{}",
      fmt::join(objects, ", "), fmt::join(transactions, ", "), fmt::join(workloads, ", "), kExplanation);
}

// Flags that choose one of several words.
struct Words {
  std::string nil_read = "value";
  std::string cas_fail = "drop";
  std::string tuples = "guess";
  std::string order;
  std::string level;
};

std::expected<void, std::string> settle_words(const Words& words, Arguments& arguments) {
  constexpr Choice<Order> kOrders[] = {{"lines", Order::Lines}, {"time", Order::Time}};
  auto chosen =
      choose<Order>("--order", words.order.empty() ? "lines" : words.order, kOrders, arguments.order);
  const std::pair<std::string_view, const std::string&> others[] = {{"nil-read", words.nil_read},
                                                                    {"cas-fail", words.cas_fail},
                                                                    {"level", words.level},
                                                                    {"tuples", words.tuples}};
  for (const auto& [name, word] : others) {
    if (chosen && !word.empty()) chosen = set_option(arguments.options, name, word);
  }
  return chosen;
}

// Of the container, if it has less.
std::uint64_t half_of_the_machine() {
  const auto machine = static_cast<std::uint64_t>(::sysconf(_SC_PHYS_PAGES)) *
                       static_cast<std::uint64_t>(::sysconf(_SC_PAGESIZE));
  return std::min(machine, cgroup_memory_limit("/proc/self/cgroup", "/sys/fs/cgroup")) / 2;
}

// No report may replace a file that is read, or the other report.
std::expected<void, std::string> keep_outputs_apart(const Arguments& arguments) {
  namespace fs = std::filesystem;
  std::vector<std::string> inputs{arguments.file == "-" ? "/dev/stdin" : arguments.file,
                                  arguments.model_file};
  std::istringstream words(arguments.model_command);
  for (std::string word; words >> word;) {
    std::erase_if(word, [](char c) { return c == '"' || c == '\''; });
    inputs.push_back(word);
  }
  std::error_code error;
  // A page has the second name until it is whole.
  const std::string unfinished_page = arguments.page.empty() ? "" : arguments.page + ".part";
  for (const std::string& output : {arguments.junit, arguments.page, unfinished_page}) {
    const auto is_output = [&](const std::string& input) { return fs::equivalent(output, input, error); };
    if (fs::is_regular_file(output, error) && std::ranges::any_of(inputs, is_output))
      return std::unexpected(fmt::format("{} is an input file: choose another name for the report", output));
  }
  const auto place_of = [&](const std::string& path) {
    return fs::weakly_canonical(fs::absolute(path), error);
  };
  if (!arguments.junit.empty() && !arguments.page.empty() && !fs::is_other(arguments.page, error) &&
      place_of(arguments.junit) == place_of(arguments.page))
    return std::unexpected("--junit and --html name the same file: choose another name for one");
  return {};
}

// The parser's messages quote the command line.
int exit_code_of(const CLI::App& app, const CLI::Error& error) {
  std::ostringstream message;
  const int code = app.exit(error, std::cout, message);
  fmt::print(stderr, "{}", escape_controls_in_lines(message.str()));
  return code == 0 ? 0 : kExitUsage;
}

// What the flags say in text becomes what check() takes.
std::expected<void, std::string> settle(Arguments& arguments, double deadline_s) {
  if (!(deadline_s > 0) || deadline_s > kDeadlineSecondsMax) {
    return std::unexpected("--deadline must be greater than 0 and at most 100000000 seconds");
  }
  arguments.options.deadline = std::chrono::nanoseconds(static_cast<std::int64_t>(deadline_s * 1e9));
  if (arguments.memory_bytes < kMemoryBytesMin || arguments.memory_bytes > kMemoryBytesMax) {
    return std::unexpected("--memory must be between 16MB and 1PB");
  }
  if (!arguments.init.empty()) {
    auto value = read_value(arguments.init);
    if (!value) {
      return std::unexpected(fmt::format("--init {}: column {}: {}", arguments.init,
                                         value.error().place.column, value.error().what));
    }
    arguments.options.init = std::move(*value);
  }
  if (auto apart = keep_outputs_apart(arguments); !apart) return apart;
  const auto names = model_names();
  if (!arguments.options.model.empty() && std::ranges::find(names, arguments.options.model) == names.end())
    return std::unexpected(no_such_model(arguments.options.model));
  const bool is_own_model = !arguments.model_file.empty() || !arguments.model_command.empty();
  const bool asks_of_named =
      !arguments.init.empty() || !arguments.second_opinion.empty() ||
      arguments.options.level.value_or(Level::StrictSerializable) != Level::StrictSerializable;
  if (is_own_model && asks_of_named) {
    return std::unexpected(
        "--init, --level and --second-opinion require a built-in model; a custom model defines its own "
        "initial state");
  }
  if (!arguments.second_opinion.empty() && !arguments.key_field.empty() && arguments.key_field != "key")
    return std::unexpected("--second-opinion reads keys only from the field \"key\"");
  if (arguments.key_field.starts_with(':')) arguments.key_field.erase(0, 1);
  if (!arguments.second_opinion.empty() && arguments.file == "-") {
    return std::unexpected("--second-opinion needs a file: standard input can be read only once");
  }
  if (arguments.order == Order::Time && (arguments.follows || !arguments.second_opinion.empty())) {
    return std::unexpected(
        "--order time cannot be combined with --follow or --second-opinion, which use line order");
  }
  if (arguments.follows && (!arguments.page.empty() || !arguments.second_opinion.empty())) {
    return std::unexpected(
        "--follow cannot be combined with --html or --second-opinion: run those on the finished file");
  }
  return {};
}

}  // namespace

std::expected<Arguments, int> read_arguments(int argc, char** argv) {
  Arguments arguments;
  CheckOptions& options = arguments.options;
  double deadline_s = kDeadlineSeconds;
  arguments.memory_bytes = std::clamp(half_of_the_machine(), kMemoryBytesMin, kMemoryBytes);
  bool is_json = false;
  bool is_edn = false;
  bool is_whole = false;
  bool searches_only = false;
  bool has_no_core = false;
  bool allows_vacuous = false;
  bool allows_ignored = false;
  Words words;
  options.jobs = std::max(1U, std::thread::hardware_concurrency());
  CLI::App app(
      "Checks a history for linearizability, transaction isolation or a Jepsen workload's invariants.",
      "pawl-check");
  app.set_version_flag("--version", std::string("pawl-check ") + program_version());
  app.footer(explanation());
  app.add_option("file", arguments.file, "history file, or - for standard input")
      ->required()
      ->type_name("FILE");
  auto* model = app.add_option("--model", options.model,
                               "built-in model, listed below (default: inferred from the history)")
                    ->type_name("M");
  auto* model_file =
      app.add_option("--model-file", arguments.model_file, "custom model: a transition table in EDN or JSON")
          ->excludes(model)
          ->type_name("TABLE");
  app.add_option("--model-command", arguments.model_command,
                 "custom model: a program that speaks JSON Lines, such as 'python3 model.py'")
      ->excludes(model)
      ->excludes(model_file)
      ->type_name("COMMAND");
  app.add_option("--init", arguments.init, "initial state as EDN, such as 0, nil, \"\" or {:x 0}")
      ->type_name("V");
  app.add_option("--nil-read", words.nil_read,
                 "meaning of a nil read: value = the object is empty (default), any = matches every state")
      ->type_name("value|any");
  app.add_option("--cas-fail", words.cas_fail,
                 "meaning of a failed cas: drop = ignore it (default), differs = the comparison failed")
      ->type_name("drop|differs");
  app.add_option("--tuples", words.tuples,
                 "whether values are [key value] tuples of independent objects (default: guess)")
      ->type_name("guess|yes|no");
  app.add_option("--order", words.order,
                 "order events by line or by their :time field (default: by line; if the two disagree, a "
                 "pass needs both)")
      ->type_name("lines|time");
  app.add_option("--key-field", arguments.key_field,
                 "field that names the object of an operation (default: key, and a pass is unknown if "
                 "another seems to)")
      ->type_name("NAME");
  app.add_option("--level", words.level,
                 "isolation level to check, from read-uncommitted to strict-serializable (default)")
      ->type_name("L");
  app.add_option("--total", options.total,
                 "expected sum of all balances in the bank model (default: the sum in the first read)")
      ->transform(decimal_integer())
      ->type_name("N");
  app.add_option("--deadline", deadline_s, "time limit for the whole run, in seconds")
      ->type_name("S")
      ->default_val(kDeadlineSeconds);
  app.add_option("--memory", arguments.memory_bytes,
                 "memory limit, such as 64MB (default: half of the RAM or cgroup limit, at most 4GB)")
      ->transform(CLI::AsSizeValue(false).description(""))
      ->transform(decimal_integer())
      ->type_name("M");
  auto* json = app.add_flag("--json", is_json,
                            "print the result as JSON, with the linearization or the counterexample");
  app.add_flag("--edn", is_edn, "print the result as an EDN map in the format of Knossos")->excludes(json);
  app.add_option("--html", arguments.page, "write the history and the verdict as a self-contained HTML page")
      ->type_name("PAGE");
  app.add_option("--junit", arguments.junit, "write the result as a JUnit XML report")->type_name("FILE");
  auto* strict = app.add_flag("--require-evidence", options.demands.every_kind,
                              "also report a pass as unknown if one kind of operation never succeeded");
  app.add_flag("--allow-vacuous", allows_vacuous,
               "pass a history in which nothing or no cas succeeded, or no read returned data")
      ->excludes(strict);
  app.add_flag("--allow-ignored", allows_ignored,
               "pass a history with ignored lines that look like operations or are unreadable");
  app.add_flag("--follow", arguments.follows,
               "check a file while it grows; send SIGINT to get the final verdict");
  app.add_option("--second-opinion", arguments.second_opinion, "also run Knossos and compare the verdicts")
      ->check(CLI::IsMember({"knossos"}).description(""))
      ->type_name("knossos");
  app.add_option("--jobs", options.jobs,
                 "threads that check keys in parallel and share the memory limit (default: one per CPU)")
      ->transform(decimal_integer())
      ->check(CLI::Range(1, 1024).description(""))
      ->type_name("J");
  app.add_flag("--whole", is_whole, "check all keys of the kv model as one object");
  app.add_flag("--search", searches_only, "use only the general search, not the specialised algorithms");
  app.add_flag("--no-core", has_no_core, "do not minimise the counterexample");
  app.add_flag("--quiet", arguments.is_quiet, "hide the progress bar");
  try {
    app.parse(argc, argv);
  } catch (const CLI::RequiredError& error) {
    // The parser looks for what is missing before it looks at what it does not know.
    const auto unknown = app.remaining(true);
    return std::unexpected(exit_code_of(
        app, unknown.empty() ? static_cast<const CLI::ParseError&>(error) : CLI::ExtrasError(unknown)));
  } catch (const CLI::ParseError& error) {
    return std::unexpected(exit_code_of(app, error));
  }
  if (is_json) arguments.output = Output::Json;
  if (is_edn) arguments.output = Output::Edn;
  options.demands.evidence = !allows_vacuous;
  options.demands.all_operations = !allows_ignored;
  options.demands.agreeing_times = words.order.empty();
  options.demands.known_keys = true;
  options.partition = !is_whole;
  options.use_decisions = !searches_only;
  options.explain = !has_no_core;
  options.keep_all = is_json || is_edn || !arguments.page.empty();
  auto settled = settle_words(words, arguments);
  if (settled) settled = settle(arguments, deadline_s);
  if (!settled) {
    complain(fmt::format("pawl-check: {}", settled.error()));
    return std::unexpected(kExitUsage);
  }
  return arguments;
}

}  // namespace pawl::checker
