#include "sim/cli/options.h"

#include <fmt/format.h>

#include <limits>

#include "sim/cli/job_count.h"
#include "sim/oracle/findings.h"

namespace pawl::sim {

Option scenario_option(std::string& path) {
  return {.name = "scenario",
          .about = "scenario file (*.textproto)",
          .place = &path,
          .need = Option::Need::MustBeThere};
}

Option seed_option(std::uint64_t& seed, const std::string& about) {
  return {.name = "--seed",
          .about = about,
          .place = Bounded<std::uint64_t>{&seed, 0, std::numeric_limits<std::uint64_t>::max()}};
}

Option oracles_off_option(std::string& oracles_off, const Subject& subject) {
  return {.name = "--oracles-off",
          .about = "comma-separated oracles to disable",
          .place = &oracles_off,
          .complaint = [rules = subject.rules](const std::string& names) {
            const std::string_view unknown = oracle::first_unknown(names, rules);
            return unknown.empty() ? std::string()
                                   : fmt::format("there is no oracle '{}'; the oracles are: {}", unknown,
                                                 oracle::names_of(rules));
          }};
}

Option jobs_option(std::uint32_t& jobs, const Isolation& isolation) {
  return {.name = "--jobs",
          .about =
              "number of parallel runs (default: the usable CPUs, with 1 GiB of memory for each; 1 with "
              "--in-process)",
          .place = Bounded<std::uint32_t>{&jobs, 1, kJobsMax},
          .set_default = [&] { jobs = isolation.is_in_process ? 1 : affordable_job_count(); }};
}

void add_evidence(std::vector<Option>& options, EvidencePlace& place) {
  options.push_back(
      {.name = "--out",
       .about = "directory for the timelines, traces and histories of violations (default ./pawl-failures)",
       .place = &place.folder});
  options.push_back({.name = "--no-evidence",
                     .about = "do not write timelines, traces or histories of violations",
                     .place = &place.is_unwanted});
}

Option report_option(bool& is_wanted) {
  return {.name = "--report",
          .about = "also write the timeline, trace, plots and logs of the first run without a violation",
          .place = &is_wanted,
          .excludes = "--no-evidence"};
}

void add_isolation(std::vector<Option>& options, Isolation& isolation) {
  options.push_back({.name = "--step-timeout",
                     .about = "CPU seconds after which one step counts as endless (default 5); a real "
                              "program that may only be slow gets ten times as long, and is then unknown",
                     .place = Bounded<double>{&isolation.step_timeout_seconds, 0.05, 1e6}});
  options.push_back(
      {.name = "--in-process",
       .about = "use no worker processes, for debuggers and profilers; a fatal signal then ends the program",
       .place = &isolation.is_in_process,
       .excludes = "--step-timeout"});
}

}  // namespace pawl::sim
