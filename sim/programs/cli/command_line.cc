#include "sim/programs/cli/command_line.h"

#include <unistd.h>

#include <algorithm>
#include <cstdlib>
#include <filesystem>
#include <optional>

#include "sim/base/user_files.h"
#include "sim/cli/complain.h"
#include "sim/cli/interrupt.h"
#include "sim/cli/named_failure.h"
#include "sim/cli/program.h"
#include "sim/cli/verbs.h"
#include "sim/linux/disk/data_directory.h"
#include "sim/linux/disk/scratch_space.h"
#include "sim/programs/cli/init_verb.h"
#include "sim/programs/cli/inspection_verbs.h"
#include "sim/programs/cli/scenario.h"
#include "sim/programs/cli/test_verb.h"
#include "sim/programs/system/system.h"
#include "sim/scenario/text.h"

namespace pawl::sim::external {
namespace {

/// For the handler of std::quick_exit.
std::optional<LockedDirectory>* g_scratch = nullptr;

/// Moves what follows `--` to `command`, and returns how many arguments are left. Scenarios may follow `--`
/// too.
int take_command(int argc, char** argv, std::vector<std::string>& command) {
  char** const end = argv + argc;
  char** const dashes = std::find(argv, end, std::string_view("--"));
  const auto is_scenario = [](const char* word) {
    std::error_code error;
    const bool is_plain_file = std::filesystem::is_regular_file(word, error) && access(word, X_OK) != 0;
    return std::string_view(word).ends_with(".textproto") || is_plain_file ||
           std::filesystem::is_directory(word, error);
  };
  const auto names_workload = [](std::string_view word) {
    return word.starts_with("-w") || word.starts_with("--workload");
  };
  if (dashes == end) return argc;
  const bool takes_scenarios =
      argc > 1 && argv[1] != std::string_view("merge") && argv[1] != std::string_view("explore");
  if (!takes_scenarios ||
      (argv[1] != std::string_view("init") && std::none_of(argv, dashes, names_workload) &&
       std::all_of(dashes + 1, end, is_scenario)))
    return argc;
  command.assign(dashes + 1, end);
  return static_cast<int>(dashes - argv);
}

class CommandLine {
 public:
  explicit CommandLine(Subject subject) : subject_(std::move(subject)) {
    rules_.assign(subject_.rules.begin(), subject_.rules.end());
    rules_.insert(rules_.end(), external_rules().begin(), external_rules().end());
    subject_.rules = rules_;
    subject_.has_sites = true;
    subject_.read = [this, read_own = subject_.read](const std::string& path) {
      const bool is_external =
          !shell_words_of(flags_).empty() || is_external_scenario(read_text(path).value_or(""));
      return is_external ? read_external(path) : read_own(path);
    };
  }

  int run(int argc, char** argv) {
    for (Verb& verb : verbs_of(subject_, argv[0])) {
      if (std::ranges::count(subject_.verbs, verb.name, &Verb::name) == 0 && extend(verb))
        extended_.push_back(std::move(verb));
    }
    for (Verb& verb : inspection_verbs(subject_, argv[0], inspection_words_, [this] { return scratch(); })) {
      // The host comes after the scenario, which therefore cannot be left out.
      const Option scenario = verb.options.front();
      extend(verb);
      verb.options.front() = scenario;
      extended_.push_back(std::move(verb));
    }
    argc = take_inspection_words(argc, argv, inspection_words_);
    Verb another_run = run_verb(subject_, argv[0]);
    extend(another_run);
    extended_.push_back(test_verb(std::move(another_run), flags_, trace_filter_));
    // The order of the verbs in the help stays the same.
    extended_.push_back(merge_verb());
    extended_.push_back(sites_verb(subject_, argv[0]));
    extend(extended_.back());
    extended_.push_back(init_verb(flags_.command, [this] { return scratch(); }));
    subject_.verbs.insert(subject_.verbs.begin(), extended_.begin(), extended_.end());
    const int code = simulate(subject_, take_command(argc, argv, flags_.command), argv);
    if (code != kUsage && code != kDamaged) mark_kept_files();
    return is_interrupted() && code != kViolation && code != kCannotWrite ? interrupted_code() : code;
  }

 private:
  /// Adds the flags to a verb. False if it takes no scenario.
  bool extend(Verb& verb) {
    const auto scenario = std::ranges::find_if(
        verb.options, [](const Option& option) { return option.name.starts_with("scenario"); });
    if (scenario == verb.options.end()) return false;
    scenario->need = Option::Need::MayBeLeftOut;
    scenario->about += "; optional with --workload";
    verb.act = [this, place = scenario->place, act = verb.act] {
      return take_recorded_command() && fill_in_scenario(place) ? act() : kUsage;
    };
    for (Option& option : options_of(flags_))
      if (option.name != "--coverage" || verb.name == "run") verb.options.push_back(std::move(option));
    return true;
  }

  /// False if the user must give the command again.
  bool take_recorded_command() {
    const FailureRecord& record = named_failure().record;
    if (!flags_.command.empty()) return true;
    flags_.command = record.command;
    if (record.is_command_masked)
      complain("the evidence leaves out a credential of the nodes' command; add `-- COMMAND` again");
    return !record.is_command_masked;
  }

  /// False if there is neither a file nor what can replace one.
  bool fill_in_scenario(const decltype(Option::place)& place) {
    auto* const* paths = std::get_if<std::vector<std::string>*>(&place);
    auto* const* path = std::get_if<std::string*>(&place);
    // The record of a failure may have flags alone.
    if (paths != nullptr && **paths == std::vector<std::string>(1)) (*paths)->clear();
    has_file_ = paths != nullptr ? !(*paths)->empty() : !(*path)->empty();
    if (has_file_) return true;
    const bool has_program = !flags_.command.empty() || !flags_.bin.empty();
    if (flags_.workload.empty() || !has_program) {
      complain(has_program ? "external nodes need --workload, one of: " +
                                 workload_names(WorkloadKind::Programs::Nodes)
                           : "a scenario is required, or --workload NAME and `-- COMMAND`; see --help");
      return false;
    }
    // The empty path stands for the flags alone.
    if (paths != nullptr) (*paths)->emplace_back();
    if (path != nullptr) **path = flags_.workload;
    return true;
  }

  void mark_kept_files() const {
    std::error_code error;
    if (is_keep_new_) mark_as_result(flags_.keep);
    for (const auto& entry : std::filesystem::directory_iterator(flags_.keep, error))
      if (entry.path().filename().native().starts_with("seed-")) mark_as_result(entry.path());
  }

  /// Throws CannotSimulate.
  const std::filesystem::path& scratch() {
    if (scratch_) return scratch_->path();
    // From now on, the program must return in order to remove its files.
    end_work_on_signals();
    scratch_.emplace(choose_scratch_parent());
    mark_as_result(scratch_->path());
    if (!allows_programs(scratch_->path()))
      warn(
          "every temporary directory is mounted with noexec, so no program can run from a simulated "
          "disk; set TMPDIR to another directory");
    g_scratch = &scratch_;
    std::at_quick_exit([] { g_scratch->reset(); });
    if (!can_fix_addresses())
      warn(
          "this system refuses to turn off address randomisation, so programs that hash or print "
          "addresses may violate `deterministic`; in a container, allow personality(ADDR_NO_RANDOMIZE)");
    return scratch_->path();
  }

  std::expected<ScenarioFile, std::string> read_external(const std::string& path) {
    // That would model-check the subject's own core.
    subject_.blame_core = nullptr;
    if (!flags_.keep.empty()) claim_outputs_starting_with("--keep", flags_.keep + "/seed-");
    std::error_code ignored;
    is_keep_new_ = !std::filesystem::exists(flags_.keep, ignored);
    try {
      auto scenario = read_external_scenario(has_file_ ? path : "", flags_, scratch());
      if (scenario) scenario->prints_line = trace_filter_;
      if (!scenario && !flags_.workload.empty() && flags_.command.empty() && flags_.bin.empty() &&
          !read_text(path))
        scenario.error() += ", and put a node's command after `--`";
      return scenario;
    } catch (const CannotSimulate& error) {
      return std::unexpected(error.what());
    }
  }

  Subject subject_;
  std::vector<OracleRule> rules_;
  std::vector<Verb> extended_;
  Flags flags_;
  std::vector<std::string> inspection_words_;
  TraceFilter trace_filter_;
  bool has_file_ = true;
  /// The directory of --keep did not exist before this command.
  bool is_keep_new_ = false;
  std::optional<LockedDirectory> scratch_;
};

}  // namespace

int simulate_with_external_nodes(Subject subject, int argc, char** argv) {
  return CommandLine(std::move(subject)).run(argc, argv);
}

}  // namespace pawl::sim::external
