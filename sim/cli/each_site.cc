#include "sim/cli/each_site.h"

#include <fmt/format.h>

#include <algorithm>
#include <array>
#include <ranges>
#include <utility>

#include "sim/base/strings.h"
#include "sim/run/site_faults.h"

namespace pawl::sim {
namespace {

constexpr std::uint32_t kSiteDepthMax = 2;
constexpr std::string_view kEveryOne = "all";
constexpr std::array<std::string_view, 4> kVisitNames{"first", "last", "random", kEveryOne};

std::vector<std::string_view> items_of(std::string_view list) {
  std::vector<std::string_view> items;
  for (const auto item : std::views::split(list, ',')) items.emplace_back(item.begin(), item.end());
  if (items.empty()) items.emplace_back();
  return items;
}

bool names_item(std::string_view list, std::string_view item) {
  return std::ranges::any_of(items_of(list),
                             [&](std::string_view each) { return each == item || each == kEveryOne; });
}

std::string site_faults_complaint(const std::string& list) {
  for (const std::string_view name : items_of(list))
    if (const auto kind = site_fault_kind_named(name); !kind && name != kEveryOne) return kind.error();
  return {};
}

std::string site_visits_complaint(const std::string& list) {
  for (const std::string_view name : items_of(list))
    if (std::ranges::count(kVisitNames, name) == 0)
      return fmt::format("'{}' is not first, last, random or all", single_line(name));
  return {};
}

}  // namespace

std::vector<Option> options_of(EachSiteRequest& request) {
  return {
      {.name = "--each-site",
       .about = "repeat each seed with a fault at each place where a real program changes its disk or sends "
                "a request",
       .place = &request.is_wanted,
       .excludes = "--at-site"},
      {.name = "--site-faults",
       .about = "comma-separated faults for each site: kill-process, crash, lose-reply, delay-reply (these "
                "four by default), "
                "crash-keep-all, crash-keep-some, pause, full-disk, failed-disk or all",
       .place = &request.faults,
       .complaint = site_faults_complaint},
      {.name = "--site-visits",
       .about = "comma-separated visits of each site to strike: first (the default), last, random or all",
       .place = &request.visits,
       .complaint = site_visits_complaint},
      {.name = "--site-depth",
       .about = "2 also strikes the sites that only the recovery from the first fault passes (default 1)",
       .place = Bounded<std::uint32_t>{&request.depth, 1, kSiteDepthMax}},
      {.name = "--site-filter",
       .about = "strike only the sites whose entry in `sites` contains this text",
       .place = &request.filter},
  };
}

std::string complaint_about(const EachSiteRequest& request) {
  if (const std::string error = request.faults.empty() ? "" : site_faults_complaint(request.faults);
      !error.empty())
    return "site_faults: " + error;
  if (const std::string error = request.visits.empty() ? "" : site_visits_complaint(request.visits);
      !error.empty())
    return "site_visits: " + error;
  return request.depth > kSiteDepthMax ? "site_depth must be 1 or 2" : "";
}

std::expected<EachSiteRequest, std::string> each_site_request(const EachSiteRequest& options,
                                                              const ScenarioFile& scenario) {
  const EachSiteRequest& own = scenario.each_site;
  const char* const given = !options.faults.empty()   ? "--site-faults"
                            : !options.visits.empty() ? "--site-visits"
                            : options.depth != 0      ? "--site-depth"
                            : !options.filter.empty() ? "--site-filter"
                                                      : nullptr;
  if (given != nullptr && !options.is_wanted && !own.is_wanted)
    return std::unexpected(
        fmt::format("{} requires --each-site, or `each_site: true` in the scenario", given));
  const auto either = [](const std::string& first, const std::string& second) {
    return first.empty() ? second : first;
  };
  return EachSiteRequest{
      .is_wanted = options.is_wanted || own.is_wanted,
      .faults = either(options.faults, either(own.faults, "kill-process,crash,lose-reply,delay-reply")),
      .visits = either(options.visits, either(own.visits, "first")),
      .depth = options.depth != 0 ? options.depth : std::max(own.depth, 1U),
      .filter = either(options.filter, own.filter)};
}

std::string identity_of(const EachSiteRequest& request) {
  if (!request.is_wanted) return {};
  return fmt::format("{} {} {} {}", request.faults, request.visits, request.depth, request.filter);
}

void EachSitePlan::add_new_sites(const std::string& at_site, const std::vector<FaultSite>& sites) {
  const std::string earlier = at_site == kNoSiteFault ? "" : at_site + ',';
  for (const FaultSite& site : sites) {
    if (!known_.insert(site.id).second ||
        !fmt::format("{} {} {}", site_id_text(site.id), site.text, site.functions).contains(request_.filter))
      continue;
    bool is_struck = false;
    for (const std::uint64_t visit : visits_to_strike(site)) {
      for (int i = 0; i < kSiteFaultKindCount; ++i) {
        const auto kind = static_cast<SiteFaultKind>(i);
        if (!names_item(request_.faults, name_of(kind)) || !applies_to(kind, site)) continue;
        planned_runs_[kind].push_back(earlier + site_fault_text({kind, site.id, visit}));
        is_struck = true;
      }
    }
    planned_site_count_ += is_struck ? 1 : 0;
  }
}

EachSitePlan::Round EachSitePlan::take_round() {
  Round round{.runs = {}, .site_count = std::exchange(planned_site_count_, 0)};
  for (const auto& [kind, runs] : std::exchange(planned_runs_, {}))
    round.runs.insert(round.runs.end(), runs.begin(), runs.end());
  return round;
}

std::set<std::uint64_t> EachSitePlan::visits_to_strike(const FaultSite& site) const {
  std::set<std::uint64_t> visits;
  if (names_item(request_.visits, "first")) visits.insert(1);
  if (names_item(request_.visits, "last")) visits.insert(site.visits);
  if (names_item(request_.visits, "random")) visits.insert(1 + mix(mix(seed_) ^ site.id) % site.visits);
  if (names_item(request_.visits, kEveryOne))
    for (std::uint64_t visit = 1; visit <= site.visits; ++visit) visits.insert(visit);
  return visits;
}

ScenarioFile with_site_faults(ScenarioFile scenario, const std::string& at_site) {
  if (at_site.empty()) return scenario;
  scenario.runs = [source = std::move(scenario.runs), at_site]() -> Runner {
    return [runner = source(), at_site](RunSettings settings) {
      settings.at_site = at_site;
      return runner(settings);
    };
  };
  scenario.text_for_file = [text = std::move(scenario.text_for_file), at_site](const ChoiceList& choices,
                                                                               const std::string& file) {
    return fmt::format("at_site: \"{}\"\n{}", at_site, text(choices, file));
  };
  return scenario;
}

std::string sites_complaint(const ScenarioFile& scenario) {
  if (scenario.has_sites) return {};
  return fmt::format("{}: only scenarios of real programs have sites", scenario.path);
}

}  // namespace pawl::sim
