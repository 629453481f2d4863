// How a minority stays away after the faults, while the others must serve again. The rest of Nemesis is in
// nemesis.cc.

#include "sim/base/strikes.h"
#include "sim/world/nemesis.h"

namespace pawl::sim {

namespace {
constexpr std::int64_t kSlowForEver = 100;
constexpr Duration kStaleBy = seconds(3600);
}  // namespace

void Nemesis::begin_absence(HostId host, Absence how) {
  switch (how) {
    case Absence::OneWay: return cut_away(host, HostId{1 + host.value % parts_.hosts.size()});
    case Absence::Slow: return parts_.hosts.slow_disk(host, kSlowForEver);
    case Absence::Stale: return parts_.hosts.jump_clock(host, nanoseconds(0) - kStaleBy);
    default: return cut_off(host, how);
  }
}

void Nemesis::end_absence(HostId host) {
  PAWL_SOMETIMES("nemesis.a-link-stays-cut-while-others-serve", how_away_ == Absence::OneWay);
  PAWL_SOMETIMES("nemesis.a-disk-stays-slow-while-others-serve", how_away_ == Absence::Slow);
  PAWL_SOMETIMES("nemesis.a-calendar-stays-stale-while-others-serve", how_away_ == Absence::Stale);
  if (how_away_ == Absence::Slow) parts_.hosts.slow_disk(host, 1);
  if (how_away_ == Absence::Stale) parts_.hosts.jump_clock(host, kStaleBy);
  if (!parts_.hosts.is_up(host)) parts_.hosts.start(host);
}

void Nemesis::cut_off(HostId host, Absence how) {
  for (std::uint64_t n = 1; n <= parts_.hosts.size(); ++n) {
    const HostId peer{n};
    if (peer == host) continue;
    if (how != Absence::Mute) cut_away(peer, host);
    if (how != Absence::Deaf) cut_away(host, peer);
  }
}

void Nemesis::cut_away(HostId from, HostId to) {
  parts_.links.cut(from, to, Cut::Absence);
  away_links_.emplace_back(from, to);
}

void Nemesis::come_back() {
  for (const Link& link : away_links_)
    PAWL_STRIKES("fault.minority-is-cut-off-while-others-serve",
                 parts_.links.is_cut(link.first, link.second) && parts_.hosts.is_up(link.first) &&
                     parts_.hosts.is_up(link.second));
  for (const HostId host : away_)
    PAWL_STRIKES("fault.minority-is-down-while-others-serve", !parts_.hosts.is_up(host));
  for (const Link& link : away_links_) parts_.links.heal(link.first, link.second);
  away_links_.clear();
  for (const HostId host : away_) end_absence(host);
}

}  // namespace pawl::sim
