#include "sim/programs/faults/fault_scheduler.h"

#include <fmt/format.h>
#include <fmt/ranges.h>

#include <algorithm>

#include "sim/base/strings.h"

namespace pawl::sim::external {
namespace {

/// An aimed fault strikes one site in 16 at its first visit, which may be its only one.
constexpr std::uint64_t kFirstVisitPpm = 62'500;
/// A kill or a lost reply matters so many times more often at a write than at a read.
constexpr std::size_t kWeightOfWrites = 4;
/// Of a request in the text of a fault.
constexpr std::size_t kRequestShownSize = 160;

}  // namespace

std::optional<SiteFaultKind> site_fault_kind_of(FaultKind kind, std::string_view aim) {
  const auto only_for = [&](std::string_view wanted, SiteFaultKind result) {
    return aim == wanted ? std::optional(result) : std::nullopt;
  };
  switch (kind) {
    case FaultKind::KillProcess: return SiteFaultKind::KillProcess;
    case FaultKind::Pause: return SiteFaultKind::Pause;
    case FaultKind::Crash: return only_for(kSiteAim, SiteFaultKind::CrashKeepSome);
    case FaultKind::FullDisk: return only_for(kSiteAim, SiteFaultKind::FullDisk);
    case FaultKind::FailedDisk: return only_for(kSiteAim, SiteFaultKind::FailedDisk);
    case FaultKind::Reset: return only_for(kRequestAim, SiteFaultKind::LoseReply);
    case FaultKind::HoldMessages: return only_for(kRequestAim, SiteFaultKind::DelayReply);
    default: return std::nullopt;
  }
}

void SiteNemesis::set_given(const std::vector<SiteFault>& faults) {
  has_given_ = true;
  for (const SiteFault& fault : faults) given_.push_back({fault});
}

void SiteNemesis::add_aimed(const FaultPlan& plan, std::string_view aim,
                            const std::vector<std::uint32_t>& spared) {
  aimed_.push_back({plan, site_fault_kind_of(plan.kind, aim).value(), aim == kRequestAim, spared});
}

void SiteNemesis::draw_from(Stream& choices, const ChoiceList* list) {
  choices_ = &choices;
  if (list == nullptr) return;
  for (const SiteFault& fault : site_faults_in(*list)) named_.push_back({fault});
}

void SiteNemesis::name_functions() {
  is_listing_ = true;
  table_.name_functions();
}

bool SiteNemesis::has_aim(bool is_at_requests) const {
  return std::ranges::count(aimed_, is_at_requests, &Aimed::is_at_requests) > 0;
}

std::optional<SiteHit> SiteNemesis::visit(const Visit& visit, const SiteCall& call) {
  SiteTable::Entry& entry = table_.visit(visit.owner, call);
  std::optional<SiteHit> hit = given_hit(entry.site);
  for (Aimed& aimed : aimed_)
    if (!hit && strikes_call(aimed, entry.site, visit))
      hit = {aimed.kind, choices_->millis("site.lasts", aimed.plan.lasts_ms, Quiet::Least)};
  if (!hit) hit = named_hit(entry.site);
  if (!hit) return std::nullopt;
  count(*hit, entry, visit.now);
  const std::string functions = functions_text(call);
  hit->place =
      single_line(fmt::format("{} {}{}{}", entry.site.is_end ? "at" : "before the",
                              call_text(call, call.path), functions.empty() ? "" : ", in ", functions));
  strikes_.add({visit.now, fmt::format("{} got {} {}", visit.host_name, hit->name, hit->place)});
  return hit;
}

std::optional<SiteHit> SiteNemesis::visit(const Visit& visit, const RequestVisit& request) {
  SiteTable::Entry& entry = table_.visit(visit.owner, request);
  const FaultSite& site = entry.site;
  if (is_listing_ && !site.is_spared && !request.is_reply) {
    const auto [reply, visits] = table_.reply_site_of(visit.owner, request);
    latest_kills_[visit.host_number] = {SiteFaultKind::KillProcess, reply, visits + 1};
  }
  std::optional<SiteHit> hit = given_hit(site);
  for (Aimed& aimed : aimed_)
    if (!hit && strikes_request(aimed, site, visit, request))
      hit = choose_hit({aimed.kind, site.id, site.visits},
                       choices_->millis("request.lasts", aimed.plan.lasts_ms, Quiet::Least));
  if (!hit) hit = named_hit(site);
  if (!hit) return std::nullopt;
  // A lost reply is over at once.
  if (hit->kind == SiteFaultKind::LoseReply) hit->lasts = {};
  count(*hit, entry, visit.now);
  const std::string text = request.exchange->summary(kRequestShownSize);
  hit->place = request.is_reply ? fmt::format("when {} had answered `{}`", request.peer, text)
                                : fmt::format("before it sent {} `{}`", request.peer, text);
  strikes_.add({visit.now, fmt::format("{} got {} {}", visit.host_name, hit->name, hit->place),
                request.exchange, request.recent});
  return hit;
}

void SiteNemesis::count(SiteHit& hit, SiteTable::Entry& entry, SimTime now) {
  const SiteFault fault{hit.kind, entry.site.id, entry.site.visits};
  ++entry.fault_count;
  quiet_from_ = std::max(quiet_from_, now + hit.lasts);
  hit.name = site_fault_text(fault);
  for (Given& named : named_)
    named.has_struck |= named.fault.site == fault.site && named.fault.visit == fault.visit;
}

void SiteNemesis::on_kill(std::uint32_t host_number) {
  if (const auto latest = latest_kills_.extract(host_number))
    kills_by_site_.push_back(site_fault_text(latest.mapped()));
}

void SiteNemesis::add_interruption(SimTime now, std::string_view what,
                                   std::vector<std::shared_ptr<const Exchange>> recent) {
  strikes_.add({.at = now,
                .text = fmt::format("{} after `{}`", what, recent.back()->summary(kRequestShownSize)),
                .request = recent.back(),
                .recent = recent,
                .is_at_site = false});
}

std::string SiteNemesis::kills_by_site() const { return fmt::format("{}", fmt::join(kills_by_site_, ",")); }

std::optional<SiteHit> SiteNemesis::given_hit(const FaultSite& site) {
  for (auto& [fault, has_struck] : given_) {
    if (fault.site != site.id || fault.visit != site.visits || !applies_to(fault.kind, site)) continue;
    has_struck = true;
    SiteHit hit{fault.kind, usual_length(fault.kind)};
    // The runs of a seed all draw the same number, but their losses should differ.
    if (fault.kind == SiteFaultKind::CrashKeepSome)
      hit.survival_seed =
          mix(choices_->choose("site.survivors", 1U << 30U, 0) << 32U | site.id) + site.visits;
    return hit;
  }
  return std::nullopt;
}

std::optional<SiteHit> SiteNemesis::named_hit(const FaultSite& site) {
  for (const auto& [fault, has_struck] : named_) {
    if (fault.site != site.id || fault.visit != site.visits) continue;
    // The fault may have named its host.
    FaultSite unspared = site;
    unspared.is_spared = false;
    if (applies_to(fault.kind, unspared)) return choose_hit(fault, {});
  }
  return std::nullopt;
}

/// The fault itself is a choice, so a list names it by its site, and needs none of those that have led to it.
std::optional<SiteHit> SiteNemesis::choose_hit(const SiteFault& fault, Duration drawn) {
  const auto drawn_ms = static_cast<std::uint64_t>(drawn.ns / milliseconds(1).ns);
  const std::uint64_t ms =
      choices_->choose_at(intern(site_fault_label(fault)).data(), fault.visit, kSiteFaultMsMax + 1,
                          std::clamp<std::uint64_t>(drawn_ms, 1, kSiteFaultMsMax));
  if (ms == 0) return std::nullopt;
  return SiteHit{fault.kind, milliseconds(static_cast<std::int64_t>(ms))};
}

bool SiteNemesis::strikes_call(Aimed& aimed, const FaultSite& site, const Visit& visit) {
  const std::vector<std::uint32_t>& hosts = aimed.plan.hosts;
  if (aimed.is_at_requests || visit.is_spared || !applies_to(aimed.kind, site) ||
      (hosts.empty() ? std::ranges::count(aimed.spared, visit.host_number - 1) > 0
                     : std::ranges::count(hosts, visit.host_number) == 0))
    return false;
  if (site.visits == 1 &&
      choices_->chance(intern("site.first_visit." + site_id_text(site.id)).data(), kFirstVisitPpm))
    return true;
  return is_target(aimed, site.id, 1, visit);
}

bool SiteNemesis::strikes_request(Aimed& aimed, FaultSite site, const Visit& visit,
                                  const RequestVisit& request) {
  const std::vector<std::uint32_t>& hosts = aimed.plan.hosts;
  site.is_spared = site.is_spared && hosts.empty();
  // Partitions test what the members of a cluster send each other.
  if (!aimed.is_at_requests || visit.is_spared || !applies_to(aimed.kind, site) ||
      (hosts.empty() ? request.peer_block == visit.owner.host
                     : std::ranges::count(hosts, visit.host_number) == 0))
    return false;
  const bool interrupts = aimed.kind == SiteFaultKind::KillProcess || aimed.kind == SiteFaultKind::LoseReply;
  const bool is_write = request.exchange->kind.role == RequestKind::Role::Write;
  // The statements of a migration come once. A short one is mostly interrupted, and a long one a few times. A
  // driver may count on its warm-up.
  if (site.visits == 1 && interrupts && is_write && !site.is_spared &&
      choices_->chance("request.first_visit", 1'000'000 / (3 + aimed.new_site_counts[visit.host_number]++)))
    return true;
  return is_target(aimed, site.id, interrupts && is_write ? kWeightOfWrites : 1, visit);
}

/// Sites of equal weight are equally likely to be struck, however often they are passed.
bool SiteNemesis::is_target(Aimed& aimed, std::uint32_t site, std::size_t weight, const Visit& visit) {
  if (visit.now < visit.faults_begin) return false;
  const auto draw_wait = [&] {
    return choices_->millis(aimed.is_at_requests ? "request.every" : "site.every", aimed.plan.every_ms,
                            Quiet::Most);
  };
  if (aimed.draws_at == kSimNever) aimed.draws_at = visit.faults_begin + draw_wait();
  if (std::ranges::count(aimed.candidates, site) == 0)
    aimed.candidates.insert(aimed.candidates.end(), weight, site);
  if (visit.now >= aimed.draws_at) {
    aimed.target = aimed.candidates[choices_->choose(aimed.is_at_requests ? "request.target" : "site.target",
                                                     aimed.candidates.size(), 0)];
    aimed.candidates.clear();
    aimed.draws_at = visit.now + draw_wait();
  }
  if (aimed.target != site || visit.are_faults_delayed) return false;
  aimed.target.reset();
  return true;
}

std::optional<SiteFault> SiteNemesis::pending() const {
  for (const std::vector<Given>* const faults : {&given_, &named_})
    if (const auto found = std::ranges::find(*faults, false, &Given::has_struck); found != faults->end())
      return found->fault;
  return std::nullopt;
}

}  // namespace pawl::sim::external
