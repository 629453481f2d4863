// The verb `sites`.

#include <fmt/format.h>

#include <memory>
#include <utility>

#include "sim/base/strings.h"
#include "sim/cli/complain.h"
#include "sim/cli/each_site.h"
#include "sim/cli/options.h"
#include "sim/cli/run_limit.h"
#include "sim/cli/saved_failure.h"
#include "sim/cli/verbs.h"
#include "sim/cli/verdict.h"
#include "sim/run/site_faults.h"

namespace pawl::sim {
namespace {

struct SitesRequest {
  Invocation invocation;
  std::uint64_t seed = 1;
  Isolation isolation;
};

ExitCode list_sites(const Subject& subject, SitesRequest& request) {
  auto scenario = subject.read(request.invocation.scenario);
  if (const std::string error = scenario ? sites_complaint(*scenario) : scenario.error(); !error.empty())
    return fail_with(kDamaged, error);
  take_recorded_choices(*scenario);
  RunSettings settings = settings_for(request.invocation, request.seed, nullptr);
  settings.at_site = kNoSiteFault;
  settings.lists_sites = true;
  const RunResult result =
      with_run_limit(isolate(scenario->runs, 1, request.isolation), std::nullopt)()(settings);
  fmt::print("site        visits  call\n");
  std::uint64_t visits = 0;
  for (const FaultSite& site : result.sites) {
    visits += site.visits;
    fmt::print("{} {:9}  {}\n", site_id_text(site.id), site.visits, single_line(site.text));
    if (!site.functions.empty()) fmt::print("{:22}in {}\n", "", single_line(site.functions));
  }
  fmt::print("seed {} passes {} sites {} times\n", request.seed, result.sites.size(), visits);
  if (!result.violation && result.unknown.empty()) return kWell;
  request.invocation.arguments = scenario->arguments;
  if (!scenario->arguments.contains(" --at-site ")) request.invocation.at_site = kNoSiteFault;
  tell_verdict(stdout, request.invocation, result);
  return result.violation ? kViolation : kUnknown;
}

}  // namespace

Verb sites_verb(const Subject& subject, const std::string& program) {
  const auto request = std::make_shared<SitesRequest>();
  request->invocation.program = program;
  std::vector<Option> options{
      scenario_option(request->invocation.scenario),
      seed_option(request->seed, "seed of the run (default 1)"),
      oracles_off_option(request->invocation.oracles_off, subject),
  };
  add_isolation(options, request->isolation);
  return {"sites", "list the places at which real programs change their disks or send requests in one run",
          std::move(options), [&subject, request] { return list_sites(subject, *request); }};
}

}  // namespace pawl::sim
