#include "sim/cli/verbs.h"

#include <fmt/format.h>
#include <fmt/ranges.h>
#include <unistd.h>

#include <algorithm>
#include <atomic>
#include <chrono>
#include <cstdio>
#include <limits>
#include <map>
#include <memory>
#include <mutex>
#include <optional>
#include <set>
#include <utility>
#include <vector>

#include "sim/base/strings.h"
#include "sim/cli/campaign_progress.h"
#include "sim/cli/complain.h"
#include "sim/cli/each_site.h"
#include "sim/cli/files.h"
#include "sim/cli/further_failures.h"
#include "sim/cli/interrupt.h"
#include "sim/cli/minimal.h"
#include "sim/cli/options.h"
#include "sim/cli/result_files.h"
#include "sim/cli/run_limit.h"
#include "sim/cli/saved_failure.h"
#include "sim/cli/totals.h"
#include "sim/cli/verdict.h"
#include "sim/evidence/evidence.h"
#include "sim/evidence/stacks.h"
#include "sim/oracle/campaign_counts.h"
#include "sim/oracle/property_counts.h"
#include "sim/run/campaign_page.h"
#include "sim/run/coverage_report.h"
#include "sim/run/determinism.h"
#include "sim/run/results.h"
#include "sim/run/site_faults.h"
#include "sim/run/system_calls.h"

namespace pawl::sim {
namespace {

using Clock = std::chrono::steady_clock;

/// Of a campaign's bad runs: how many are printed, how many of one oracle leave their evidence.
constexpr std::uint64_t kToldMax = 10;
constexpr std::uint64_t kEvidenceMax = 3;
/// The last of so many seeds is repeated to check determinism.
constexpr std::uint64_t kEarlySeeds = 8;
constexpr double kSecondsToMinimize = 60;

struct AskedToRun {
  std::string program;
  /// Where words for people go.
  std::FILE* out = stdout;
  std::vector<std::string> paths;
  CampaignSettings campaign;
  std::optional<std::uint64_t> seed;
  /// How many seeds; none: as many as a budget of time allows, a default campaign, or one.
  std::optional<std::uint64_t> runs;
  /// All campaigns together; none: they end by their runs alone.
  std::optional<double> seconds;
  EvidencePlace evidence;
  bool wants_report = false;
  bool goes_on = false;
  /// The first failure of each oracle is made small, for so many seconds at most.
  bool minimizes = false;
  bool shows_marks = false;
  std::string marks_out;
  std::string coverage_out;
  ResultFiles files;
  std::string shard;
  std::uint64_t rerun_every = 50;
  Isolation isolation;
  EachSiteRequest each_site;
  /// The number of seeds is that of the scenario's plan, because nothing else was asked for.
  bool is_default_campaign = false;
};

/// Fills in what depends on the scenario.
std::expected<AskedToRun, std::string> request_for(AskedToRun asked, const ScenarioFile& scenario) {
  auto each_site = each_site_request(asked.each_site, scenario);
  if (!each_site) return std::unexpected(each_site.error());
  asked.each_site = std::move(*each_site);
  asked.is_default_campaign = scenario.default_run_count > 0 && !asked.runs && !asked.seed &&
                              !asked.seconds && !asked.each_site.is_wanted;
  if (!asked.is_default_campaign) return asked;
  asked.campaign.run_count = scenario.default_run_count;
  asked.campaign.stops_at_violation = !asked.goes_on;
  return asked;
}

/// Parses I/N. Shard 0 is shard N, so that jobs may count from 0 or from 1.
std::optional<Shard> parse_shard(std::string_view text) {
  const std::size_t slash = text.find('/');
  if (slash == std::string_view::npos) return std::nullopt;
  const auto index = parse_integer<std::uint64_t>(text.substr(0, slash));
  const std::uint64_t count = parse_integer<std::uint64_t>(text.substr(slash + 1)).value_or(0);
  if (!index || count == 0 || count > Shard::kCountMax || *index > count) return std::nullopt;
  return Shard{*index == 0 ? count : *index, count};
}

/// The seeds of a scenario that this process runs.
CampaignSettings own_seeds(const AskedToRun& asked, const ScenarioFile& scenario) {
  const Shard shard = parse_shard(asked.shard).value_or(Shard{});
  CampaignSettings settings = asked.campaign;
  if (scenario.is_one_run) settings.run_count = 1;
  settings.first_seed += shard.index - 1;
  settings.passed_violations_max = kPassedViolationsMax;
  settings.seed_stride = shard.count;
  settings.run_count = (settings.run_count + shard.count - shard.index) / shard.count;
  return settings;
}

/// Each kind gets evidence of its own.
std::string kind_of_failure(const Violation& violation) {
  return violation.oracle + ' ' + violation.property;
}

std::uint64_t evidence_max(const Violation& violation) { return violation.is_known ? 1 : kEvidenceMax; }

/// The runs of one scenario under way.
class Campaign {
 public:
  Campaign(const AskedToRun& asked, const ScenarioFile& scenario,
           std::optional<std::chrono::nanoseconds> time)
      : asked_(asked), scenario_(scenario), time_(time) {
    report_.invocation = {asked.program, scenario.path, asked.campaign.oracles_off, {}, scenario.arguments};
    if (const auto shard = parse_shard(asked.shard))
      report_.shard = Shard{shard->index, shard->count, asked.campaign.first_seed, asked.campaign.run_count};
    if (scenario.text_with)
      report_.scenario_hash = fmt::format(
          "{:016x}", Hasher{}.add(scenario.text_with({}) + identity_of(asked.each_site)).finish().low);
    saved_failure_note_ = follow_saved_failure(asked.out, scenario_, asked.isolation, report_.invocation);
    report_.invocation.origin = scenario_.origin;
    // The spare runner repeats failures and makes their evidence.
    scenario_.runs =
        isolate(scenario_.runs, asked.campaign.job_count * (asked.minimizes ? 2 : 1) + 1, asked.isolation);
  }

  CampaignReport run() {
    const Clock::time_point begin = Clock::now();
    const auto processor_begin = cpu_time_with_workers();
    CampaignSettings settings = own_seeds(asked_, scenario_);
    // The first run is made however little time there is, and however early the interrupt: a campaign without
    // runs would seem well.
    std::atomic<bool> has_begun = false;
    settings.is_over = [begin, time = time_, &has_begun] {
      const bool is_late = time && Clock::now() - begin >= *time;
      return has_begun.exchange(true) && (is_late || is_interrupted());
    };
    if (scenario_.prints_line)
      settings.trace = [this](const std::string& line) {
        if (scenario_.prints_line(line)) fmt::print(asked_.out, "{}\n", line);
      };
    const RunnerSource limited =
        with_run_limit(scenario_.runs, time_ ? std::optional(begin + *time_) : std::nullopt);
    asked_.each_site.is_wanted ? run_each_site(limited, settings) : run_seeds(limited, settings);
    bar_.reset();
    report_.was_interrupted = is_interrupted();
    report_.cost.wall = Clock::now() - begin;
    report_.cost.processor = cpu_time_with_workers() - processor_begin;
    if (untold_ > 0)
      fmt::print(asked_.out, "... and {} more{}\n", untold_,
                 untold_seeds_.empty()
                     ? ""
                     : fmt::format("; seeds with violations include {}", fmt::join(untold_seeds_, ", ")));
    report_.command_warnings = warnings_so_far();
    if (!saved_failure_note_.empty()) report_.command_warnings.push_back(saved_failure_note_);
    return std::move(report_);
  }

  /// After run(). False if a report was asked for and cannot be written.
  bool write_report(const Invocation& invocation) const {
    if (!asked_.wants_report || !seed_to_report_ || is_interrupted()) return true;
    const RunSettings settings = settings_for(invocation, *seed_to_report_, nullptr);
    return leave_report(asked_.out, scenario_.runs(), settings, invocation,
                        place_of(invocation, settings.seed, asked_.evidence));
  }

 private:
  /// The sample does not depend on the shard. Mixing spreads it evenly over any number of shards.
  bool is_sampled(std::uint64_t number) const {
    return asked_.rerun_every != 0 && mix(number) % asked_.rerun_every == 0;
  }

  RunnerSource with_sampled_seeds(const RunnerSource& source) {
    // A failure is repeated anyway, so the first few seeds get their chance before a passing one is. Nothing
    // tells how many seeds fit into a limit of time.
    const bool may_end_early = time_ || scenario_.is_one_run || asked_.each_site.is_wanted;
    const std::uint64_t place = may_end_early ? 0 : std::min(asked_.campaign.run_count, kEarlySeeds) - 1;
    const auto is_checked = [this, place](std::uint64_t seed) {
      return is_sampled(seed) || (asked_.rerun_every != 0 && seed == asked_.campaign.first_seed + place);
    };
    return with_determinism_check(source, is_checked, repeats_later());
  }

  /// The failures that may leave evidence are repeated only once, by the run that makes it. The spare runner
  /// does that, which also shows whether a failure depends on what earlier seeds have left in its own.
  RepeatLater repeats_later() {
    return [this](const RunResult& result, const EventLog& events) {
      const std::scoped_lock lock(mutex_);
      bool is_put_off = false;
      // Jobs do not end in the order of their seeds.
      for (const Violation& each : result.violations())
        is_put_off |= put_off_[kind_of_failure(each)]++ < evidence_max(each) + asked_.campaign.job_count - 1;
      if (!is_put_off) return false;
      unrepeated_[result.seed] = events;
      if (result.has_new_violation() && result.figure(kSystemCallsFigure) > 0)
        bar_->tell(fmt::format("{} {} has failed; it is repeated before its verdict",
                               asked_.each_site.is_wanted ? "run" : "seed", result.seed));
      return true;
    };
  }

  void run_seeds(const RunnerSource& source, CampaignSettings settings) {
    bar_.emplace(Extent{settings.run_count, time_});
    bar_->show(0, progress_words(report_.sum));
    // The failure that has stopped the jobs may vanish when it is repeated.
    for (bool was_stopped = true; was_stopped && report_.sum.violations == 0;) {
      const CampaignSum made =
          run_campaign(with_sampled_seeds(source), settings, [&](const RunResult& result) {
            account(result, result.seed, {});
            bar_->show(report_.sum.runs, progress_words(report_.sum));
          });
      settings.first_seed += made.runs * settings.seed_stride;
      settings.run_count -= made.runs;
      was_stopped = settings.run_count > 0 && !settings.is_over();
    }
  }

  /// Every shard takes every seed, and a share of its first faults.
  void run_each_site(const RunnerSource& source, const CampaignSettings& settings) {
    const std::uint64_t seed_count = scenario_.is_one_run ? 1 : asked_.campaign.run_count;
    const Shard shard = report_.shard.value_or(Shard{});
    const auto goes_on = [&] {
      return !settings.is_over() && (!settings.stops_at_violation || report_.sum.violations == 0);
    };
    for (std::uint64_t i = 0; i < seed_count && goes_on(); ++i) {
      RunSettings first = settings_of_seed(asked_.campaign.first_seed + i);
      first.at_site = kNoSiteFault;
      first.lists_sites = true;
      first.passed_violations_max = kPassedViolationsMax;
      bar_.emplace(Extent{1, std::nullopt});
      bar_->show(0, fmt::format("seed {}: listing its sites", first.seed));
      RunResult listing = (shard.index == 1 ? with_sampled_seeds(source) : source)()(first);
      if (shard.index == 1) account(listing, first.seed, first.at_site);
      bar_->clear();
      listing = result_of_seed(std::move(listing));
      if (listing.violation || !listing.unknown.empty()) {
        fmt::print(asked_.out, "seed {} does not pass without a fault at a site, so none is struck\n",
                   first.seed);
        continue;
      }
      EachSitePlan plan(asked_.each_site, first.seed);
      plan.add_new_sites(first.at_site, listing.sites);
      for (std::uint32_t depth = 1; depth <= asked_.each_site.depth && goes_on(); ++depth)
        run_round(source, settings, {first.seed, depth, depth == 1 ? shard : Shard{}}, plan);
    }
  }

  struct RoundPlace {
    std::uint64_t seed = 0;
    std::uint32_t depth = 0;
    Shard shard;
  };
  /// The campaign numbers these runs as if they were seeds.
  void run_round(const RunnerSource& source, CampaignSettings settings, const RoundPlace& place,
                 EachSitePlan& plan) {
    const EachSitePlan::Round round = plan.take_round();
    const bool goes_deeper = place.depth < asked_.each_site.depth;
    fmt::print(asked_.out, "seed {}: {} runs for {} sites{}\n", place.seed, round.runs.size(),
               round.site_count, place.depth == 1 ? "" : " that only a recovery passes");
    std::fflush(asked_.out);
    if (round.runs.empty() && place.depth == 1)
      report_.incomplete = fmt::format("seed {} passes no site to strike; `sites` lists them", place.seed);
    const RunnerSource numbered = [&]() -> Runner {
      return [&, runner = source()](RunSettings run) {
        const std::uint64_t number = std::exchange(run.seed, place.seed);
        run.at_site = round.runs[number - 1];
        run.lists_sites = goes_deeper && !run.is_trial;
        RunResult result = runner(run);
        result.seed = number;
        return result;
      };
    };
    settings.first_seed = place.shard.index;
    settings.seed_stride = place.shard.count;
    settings.run_count = (round.runs.size() + place.shard.count - place.shard.index) / place.shard.count;
    bar_.emplace(Extent{settings.run_count, std::nullopt});
    std::uint64_t done = 0;
    const auto is_checked = [this](std::uint64_t number) { return is_sampled(number); };
    run_campaign(with_determinism_check(numbered, is_checked, repeats_later()), settings,
                 [&](const RunResult& result) {
                   const std::string& at_site = round.runs[result.seed - 1];
                   account(result, place.seed, at_site);
                   if (!result.has_new_violation() && result.unknown.empty())
                     plan.add_new_sites(at_site, result.sites);
                   bar_->show(++done, progress_words(report_.sum));
                 });
    bar_->clear();
  }

  /// Of a run whose evidence has been made.
  using Evidence = std::optional<std::expected<void, std::string>>;

  /// With faults at sites, the seed in `result` is only the number of the run.
  void account(RunResult result, std::uint64_t seed, const std::string& at_site) {
    const std::uint64_t number = std::exchange(result.seed, seed);
    std::map<std::size_t, Evidence> evidence = repeat_if_put_off(result, number, at_site);
    const RunResult whole = result_of_seed(result);
    report_.sum.add(whole);
    const std::vector<SeedFailure> failures = failures_of(result, asked_.campaign.oracles_off);
    for (std::size_t i = 0; i < failures.size(); ++i) take(failures[i], at_site, evidence[i]);
    if (!whole.violation && !is_good(whole)) take({whole, asked_.campaign.oracles_off}, at_site, {});
    if (!result.violation && !result.was_interrupted && !seed_to_report_) seed_to_report_ = seed;
  }

  RunSettings settings_of_seed(std::uint64_t seed) const {
    return settings_for(report_.invocation, seed, nullptr);
  }

  /// Of the run that ends at this failure.
  RunSettings settings_of(const SeedFailure& failure) const {
    RunSettings settings = settings_of_seed(failure.result.seed);
    settings.oracles_off = failure.oracles_off;
    settings.lessons = failure.result.lessons;
    return settings;
  }

  BadRun bad_run_of(const SeedFailure& failure, const std::string& at_site) const {
    const RunResult& result = failure.result;
    return {.seed = result.seed,
            .violation = result.violation,
            .unknown = result.unknown,
            .thin = below(result.floors),
            .evidence = {},
            .at_site = at_site,
            .oracles_off = failure.oracles_off == asked_.campaign.oracles_off ? "" : failure.oracles_off};
  }

  /// Returns the evidence that the repeat has made, by the index of the violation.
  std::map<std::size_t, Evidence> repeat_if_put_off(RunResult& result, std::uint64_t number,
                                                    const std::string& at_site) {
    std::unique_lock lock(mutex_);
    const auto events = unrepeated_.extract(number);
    lock.unlock();
    std::map<std::size_t, Evidence> evidence;
    if (!events) return evidence;
    RunSettings settings = settings_of_seed(result.seed);
    settings.passed_violations_max = kPassedViolationsMax;
    std::vector<std::string> folders;
    const auto write_all = [&](const Runner& runner, const RunSettings& whole) {
      const std::vector<SeedFailure> failures = failures_of(result, asked_.campaign.oracles_off);
      SharedRun shared;
      bool has_cores = false;
      // The run of the last failure holds those of the others, but not their own core files. It is also the
      // repeat, so a failure before it gets its evidence later if the last one gets none.
      for (std::size_t i = failures.size(); i-- > 0;) {
        const Violation& violation = failures[i].result.violation.value();
        const bool is_first = i + 1 == failures.size();
        if (asked_.evidence.is_unwanted || kept_[kind_of_failure(violation)] >= evidence_max(violation)) {
          if (is_first) return;
          continue;
        }
        const Invocation invocation = invocation_of(bad_run_of(failures[i], at_site), report_.invocation);
        Runner own = is_first && i > 0 ? shared.keeping(runner) : runner;
        if (!is_first && !has_cores) own = shared.up_to(i, runner);
        folders.push_back(place_of(invocation, result.seed, asked_.evidence).folder);
        evidence[i] =
            write_evidence(own, is_first ? whole : settings_of(failures[i]), invocation, folders.back(), {});
        if (!evidence[i].value()) return;
        has_cores = has_cores || has_core_files(folders.back());
      }
    };
    repeat_failure(result, events.mapped(), with_site_faults(scenario_, at_site).runs(), settings, write_all);
    // This removes only the empty ones.
    for (const std::string& folder : folders) rmdir(folder.c_str());
    return evidence;
  }

  /// Keeps a bad run: its failure stays though the campaign goes on.
  void take(const SeedFailure& failure, const std::string& at_site, const Evidence& evidence) {
    const RunResult& result = failure.result;
    BadRun bad = bad_run_of(failure, at_site);
    const Invocation invocation = invocation_of(bad, report_.invocation);
    const ScenarioFile scenario = with_site_faults(scenario_, at_site);
    bar_->clear();
    // A violation of its own kind is told though others filled the terminal.
    const bool is_kept =
        result.violation && kept_[kind_of_failure(*result.violation)]++ < evidence_max(*result.violation);
    if (bad.is_known() && !is_kept) return;
    const bool is_examined = is_kept && !is_nondeterministic(result);
    const EvidencePlace place = place_of(
        invocation, result.seed, {asked_.evidence.folder, !is_examined || asked_.evidence.is_unwanted});
    if (bad.is_known() || (result.violation ? violations_ : others_)++ < kToldMax || is_kept) {
      tell_verdict(asked_.out, with_evidence(invocation, place), result, !place.is_unwanted);
    } else {
      ++untold_;
      if (result.violation && violations_ <= kBadRunsListedMax) untold_seeds_.insert(result.seed);
    }
    if (is_examined) {
      bad.evidence =
          evidence ? tell_evidence(asked_.out, *evidence, place)
                   : leave_evidence(asked_.out, scenario.runs(), settings_of(failure), invocation, place, {});
    }
    if (is_examined && asked_.minimizes && !bad.is_known() &&
        kept_[kind_of_failure(*result.violation)] == 1 && !is_interrupted()) {
      FailingRun failing;
      failing.invocation = invocation;
      failing.seed = result.seed;
      failing.seconds = kSecondsToMinimize;
      failing.jobs = asked_.campaign.job_count;
      failing.evidence = asked_.evidence;
      leave_minimal(asked_.out, failing, {scenario, {result.seed, nullptr, std::nullopt}}, {});
    }
    if ((result.violation ? violations_ : others_) <= kBadRunsListedMax)
      report_.bad_runs.push_back(std::move(bad));
  }

  const AskedToRun& asked_;
  ScenarioFile scenario_;
  std::optional<std::chrono::nanoseconds> time_;
  std::string saved_failure_note_;
  std::optional<CampaignProgress> bar_;
  CampaignReport report_;
  /// Counted apart: thin runs, of which a long campaign has some, must not crowd out a violation's seed.
  std::uint64_t violations_ = 0;
  std::uint64_t others_ = 0;
  std::uint64_t untold_ = 0;
  std::set<std::uint64_t> untold_seeds_;
  std::optional<std::uint64_t> seed_to_report_;
  /// By kind_of_failure().
  std::map<std::string, std::uint64_t> kept_;
  /// Guards the two below.
  std::mutex mutex_;
  std::map<std::string, std::uint64_t> put_off_;
  /// The failures that wait for their repeat, by seed.
  std::map<std::uint64_t, EventLog> unrepeated_;
};

std::expected<std::vector<ScenarioFile>, std::string> read_all(const Subject& subject,
                                                               const std::vector<std::string>& paths) {
  const auto files = scenario_files(paths);
  if (!files) return std::unexpected(files.error());
  std::vector<ScenarioFile> scenarios;
  for (const std::string& file : *files) {
    auto scenario = subject.read(file);
    if (!scenario) return std::unexpected(scenario.error());
    scenarios.push_back(std::move(*scenario));
  }
  return scenarios;
}

bool write_results(const Subject& subject, const AskedToRun& asked,
                   const std::vector<CampaignReport>& reports, const MarkSum& marks) {
  if (asked.shows_marks) {
    std::uint64_t runs = 0;
    for (const CampaignReport& report : reports) runs += report.sum.runs;
    fmt::print(asked.out, "{}", marks_text(marks, runs));
  }
  if (!asked.marks_out.empty() && !write_file(asked.marks_out, marks_table(marks, subject.phases)))
    return false;
  CountSum counts;
  for (const CampaignReport& report : reports) counts.add(report.sum.counts.all());
  if (!asked.coverage_out.empty() && !write_file(asked.coverage_out, coverage_table(counts))) return false;
  return asked.files.write(reports);
}

/// Several properties may have left evidence, so it gets an index.
bool write_page_of_evidence(const AskedToRun& asked, const std::vector<CampaignReport>& reports) {
  const auto needs_page = [](const CampaignReport& report) {
    return std::ranges::any_of(report.bad_runs, [](const BadRun& run) { return !run.evidence.empty(); }) &&
           std::ranges::any_of(property_tallies(report.sum.counts), &PropertyTally::is_named);
  };
  if (!asked.files.html.empty() || std::ranges::none_of(reports, needs_page)) return true;
  const std::string path = std::filesystem::path(asked.evidence.folder) / "campaign.html";
  if (!write_file(path, campaign_page(reports, path))) return false;
  fmt::print(asked.out, "all properties and their evidence: {}\n", path);
  return true;
}

/// A signal has ended the preparation of a scenario, such as the unpacking of its images.
ExitCode report_early_interruption(const AskedToRun& asked) {
  std::vector<CampaignReport> reports;
  for (const std::string& path : asked.paths) {
    CampaignReport& report = reports.emplace_back();
    report.invocation = {asked.program, path, asked.campaign.oracles_off, {}};
    report.sum.marks = MarkSum(std::vector<MarkSum::Line>{});
    report.was_interrupted = true;
    report.incomplete = "the campaign was interrupted before its first run";
    fmt::print(asked.out, "UNKNOWN   {}: {}\n", path, report.incomplete);
  }
  return asked.files.write(reports) ? interrupted_code() : kCannotWrite;
}

ExitCode run(const Subject& subject, const AskedToRun& asked) {
  const auto scenarios = read_all(subject, asked.paths);
  if (!scenarios) complain(scenarios.error());
  if (!scenarios) return is_interrupted() ? report_early_interruption(asked) : kDamaged;
  std::vector<AskedToRun> requests;
  for (const ScenarioFile& scenario : *scenarios) {
    auto request = request_for(asked, scenario);
    if (!request) return fail_with(kUsage, request.error());
    requests.push_back(std::move(*request));
    if (const std::string error = sites_complaint(scenario); asked.each_site.is_wanted && !error.empty())
      return fail_with(kDamaged, error);
  }
  end_work_on_signals();
  const Clock::time_point begin = Clock::now();
  std::vector<CampaignReport> reports;
  // The coverage points are pawl's own, which mean nothing to a user's programs.
  const bool has_marks = std::ranges::any_of(*scenarios, &ScenarioFile::has_marks);
  if (!has_marks && (asked.shows_marks || !asked.marks_out.empty()))
    warn(
        "real programs have no coverage points; the summary lists their properties, and --coverage their "
        "functions");
  MarkSum marks = has_marks ? MarkSum() : MarkSum(std::vector<MarkSum::Line>{});
  bool has_written_all = true;
  // A signal that comes before the first scenario finds one all the same, so that there is something to sum
  // up.
  for (std::size_t i = 0; i < scenarios->size() && (i == 0 || !is_interrupted()); ++i) {
    std::optional<std::chrono::nanoseconds> time;
    if (asked.seconds) {
      // What the scenarios before did not use is for those that come.
      const std::chrono::duration<double> left =
          std::chrono::duration<double>(*asked.seconds) - (Clock::now() - begin);
      time = std::chrono::duration_cast<std::chrono::nanoseconds>(left / (scenarios->size() - i));
    }
    Campaign campaign(requests[i], (*scenarios)[i], time);
    CampaignReport& report = reports.emplace_back(campaign.run());
    has_written_all = campaign.write_report(report.invocation) && has_written_all;
    if ((*scenarios)[i].has_marks)
      marks.add(report.sum.marks);
    else
      report.sum.marks = MarkSum(std::vector<MarkSum::Line>{});
    if (report.was_interrupted && requests[i].each_site.is_wanted)
      fmt::print(asked.out, "interrupted before all sites were struck\n");
    else if (report.was_interrupted)
      fmt::print(asked.out, "interrupted before all {} runs were made\n",
                 own_seeds(requests[i], (*scenarios)[i]).run_count);
    fmt::print(asked.out, "{}", summary_text(report.invocation.scenario, report.sum, report.cost));
    if (requests[i].is_default_campaign && report.sum.runs == requests[i].campaign.run_count &&
        report.sum.violations == 0)
      fmt::print(asked.out, "  plan: {}\n", plan_summary(report.sum.counts));
    if (!report.incomplete.empty())
      fmt::print(asked.out, "UNKNOWN   {}: {}\n", report.invocation.scenario, report.incomplete);
    std::fflush(asked.out);
    if (asked.campaign.stops_at_violation && report.sum.violations != 0) break;
  }
  if (scenarios->size() > 1) fmt::print(asked.out, "{}", total_text(reports));
  has_written_all = write_page_of_evidence(asked, reports) && has_written_all;
  has_written_all = write_results(subject, asked, reports, marks) && has_written_all;
  fmt::print(asked.out, "{}", result_line(reports));
  return has_written_all ? exit_code(reports) : kCannotWrite;
}

std::vector<Option> results_options(AskedToRun& asked) {
  return {
      {.name = "--stop",
       .about = "start no more runs after a violation",
       .place = &asked.campaign.stops_at_violation},
      {.name = "--keep-going",
       .about = "continue after a violation (the default, unless the number of seeds is left to `run`)",
       .place = &asked.goes_on,
       .excludes = "--stop"},
      {.name = "--minimize",
       .about =
           "also minimise the first violation of each oracle, each with the default budget of `minimize`",
       .place = &asked.minimizes},
      {.name = "--marks",
       .about = "print which coverage points the runs hit and missed",
       .place = &asked.shows_marks},
      {.name = "--marks-out",
       .about = "write `name TAB runs TAB hits` for each coverage point to this file",
       .place = &asked.marks_out,
       .is_output = true},
  };
}

}  // namespace

Verb run_verb(const Subject& subject, const std::string& program) {
  const auto asked = std::make_shared<AskedToRun>();
  asked->program = program;
  std::vector<Option> options{
      {.name = "scenarios",
       .about = "scenario files (*.textproto), or directories to search for them",
       .place = &asked->paths,
       .need = Option::Need::MustBeThere},
      {.name = "--seed",
       .about = "first seed (default 1)",
       .place = OptionalCount{&asked->seed, 0, std::numeric_limits<std::uint64_t>::max()}},
      oracles_off_option(asked->campaign.oracles_off, subject),
      {.name = "--runs",
       .about =
           "number of consecutive seeds per scenario; a maximum if --seconds is given (default 1; for real "
           "programs without --seed or a fault at sites, the plan of at least 16 or until the first "
           "violation)",
       .place = OptionalCount{&asked->runs, 1, kCountMax}},
      {.name = "--seconds",
       .about = "start no more runs after this many wall-clock seconds, shared among all scenarios, and "
                "interrupt those that do not end soon after",
       .place = OptionalAmount{&asked->seconds, kSecondsMin, kSecondsMax}},
      jobs_option(asked->campaign.job_count, asked->isolation),
      {.name = "--shard",
       .about = "I/N: run only the I-th of N shares of the seeds, counting from 0 or 1; combine the results "
                "with merge",
       .place = &asked->shard,
       .complaint =
           [](const std::string& text) {
             return parse_shard(text) ? ""
                                      : fmt::format("'{}' is not I/N with I from 0 to N and N from 1 to {}",
                                                    text, Shard::kCountMax);
           }},
      {.name = "--rerun-every",
       .about = "check determinism by repeating one of the first eight seeds, and one in this many (default "
                "50; 0: only failing seeds)",
       .place = Bounded<std::uint64_t>{&asked->rerun_every, 0, kCountMax}},
  };
  if (subject.has_sites)
    for (Option& option : options_of(asked->each_site)) options.push_back(std::move(option));
  if (subject.has_sites)
    options.push_back(
        {.name = "--coverage-out",
         .about = "write `ran` or `never`, the package and the name of each function to this file",
         .place = &asked->coverage_out,
         .needs = "--coverage",
         .is_output = true});
  add_isolation(options, asked->isolation);
  add_evidence(options, asked->evidence);
  options.push_back(report_option(asked->wants_report));
  for (Option& option : asked->files.options()) options.push_back(std::move(option));
  for (Option& option : results_options(*asked)) options.push_back(std::move(option));
  return {"run", "run many seeds of one or more scenarios and summarise the results", std::move(options),
          [&subject, asked] {
            if (asked->files.takes_standard_output()) asked->out = stderr;
            asked->campaign.first_seed = asked->seed.value_or(1);
            asked->campaign.run_count = asked->runs.value_or(asked->seconds ? kCountMax : 1);
            return run(subject, *asked);
          }};
}

}  // namespace pawl::sim
