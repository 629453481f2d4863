#include "sim/programs/system/own_limits.h"

#include <fmt/format.h>
#include <sys/resource.h>

#include <algorithm>
#include <array>

#include "sim/linux/process.h"
#include "sim/programs/host/templates.h"

namespace pawl::sim::external {
namespace {

/// A server may have been given a file that was meant as a template.
std::string missing_template(const ClusterRun& run, const Violation& violation) {
  const auto was_struck = [](const SiteTable::Entry& entry) { return entry.fault_count > 0; };
  if (violation.at > run.start_ended() || std::ranges::any_of(run.sites.table().entries(), was_struck))
    return {};
  for (std::size_t i = 0; i < run.cluster.server_count; ++i) {
    const HostSetup& host = run.cluster.hosts[i];
    if (!host.files || host.is_tool || run.hosts[i].is_done || run.hosts[i].start_count == 0) continue;
    for (const CopiedFile& file : *host.files)
      if (!file.is_template && file.content && with_host_variables(*file.content, host) != *file.content)
        return fmt::format(
            "{} never became ready, and its file {} contains $HOST or $INDEX; `files` are copied unchanged, "
            "so "
            "list it under `templates` to have them replaced",
            host.name, file.name);
  }
  return {};
}

/// The programs inherit such a limit, but are told that they have none.
std::string limited_memory(const Violation& violation) {
  constexpr std::array kComplaints{"annot allocate",    "ut of memory",      "bad_alloc",
                                   "MemoryError",       "memory allocation", "failed to map",
                                   "failed to reserve", "not reserve enough"};
  const auto is_limited = [](auto resource) {
    rlimit limit{};
    return getrlimit(resource, &limit) == 0 && limit.rlim_max != RLIM_INFINITY;
  };
  const auto is_said = [&](const char* words) { return violation.detail.contains(words); };
  if ((!is_limited(RLIMIT_AS) && !is_limited(RLIMIT_DATA)) || std::ranges::none_of(kComplaints, is_said))
    return {};
  return "a program has run out of memory under this shell's limit; raise `ulimit -v` and `ulimit -d`";
}

/// The programs are told that they have more.
std::string limited_descriptors(const Violation& violation) {
  rlimit limit{};
  if (getrlimit(RLIMIT_NOFILE, &limit) != 0 || limit.rlim_max >= kProgramDescriptors ||
      !violation.detail.contains("oo many open files"))
    return {};
  return "a program has run out of descriptors under this shell's limit; raise `ulimit -Hn`";
}

std::string refused_write(const ClusterRun& run, const Violation& violation) {
  if (!run.cluster.nodes || !violation.detail.contains(kOutsideWriteGap) ||
      !violation.detail.contains("ead-only file system"))
    return {};
  return "a node cannot change real files; let it write below its working directory or /tmp";
}

}  // namespace

std::string own_limit_behind(const ClusterRun& run, const Violation& violation) {
  for (const std::string& remedy : {limited_memory(violation), limited_descriptors(violation),
                                    refused_write(run, violation), missing_template(run, violation)})
    if (!remedy.empty()) return fmt::format("{} ({})", remedy, violation.detail);
  return {};
}

}  // namespace pawl::sim::external
