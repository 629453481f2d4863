#pragma once
// Faults that strike just before one visit of one site, their text form, and how a campaign counts them.

#include <cstdint>
#include <expected>
#include <string>
#include <string_view>
#include <vector>

#include "core/base/time.h"
#include "sim/choice/recording.h"
#include "sim/oracle/counts.h"
#include "sim/run/site.h"

namespace pawl::sim {

enum class SiteFaultKind : std::uint8_t {
  KillProcess,
  /// Power cuts, after which nothing, everything, or a random part of what was not synced survives.
  Crash,
  CrashKeepAll,
  CrashKeepSome,
  Pause,
  FullDisk,
  FailedDisk,
  /// The connection is reset in place of the reply.
  LoseReply,
  DelayReply,
};
inline constexpr int kSiteFaultKindCount = 9;

std::string_view name_of(SiteFaultKind kind);
/// The error lists the names.
std::expected<SiteFaultKind, std::string> site_fault_kind_named(std::string_view name);
bool is_power_cut(SiteFaultKind kind);
/// Of a fault that at_site names.
Duration usual_length(SiteFaultKind kind);
/// False if the fault could make no difference there.
bool applies_to(SiteFaultKind kind, const FaultSite& site);

struct SiteFault {
  SiteFaultKind kind = SiteFaultKind::KillProcess;
  std::uint32_t site = 0;
  /// From 1.
  std::uint64_t visit = 1;
};

/// In a list of faults: the run watches its sites, and strikes none.
inline constexpr std::string_view kNoSiteFault = "none";

std::string site_id_text(std::uint32_t id);
/// KIND@SITE, followed by .VISIT unless that is 1.
std::string site_fault_text(const SiteFault& fault);
/// Reads such texts, separated by commas.
std::expected<std::vector<SiteFault>, std::string> parse_site_faults(std::string_view list);

// In a list of choices, `knobs kill-process@1a2b3c4d 3 100` is a fault of 100 ms at the third visit of a
// site.
inline constexpr const char* kSiteFaultStream = "knobs";
inline constexpr std::uint64_t kSiteFaultMsMax = 86'400'000;
/// A list with this choice in that stream has none of the scenario's faults.
inline constexpr const char* kOnlyNamedFaults = "only_named_faults";
std::string site_fault_label(const SiteFault& fault);
std::vector<SiteFault> site_faults_in(const ChoiceList& list);

/// For the counts of a campaign, such as "struck 3 of the 5 sites...". Empty if no run has watched any site.
std::string site_summary(const CountSum& counts);

}  // namespace pawl::sim
