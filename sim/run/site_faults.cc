#include "sim/run/site_faults.h"

#include <fmt/format.h>
#include <fmt/ranges.h>

#include <algorithm>
#include <array>
#include <ranges>

#include "sim/base/strings.h"

namespace pawl::sim {
namespace {

constexpr std::array<std::string_view, kSiteFaultKindCount> kSiteFaultNames{
    "kill-process", "crash",       "crash-keep-all", "crash-keep-some", "pause",
    "full-disk",    "failed-disk", "lose-reply",     "delay-reply"};
constexpr std::size_t kSiteIdDigits = 8;

std::expected<SiteFault, std::string> parse_site_fault(std::string_view text) {
  const std::size_t at = text.find('@');
  const std::string_view place = at == std::string_view::npos ? "" : text.substr(at + 1);
  const std::string_view id = place.substr(0, place.find('.'));
  const auto site = parse_integer<std::uint32_t, 16>(id);
  const std::uint64_t visit =
      id == place ? 1 : parse_integer<std::uint64_t>(place.substr(id.size() + 1)).value_or(0);
  if (id.size() != kSiteIdDigits || !site || visit == 0)
    return std::unexpected(
        fmt::format("'{}' is not FAULT@SITE or FAULT@SITE.VISIT, such as crash@1a2b3c4d.2; `pawl-sim sites` "
                    "lists the sites, and visits count from 1",
                    single_line(text)));
  const auto kind = site_fault_kind_named(text.substr(0, at));
  if (!kind) return std::unexpected(kind.error());
  return SiteFault{*kind, *site, visit};
}

}  // namespace

std::string_view name_of(SiteFaultKind kind) { return kSiteFaultNames[static_cast<std::size_t>(kind)]; }

std::expected<SiteFaultKind, std::string> site_fault_kind_named(std::string_view name) {
  const auto found = std::ranges::find(kSiteFaultNames, name);
  if (found != kSiteFaultNames.end()) return static_cast<SiteFaultKind>(found - kSiteFaultNames.begin());
  return std::unexpected(fmt::format("there is no fault '{}' for a site; the faults are: {}",
                                     single_line(name), fmt::join(kSiteFaultNames, ", ")));
}

bool is_power_cut(SiteFaultKind kind) {
  return kind == SiteFaultKind::Crash || kind == SiteFaultKind::CrashKeepAll ||
         kind == SiteFaultKind::CrashKeepSome;
}

Duration usual_length(SiteFaultKind kind) {
  // A pause outlasts the usual election timeouts, and a delay those of requests and leases.
  if (kind == SiteFaultKind::Pause) return seconds(5);
  if (kind == SiteFaultKind::DelayReply) return seconds(12);
  if (kind == SiteFaultKind::FullDisk || kind == SiteFaultKind::FailedDisk) return seconds(2);
  return milliseconds(100);
}

bool applies_to(SiteFaultKind kind, const FaultSite& site) {
  if (kind == SiteFaultKind::LoseReply || kind == SiteFaultKind::DelayReply)
    return site.kind == FaultSite::Kind::Reply;
  if (site.kind != FaultSite::Kind::Disk)
    return !site.is_spared && (kind == SiteFaultKind::KillProcess || kind == SiteFaultKind::Pause);
  if (site.is_end) return is_power_cut(kind);
  return kind != SiteFaultKind::FullDisk || site.needs_space;
}

std::string site_id_text(std::uint32_t id) { return fmt::format("{:0{}x}", id, kSiteIdDigits); }

std::string site_fault_text(const SiteFault& fault) {
  return fmt::format("{}@{}{}", name_of(fault.kind), site_id_text(fault.site),
                     fault.visit == 1 ? "" : fmt::format(".{}", fault.visit));
}

std::expected<std::vector<SiteFault>, std::string> parse_site_faults(std::string_view list) {
  std::vector<SiteFault> faults;
  for (const auto part : std::views::split(list, ',')) {
    const std::string_view text(part.begin(), part.end());
    if (text == kNoSiteFault) continue;
    const auto fault = parse_site_fault(text);
    if (!fault) return std::unexpected(fault.error());
    faults.push_back(*fault);
  }
  return faults;
}

std::string site_fault_label(const SiteFault& fault) { return site_fault_text({fault.kind, fault.site}); }

std::vector<SiteFault> site_faults_in(const ChoiceList& list) {
  std::vector<SiteFault> faults;
  const auto stream = list.streams.find(kSiteFaultStream);
  if (stream == list.streams.end()) return faults;
  for (const auto& [place, made] : stream->second) {
    if (made.value == 0 || !place.label.contains('@')) continue;
    if (const auto fault = parse_site_fault(place.label))
      faults.push_back({fault->kind, fault->site, place.number});
  }
  return faults;
}

std::string site_summary(const CountSum& counts) {
  const std::vector<Count> sites = counts.of(Counted::SiteFaults);
  const auto struck = std::ranges::count_if(sites, [](const Count& site) { return site.total > 0; });
  return sites.empty() ? ""
                       : fmt::format("struck {} of the {} sites that the runs passed", struck, sites.size());
}

}  // namespace pawl::sim
