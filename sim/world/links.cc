#include "sim/world/links.h"

#include <fmt/format.h>

#include <algorithm>
#include <bit>
#include <utility>

#include "core/base/check.h"

namespace pawl::sim {
namespace {

/// Each step halves the probability, and within a step all delays are as likely.
std::int64_t draw_exponential_delay(Range range_us, Stream& link) {
  constexpr int kBits = 24;
  const std::uint64_t rest = (std::uint64_t{1} << kBits) - 1 - link.choose("net.delay", (1U << kBits) - 1, 0);
  const int steps = std::countl_zero(rest) - (64 - kBits);
  const auto fraction = static_cast<std::int64_t>(((std::uint64_t{1} << kBits) - 1 - (rest << steps)) * 2);
  // The mean is one and a half steps.
  const std::int64_t step_us = (range_us.max - range_us.min) / 15;
  return std::min(range_us.max, range_us.min + step_us * steps + (step_us * fraction >> kBits));
}

std::int64_t draw_usual_delay(const NetworkPlan& plan, Stream& link) {
  if (plan.delay_distribution == DelayDistribution::MostlyShort)
    return link.lesser("net.delay", plan.delay_us, Quiet::Least);
  if (plan.delay_distribution == DelayDistribution::Uniform)
    return link.within("net.delay", plan.delay_us, Quiet::Least);
  return draw_exponential_delay(plan.delay_us, link);
}

}  // namespace

Stream& Links::choices(HostId from, HostId to) {
  Stream*& known = streams_[from.value][to.value];
  if (known == nullptr) known = &book_->stream(fmt::format("link.{}-{}", from.value, to.value));
  return *known;
}

void Links::hang_up(HostId gone, std::uint64_t life, HostId peer) {
  Stream& link = choices(gone, peer);
  if (is_cut(gone, peer) || link.chance("net.hang_up_lost", 1'000'000 - plan_.hang_up_ppm)) {
    PAWL_STRIKES("fault.end-of-a-connection-is-not-heard-of");
    return;
  }
  ++counts_.hang_ups;
  queue_->plan_in(draw_delay(link), EventKind::HangUp, static_cast<std::uint8_t>(peer.value),
                  static_cast<std::uint32_t>(gone.value), life);
}

Duration Links::draw_delay(Stream& link) {
  // Most messages are quick. A few take a detour.
  const Duration delay = microseconds(draw_usual_delay(plan_, link));
  if (!link.chance("net.straggle", plan_.straggle_ppm)) return delay;
  ++counts_.straggled;
  return delay + link.millis("net.straggle_ms", plan_.straggle_ms, Quiet::Least);
}

Links::Crossing Links::cross(HostId from, HostId to, std::uint64_t bytes) {
  constexpr Duration kNoticeInterval = milliseconds(25);
  const SimTime now = queue_->now();
  Load& load = loads_[from.value][to.value];
  PAWL_STRIKES("fault.message-waits-for-a-busy-link", load.busy_until > now);
  if (load.busy_until < now) {
    load.busy_until = now;
    load.next_notice = now + kNoticeInterval;
  }
  load.busy_until =
      load.busy_until +
      nanoseconds(static_cast<std::int64_t>(bytes * 1'000'000'000 / bytes_per_second(from, to)));
  Crossing crossing{load.busy_until - now, {}};
  for (; load.next_notice < load.busy_until; load.next_notice = load.next_notice + kNoticeInterval)
    crossing.notices.push_back(std::max(load.next_notice, now) - now);
  return crossing;
}

Duration Links::keep_order(HostId from, HostId to, Duration delay) {
  SimTime& last = loads_[from.value][to.value].last_arrival;
  last = std::max(last + nanoseconds(1), queue_->now() + delay);
  return last - queue_->now();
}

/// What the old bandwidth has left under way does not hold back what is sent from now on.
void Links::slow_down(HostId from, HostId to, const Slowness& slowness) {
  loads_[from.value][to.value] = {
      .busy_until = {}, .next_notice = {}, .last_arrival = {}, .slowness = slowness};
}

void Links::heal(HostId from, HostId to) {
  PAWL_CHECK(is_cut(from, to));
  if (--cuts_[from.value][to.value] != 0) return;
  why_cut_[from.value][to.value] = 0;
  healed(from, to);
}

void Links::hold(Hold hold) {
  std::erase_if(holds_, [&](const Hold& old) { return old.until <= queue_->now(); });
  holds_.push_back(std::move(hold));
}

Duration Links::time_held(HostId from, HostId to, std::string_view type) const {
  SimTime until = queue_->now();
  for (const Hold& hold : holds_)
    if (hold.type == type && (hold.from == kNoHost || hold.from == from) &&
        (hold.to == kNoHost || hold.to == to))
      until = std::max(until, hold.until);
  return until - queue_->now();
}

void Links::mark_drop(HostId from, HostId to) const {
  const auto is_by = [&](Cut why) {
    return (why_cut_[from.value][to.value] & static_cast<std::uint8_t>(why)) != 0;
  };
  PAWL_STRIKES("fault.partition-drops-a-message", is_by(Cut::Partition));
  PAWL_STRIKES("fault.one-way-cut-drops-a-message", is_by(Cut::OneWay));
  PAWL_STRIKES("fault.isolation-of-the-leader-drops-a-message", is_by(Cut::Isolation));
  PAWL_STRIKES("fault.absence-of-a-minority-drops-a-message", is_by(Cut::Absence));
}

void Links::become_perfect() {
  healed_at_ = queue_->now();
  holds_.clear();
  plan_.bytes_per_second = 0;
  plan_.loss_ppm = 0;
  plan_.duplicate_ppm = 0;
  plan_.straggle_ppm = 0;
  plan_.client_loss_ppm = 0;
}

}  // namespace pawl::sim
