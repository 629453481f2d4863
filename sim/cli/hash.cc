#include "sim/cli/verbs.h"

#include <fmt/format.h>

#include <limits>
#include <memory>
#include <utility>

#include "sim/base/strings.h"
#include "sim/cli/complain.h"
#include "sim/cli/interrupt.h"
#include "sim/cli/options.h"
#include "sim/cli/run_limit.h"
#include "sim/cli/saved_failure.h"
#include "sim/run/campaign.h"

namespace pawl::sim {
namespace {

struct AskedToHash {
  std::string scenario;
  CampaignSettings campaign;
  bool shows_checkpoints = false;
  std::uint64_t first_event = 0;
  std::uint64_t last_event = 0;
  Isolation isolation;
};

void tell_hash(const RunResult& result) {
  if (!result.was_interrupted) fmt::print("{} {}\n", result.seed, digest_text(result.hash));
}

void tell_checkpoint(const Checkpoint& at) {
  fmt::print("{} at {} us: {} {} trace {} states {} messages {} choices {}\n", at.events,
             at.last.at.ns / 1'000, name_of(at.last.kind), at.last.node, digest_text(at.trace),
             digest_text(at.states), digest_text(at.messages), digest_text(at.choices));
}

ExitCode verdict(std::uint64_t violations, std::uint64_t unknown) {
  if (violations != 0) return kViolation;
  return unknown != 0 ? kUnknown : kWell;
}

/// One run after another, each with its checkpoints.
ExitCode hash_checkpoints(const AskedToHash& asked, const ScenarioFile& scenario) {
  const Runner runner = scenario.runs();
  std::uint64_t violations = 0;
  std::uint64_t unknown = 0;
  for (std::uint64_t i = 0; i < asked.campaign.run_count && !is_interrupted(); ++i) {
    RunSettings settings;
    settings.seed = asked.campaign.first_seed + i;
    settings.oracles_off = asked.campaign.oracles_off;
    settings.checkpoints = {tell_checkpoint, asked.first_event, asked.last_event};
    const RunResult result = runner(settings);
    tell_hash(result);
    violations += result.violation ? 1 : 0;
    unknown += result.unknown.empty() ? 0 : 1;
  }
  return verdict(violations, unknown);
}

ExitCode hash(const Subject& subject, const AskedToHash& asked) {
  auto scenario = subject.read(asked.scenario);
  if (!scenario) return fail_with(kDamaged, scenario.error());
  take_recorded_choices(*scenario);
  scenario->runs =
      with_run_limit(isolate(scenario->runs, asked.campaign.job_count, asked.isolation), std::nullopt);
  if (asked.shows_checkpoints || asked.last_event != 0) return hash_checkpoints(asked, *scenario);
  CampaignSettings settings = asked.campaign;
  settings.is_over = is_interrupted;
  const CampaignSum sum = run_campaign(scenario->runs, settings, tell_hash);
  return verdict(sum.violations, sum.unknown);
}

}  // namespace

Verb hash_verb(const Subject& subject) {
  constexpr std::uint64_t kEventMax = std::numeric_limits<std::uint64_t>::max();
  const auto asked = std::make_shared<AskedToHash>();
  std::vector<Option> options{
      scenario_option(asked->scenario),
      seed_option(asked->campaign.first_seed, "first seed (default 1)"),
      oracles_off_option(asked->campaign.oracles_off, subject),
      {.name = "--runs",
       .about = "number of consecutive seeds (default 1)",
       .place = Bounded<std::uint64_t>{&asked->campaign.run_count, 1, kCountMax}},
      jobs_option(asked->campaign.job_count, asked->isolation),
      {.name = "--checkpoints",
       .about = "also print the hashes of trace, states, messages and choices every 1,000 events",
       .place = &asked->shows_checkpoints},
      {.name = "--from",
       .about = "first event of a range in which to print a checkpoint after every event",
       .place = Bounded<std::uint64_t>{&asked->first_event, 0, kEventMax},
       .needs = "--to"},
      {.name = "--to",
       .about = "last event of the range that --from starts",
       .place = Bounded<std::uint64_t>{&asked->last_event, 0, kEventMax},
       .needs = "--from"},
  };
  add_isolation(options, asked->isolation);
  return {"hash", "print `seed hash` for each run, to compare builds and machines", std::move(options),
          [&subject, asked] { return hash(subject, *asked); }};
}

}  // namespace pawl::sim
