#include "sim/programs/system/masking.h"

#include <algorithm>
#include <boost/algorithm/string.hpp>

namespace pawl::sim::external {

void add_known_secrets(const Cluster& cluster, Secrets& secrets) {
  const auto add_variables = [&](const std::vector<std::string>& settings) {
    for (const std::string& setting : settings) secrets.add_variable(setting);
  };
  add_variables(cluster.environment);
  for (const HostSetup& host : cluster.hosts) {
    secrets.add_name(host.name);
    for (const std::string& alias : host.aliases) secrets.add_name(alias);
    add_variables(host.environment);
    if (host.container) add_variables(host.container->environment);
    secrets.add_fields(host.command);
    // A log shows a secret of several lines one line at a time.
    for (const std::string& content : host.secrets) {
      std::vector<std::string> lines;
      for (const std::string& line : boost::split(lines, content, boost::is_any_of("\r\n")))
        secrets.add_value(line);
    }
  }
  for (const StatedProperty& property : cluster.properties) {
    add_variables(property.environment);
    secrets.add_fields(property.database);
  }
}

void mask_secrets(const Secrets& secrets, RunResult& result, Story* story) {
  const auto mask = [&](std::string& text) { text = secrets.mask(text); };
  const auto mask_violation = [&](Violation& it) {
    for (std::string* text : {&it.detail, &it.about, &it.advice, &it.output, &it.gaps, &it.last_fault})
      mask(*text);
    std::ranges::for_each(it.values, mask);
    std::ranges::for_each(it.faults, mask);
  };
  if (result.violation) mask_violation(*result.violation);
  std::ranges::for_each(result.later_violations, mask_violation);
  mask(result.unknown);
  result.edn = secrets.mask_values(result.edn);
  std::ranges::for_each(result.sites, mask, &FaultSite::text);
  for (Count& count : result.counts) {
    mask(count.example);
    if (count.what == Counted::AnsweredCalls) count.name = secrets.mask_values(count.name);
  }
  if (story == nullptr) return;
  story->rewrite_texts([&](std::string_view text) { return secrets.mask(text); });
  result.secrets = secrets.values();
}

}  // namespace pawl::sim::external
