#include "sim/programs/roles/host_faults.h"

#include <fmt/format.h>

#include <algorithm>
#include <cerrno>

namespace pawl::sim::external {
namespace {

/// A host whose disk has failed is restarted, and is down for this long.
constexpr Duration kRestartAfterFailedDisk = milliseconds(50);

}  // namespace

SiteAnswer HostFaults::before_call(const SiteCall& call) {
  const std::optional<SiteHit> hit = run_.faults.visit(index_, is_in_action(), call);
  if (!hit) return {};
  suffer(*hit, 0);
  // A write may still fit into the space that its file has.
  if (hit->kind == SiteFaultKind::FullDisk) return {.error = call.adds_name ? ENOSPC : 0};
  if (hit->kind == SiteFaultKind::FailedDisk) return {.error = EIO};
  return {.ends_step = true};
}

SiteAnswer HostFaults::before_send(const SiteSend& send) {
  const std::optional<SiteHit> hit = visit_request(requests_.before_send(send));
  if (hit) suffer(*hit, send.sender.connection);
  return {.ends_step = hit.has_value()};
}

bool HostFaults::holds(Segment& segment) {
  if (!run_.faults.partial().holds(index_, segment, run_.now())) return false;
  const auto is_same = [&](const Segment& it) { return it.sender.connection == segment.sender.connection; };
  if (std::ranges::none_of(held_, is_same))
    host_.note(fmt::format("gets nothing on a connection from {}, which is held",
                           run_.cluster.hosts[host_with_ip(segment.sender.local.ip)].name));
  held_.push_back(std::move(segment));
  return true;
}

std::vector<Segment> HostFaults::take_released() {
  std::vector<Segment> released;
  for (Segment& segment : std::exchange(held_, {})) {
    const SimTime until = run_.faults.partial().held_until(segment);
    if (until > run_.now()) host_.wake_at(until);
    (until > run_.now() ? held_ : released).push_back(std::move(segment));
  }
  return released;
}

void HostFaults::before_turns() {
  const std::optional<SimTime> until = run_.faults.partial().thread_stop(index_);
  // A test template may ask for a time without faults at any moment, and a stall cannot end early.
  offers_stall_ =
      until && *until > run_.now() && !run_.faults.is_quiet() && run_.cluster.test_templates.empty();
  host_.machine().choices().set_long_stall(offers_stall_ ? *until - run_.now() : Duration{});
}

void HostFaults::after_turns() {
  if (offers_stall_ && host_.machine().choices().long_stall().ns == 0) run_.faults.on_thread_stop(index_);
}

bool HostFaults::before_arrival(const Segment& segment) {
  const std::optional<SiteHit> hit = visit_request(requests_.before_arrival(segment));
  if (hit) suffer(*hit, segment.sender.connection);
  return !hit || hit->kind != SiteFaultKind::LoseReply;
}

std::optional<SiteHit> HostFaults::visit_request(const std::optional<RequestVisit>& request) {
  if (!request || kill_ || power_cut_) return std::nullopt;
  std::optional<SiteHit> hit = run_.faults.visit(index_, is_in_action(), *request);
  has_struck_request_ = has_struck_request_ || hit;
  return hit;
}

void HostFaults::suffer(const SiteHit& hit, std::uint64_t connection) {
  const SimTime end = run_.now() + hit.lasts;
  hits_.push_back(hit);
  switch (hit.kind) {
    case SiteFaultKind::KillProcess:
      kill_ = hit.lasts;
      requests_.take_recent();
      break;
    case SiteFaultKind::Crash:
    case SiteFaultKind::CrashKeepAll:
    case SiteFaultKind::CrashKeepSome: power_cut_ = hit; break;
    case SiteFaultKind::Pause: paused_until_ = end; break;
    case SiteFaultKind::FullDisk:
      full_until_ = end;
      update_disk_space();
      break;
    case SiteFaultKind::FailedDisk:
      failed_until_ = end;
      host_.machine().fail_disk();
      break;
    case SiteFaultKind::LoseReply: requests_.lose(connection); break;
    case SiteFaultKind::DelayReply: requests_.delay(connection, end); break;
  }
}

void HostFaults::end_action(bool has_succeeded) {
  if (has_succeeded && watches_disk()) before_call({});
  for (SimTime* until : {&full_until_, &failed_until_})
    if (*until != kSimNever) *until = run_.now();
  heal();
}

SimTime HostFaults::heal() {
  const auto ends = [&](SimTime& until) {
    const bool is_over = until <= run_.now() || (until != kSimNever && run_.faults.is_healing());
    if (is_over) until = kSimNever;
    return is_over;
  };
  if (ends(paused_until_)) host_.note("resumes");
  if (ends(full_until_)) {
    host_.note("its disk has space again");
    update_disk_space();
  }
  if (ends(failed_until_)) {
    host_.note("is restarted, because its disk has failed");
    power_cut_ = {SiteFaultKind::Crash, kRestartAfterFailedDisk};
  }
  return std::min({paused_until_, full_until_, failed_until_, requests_.end_delays()});
}

void HostFaults::set_disk_full(bool is_full) {
  is_full_by_time_ = is_full;
  update_disk_space();
}

bool HostFaults::on_interruption(std::string_view what) {
  auto recent = requests_.take_recent();
  if (recent.empty()) return false;
  run_.record.add(StruckFault{.source = StruckFault::Source::Interruption,
                              .at = run_.now(),
                              .text = fmt::format("{} {} after `{}`", host_.setup().name, what,
                                                  recent.back()->summary(kRequestShownSize)),
                              .request = recent.back(),
                              .recent = recent});
  return true;
}

void HostFaults::update_disk_space() {
  // A fault at a site has sites of its own for new files.
  host_.machine().set_disk_full(is_full_by_time_ || full_until_ != kSimNever, is_full_by_time_);
}

void HostFaults::decide_survivors(UnsyncedChanges& changes) const {
  if (!power_cut_) return;
  if (power_cut_->kind == SiteFaultKind::Crash) changes.survivors = Survivors::None;
  if (power_cut_->kind == SiteFaultKind::CrashKeepAll) changes.survivors = Survivors::All;
  changes.survival_seed = power_cut_->survival_seed;
}

}  // namespace pawl::sim::external
