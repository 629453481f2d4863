// The part of FaultScheduler that decides at which visits of sites a fault strikes.

#include <fmt/format.h>
#include <fmt/ranges.h>

#include <algorithm>

#include "sim/base/strings.h"
#include "sim/programs/faults/fault_scheduler.h"

namespace pawl::sim::external {
namespace {

/// A drawn fault strikes one site of the disk in 16 at its first visit, which may be its only one.
constexpr std::uint64_t kFirstVisitPpm = 62'500;
/// A kill or a lost reply matters so many times more often at a write than at a read.
constexpr std::size_t kWeightOfWrites = 4;

}  // namespace

std::optional<SiteFaultKind> site_fault_kind_of(FaultKind kind, bool is_at_requests) {
  const auto only_if = [](bool applies, SiteFaultKind result) {
    return applies ? std::optional(result) : std::nullopt;
  };
  switch (kind) {
    case FaultKind::KillProcess: return SiteFaultKind::KillProcess;
    case FaultKind::Pause: return SiteFaultKind::Pause;
    case FaultKind::Crash: return only_if(!is_at_requests, SiteFaultKind::CrashKeepSome);
    case FaultKind::FullDisk: return only_if(!is_at_requests, SiteFaultKind::FullDisk);
    case FaultKind::FailedDisk: return only_if(!is_at_requests, SiteFaultKind::FailedDisk);
    case FaultKind::Reset: return only_if(is_at_requests, SiteFaultKind::LoseReply);
    case FaultKind::HoldMessages: return only_if(is_at_requests, SiteFaultKind::DelayReply);
    default: return std::nullopt;
  }
}

void FaultScheduler::add_given(std::span<const SiteFault> faults) {
  has_given_ = true;
  has_given_faults_ = has_given_faults_ || !faults.empty();
  for (const SiteFault& fault : faults) add({fault.kind, {}, GivenVisit{fault.site, fault.visit}});
}

void FaultScheduler::list_sites() {
  is_listing_ = true;
  sites_.name_functions();
}

bool FaultScheduler::has_drawn_sites(bool is_at_requests) const {
  return std::ranges::any_of(faults_, [&](const Fault& fault) {
    const auto* const drawn = std::get_if<DrawnSite>(&fault.trigger);
    return drawn != nullptr && drawn->is_at_requests == is_at_requests;
  });
}

bool FaultScheduler::watches_requests() const {
  const auto is_at_visit = [](const Fault& fault) {
    return std::holds_alternative<GivenVisit>(fault.trigger);
  };
  return has_given_ || is_listing_ || parts_.style.watches_sites || has_drawn_sites(true) ||
         std::ranges::any_of(faults_, is_at_visit);
}

SiteOwner FaultScheduler::owner_of(std::uint32_t host, bool is_of_action) const {
  return {parts_.cluster.first_of_block(host).name, stop_count(host),
          is_of_action && !next_action(host)->is_live};
}

std::optional<SiteHit> FaultScheduler::visit(std::uint32_t host, bool is_of_action, const SiteCall& call) {
  if (phase_ > Phase::Recovering) return std::nullopt;
  SiteTable::Entry& entry = sites_.visit(owner_of(host, is_of_action), call);
  if (is_rare_signal(host, entry.site.id))
    follow_signal(host, entry.site.id, "began the " + single_line(call_text(call, call.path)));
  std::optional<SiteHit> hit = find_hit(host, entry.site, nullptr);
  if (!hit) return hit;
  const std::string functions = functions_text(call);
  hit->place =
      single_line(fmt::format("{} {}{}{}", entry.site.is_end ? "at" : "before the",
                              call_text(call, call.path), functions.empty() ? "" : ", in ", functions));
  record_hit(host, *hit, entry, {.at = now()});
  return hit;
}

std::optional<SiteHit> FaultScheduler::visit(std::uint32_t host, bool is_of_action,
                                             const RequestVisit& request) {
  if (phase_ > Phase::Recovering) return std::nullopt;
  const SiteOwner owner = owner_of(host, is_of_action);
  SiteTable::Entry& entry = sites_.visit(owner, request);
  if (is_listing_ && !entry.site.is_spared && !request.is_reply) {
    const auto [reply, visits] = sites_.reply_site_of(owner, request);
    latest_kills_[host] = {SiteFaultKind::KillProcess, reply, visits + 1};
  }
  if (is_rare_signal(host, entry.site.id))
    follow_signal(host, entry.site.id,
                  fmt::format("{} {} `{}`", request.is_reply ? "got the reply of" : "sent", request.peer,
                              request.exchange->summary(kRequestShownSize)));
  std::optional<SiteHit> hit = find_hit(host, entry.site, &request);
  if (!hit) return hit;
  // A lost reply is over at once.
  if (hit->kind == SiteFaultKind::LoseReply) hit->lasts = {};
  const std::string text = request.exchange->summary(kRequestShownSize);
  hit->place = request.is_reply ? fmt::format("when {} had answered `{}`", request.peer, text)
                                : fmt::format("before it sent {} `{}`", request.peer, text);
  record_hit(host, *hit, entry, {.at = now(), .request = request.exchange, .recent = request.recent});
  return hit;
}

std::optional<SiteHit> FaultScheduler::find_hit(std::uint32_t host, const FaultSite& site,
                                                const RequestVisit* request) {
  if (stopped_at_ != kSimNever) return std::nullopt;
  for (Fault& fault : faults_) {
    if (std::holds_alternative<GivenVisit>(fault.trigger))
      if (auto hit = hit_at_visit(fault, site)) return hit;
    if (!may_strike(fault, host, site, request) || !is_drawn(fault, host, site, request)) continue;
    const SiteFaultKind kind = std::get<SiteFaultKind>(fault.kind);
    const Duration lasts = parts_.choices.millis(request != nullptr ? "request.lasts" : "site.lasts",
                                                 std::get<DrawnSite>(fault.trigger).lasts_ms, Quiet::Least);
    if (auto hit = choose_hit({kind, site.id, site.visits}, std::max(lasts, milliseconds(1)))) return hit;
  }
  return std::nullopt;
}

std::optional<SiteHit> FaultScheduler::hit_at_visit(Fault& fault, FaultSite site) {
  const auto& given = std::get<GivenVisit>(fault.trigger);
  const SiteFaultKind kind = std::get<SiteFaultKind>(fault.kind);
  // The fault from which a list of choices was made may have named a spared host.
  site.is_spared = site.is_spared && !given.is_from_choices;
  if (given.site != site.id || given.visit != site.visits || !applies_to(kind, site)) return std::nullopt;
  if (given.is_from_choices) return choose_hit({kind, site.id, site.visits}, {});
  fault.progress = Fault::Progress::Over;
  SiteHit hit{kind, usual_length(kind)};
  // The runs of a seed all draw the same number, but their losses should differ.
  if (kind == SiteFaultKind::CrashKeepSome)
    hit.survival_seed =
        mix(parts_.choices.choose("site.survivors", 1U << 30U, 0) << 32U | site.id) + site.visits;
  return hit;
}

/// The fault itself is a choice, so a list names it by its site, and needs none of those that have led to it.
std::optional<SiteHit> FaultScheduler::choose_hit(const SiteFault& fault, Duration drawn) {
  const auto drawn_ms = static_cast<std::uint64_t>(drawn.ns / milliseconds(1).ns);
  const std::uint64_t ms = parts_.choices.choose_at(intern(site_fault_label(fault)).data(), fault.visit,
                                                    kSiteFaultMsMax + 1, std::min(drawn_ms, kSiteFaultMsMax));
  if (ms == 0) return std::nullopt;
  return SiteHit{fault.kind, milliseconds(static_cast<std::int64_t>(ms))};
}

/// Whether this is a fault with DrawnSite whose kind and target fit the visit.
bool FaultScheduler::may_strike(const Fault& fault, std::uint32_t host, FaultSite site,
                                const RequestVisit* request) const {
  const auto* const drawn = std::get_if<DrawnSite>(&fault.trigger);
  if (drawn == nullptr || drawn->is_at_requests != (request != nullptr)) return false;
  if (phase_ == Phase::Recovering || is_quiet() || (parts_.style.is_synced && now() < begin_)) return false;
  // After a fault at a request of `setup`, nothing but the readiness of the servers could be judged.
  if (phase_ == Phase::Setup && request != nullptr) return false;
  const std::vector<std::uint32_t>& named = fault.target.hosts;
  site.is_spared = site.is_spared && named.empty();
  if (!applies_to(std::get<SiteFaultKind>(fault.kind), site)) return false;
  if (!named.empty()) return std::ranges::count(named, host) > 0;
  // Partitions test what the members of a cluster send each other.
  return request != nullptr ? request->peer_block != parts_.cluster.first_of_block(host).name
                            : !is_named_as_spared(host);
}

/// Sites of equal weight are equally likely to be struck, however often they are passed.
bool FaultScheduler::is_drawn(Fault& fault, std::uint32_t host, const FaultSite& site,
                              const RequestVisit* request) {
  Stream& choices = parts_.choices;
  auto& drawn = std::get<DrawnSite>(fault.trigger);
  const SiteFaultKind kind = std::get<SiteFaultKind>(fault.kind);
  const bool interrupts_write = request != nullptr &&
                                request->exchange->kind.role == RequestKind::Role::Write &&
                                (kind == SiteFaultKind::KillProcess || kind == SiteFaultKind::LoseReply);
  if (site.visits == 1 && request == nullptr &&
      choices.chance(intern("site.first_visit." + site_id_text(site.id)).data(), kFirstVisitPpm))
    return true;
  // The statements of a migration come once. A short one is mostly interrupted, and a long one a few times. A
  // driver may count on its warm-up.
  if (site.visits == 1 && interrupts_write && (!site.is_spared || !fault.target.hosts.empty()) &&
      choices.chance("request.first_visit", 1'000'000 / (3 + drawn.new_site_counts[host]++)))
    return true;
  if (now() < begin_) return false;
  const auto draw_wait = [&] {
    return choices.millis(request != nullptr ? "request.every" : "site.every", drawn.every_ms, Quiet::Most);
  };
  if (drawn.draws_at == kSimNever) drawn.draws_at = begin_ + draw_wait();
  if (std::ranges::count(drawn.candidates, site.id) == 0)
    drawn.candidates.insert(drawn.candidates.end(), interrupts_write ? kWeightOfWrites : 1, site.id);
  if (now() >= drawn.draws_at) {
    drawn.site = drawn.candidates[choices.choose(request != nullptr ? "request.target" : "site.target",
                                                 drawn.candidates.size(), 0)];
    drawn.candidates.clear();
    drawn.draws_at = now() + draw_wait();
  }
  if (drawn.site != site.id || delays_faults()) return false;
  drawn.site.reset();
  return true;
}

void FaultScheduler::record_hit(std::uint32_t host, SiteHit& hit, SiteTable::Entry& entry,
                                StruckFault struck) {
  const HostSetup& setup = parts_.cluster.hosts[host];
  ++entry.fault_count;
  load_.on_change(now());
  sites_end_ = std::max(sites_end_, now() + hit.lasts);
  hit.name = site_fault_text({hit.kind, entry.site.id, entry.site.visits});
  // A drawn fault may have made the choice that a list names.
  for (Fault& fault : faults_)
    if (const auto* const given = std::get_if<GivenVisit>(&fault.trigger);
        given != nullptr && given->is_from_choices && given->site == entry.site.id &&
        given->visit == entry.site.visits)
      fault.progress = Fault::Progress::Over;
  // A fault of one reply takes no turn from the others.
  if (hit.kind != SiteFaultKind::LoseReply && hit.kind != SiteFaultKind::DelayReply) last_fault_ = now();
  was_setup_interrupted_ |= phase_ == Phase::Setup;
  was_service_interrupted_ |= phase_ > Phase::Setup && !setup.is_tool;
  if (!setup.is_tool) on_server_stop();
  struck.source = StruckFault::Source::Site;
  struck.kind = kSiteFaultName;
  struck.text = fmt::format("{} got {} {}", setup.name, hit.name, hit.place);
  struck.site_fault = hit.name;
  parts_.record.add(std::move(struck));
}

void FaultScheduler::on_kill(std::uint32_t host) {
  while (partial_.end(FaultKind::StopProcess, host)) {
  }
  if (const auto latest = latest_kills_.extract(host))
    kills_by_site_.push_back(site_fault_text(latest.mapped()));
}

std::string FaultScheduler::kills_by_site() const {
  return fmt::format("{}", fmt::join(kills_by_site_, ","));
}

std::optional<SiteFault> FaultScheduler::pending() const {
  for (const Fault& fault : faults_)
    if (const auto* const given = std::get_if<GivenVisit>(&fault.trigger);
        given != nullptr && fault.progress == Fault::Progress::Waiting)
      return SiteFault{std::get<SiteFaultKind>(fault.kind), given->site, given->visit};
  return std::nullopt;
}

}  // namespace pawl::sim::external
