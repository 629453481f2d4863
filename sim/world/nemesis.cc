#include "sim/world/nemesis.h"

#include <fmt/format.h>

#include <algorithm>
#include <utility>

#include "sim/base/strikes.h"
#include "sim/choice/fault_choices.h"
#include "sim/world/fault_text.h"

namespace pawl::sim {
namespace {

/// An event with this number ends all faults that stand.
constexpr std::uint32_t kAllFaults = UINT32_MAX;
/// The tag of the event in which a rule strikes. Its other events of that kind only end its pause.
constexpr std::uint64_t kAfterSignal = 1;

bool is_spared(const FaultPlan& plan, HostId host) {
  return plan.guide != nullptr && plan.hosts.empty() && plan.guide->spares(host);
}

HostId known_leader(const FaultPlan& plan, const Victims& hosts) {
  const HostId leader = hosts.leader();
  if (leader != kNoHost && !is_spared(plan, leader)) return leader;
  return plan.guide != nullptr ? plan.guide->leader() : kNoHost;
}

HostId leader_or_stand_in(const FaultPlan& plan, const Victims& hosts, Stream& choices) {
  const HostId leader = known_leader(plan, hosts);
  return leader == kNoHost && plan.guide != nullptr ? plan.guide->stand_in(choices) : leader;
}

}  // namespace

Nemesis::Nemesis(const Parts& parts)
    : parts_(parts), traps_(parts.queue, [this](std::uint32_t fault, const Traps::Catch& caught) {
        actors_[fault].trapped = caught;
        strike(fault);
        actors_[fault].trapped = {};
      }) {
  for (const FaultPlan& plan : parts.faults) {
    // A stream for each fault of the file, whether or not this run has those before it.
    Stream& choices = parts.book.stream(fmt::format("fault.{}.{}", name_of(plan.kind), plan.place));
    Actor& actor = actors_.emplace_back();
    actor.plan = &plan;
    actor.choices = &choices;
    if (plan.waits_for_a_step()) parts.hosts.observe_steps(traps_);
    if (plan.guide != nullptr) plan.guide->set_controls(*this);
  }
}

void Nemesis::set_pace(Duration burst, Duration quiet) {
  burst_ = burst;
  quiet_ = quiet;
}

void Nemesis::begin() {
  began_ = parts_.queue.now();
  for (std::uint32_t i = 0; i < actors_.size(); ++i) {
    const Range every = actors_[i].plan->every_ms;
    actors_[i].is_armed = actors_[i].plan->is_rule();
    if (!actors_[i].is_armed)
      plan_next(i, actors_[i].choices->millis("fault.first", {0, every.max}, Quiet::Most));
  }
}

void Nemesis::plan_next(std::uint32_t index, Duration after) {
  parts_.queue.plan_in(after, EventKind::FaultBegins, 0, index, 0);
  if (const FaultPlan& plan = *actors_[index].plan; plan.guide != nullptr && !plan.is_rule())
    plan.guide->on_planned(index, parts_.queue.now() + after);
}

/// A guide may end a fault early, so the event says which occurrence it ends.
void Nemesis::plan_end(std::uint32_t index, Duration after) {
  Actor& actor = actors_[index];
  if (actor.plan->guide != nullptr) actor.awaited_end = ++actor.end_count;
  parts_.queue.plan_in(after, EventKind::FaultEnds, 0, index, actor.awaited_end);
}

bool Nemesis::trigger(std::uint32_t rule, HostId host, std::string clause) {
  Actor& actor = actors_[rule];
  if (!std::exchange(actor.is_armed, false)) return false;
  actor.signalled = {.host = host, .is_after_sending = true, .signal = std::move(clause)};
  parts_.queue.plan_in(actor.choices->millis("fault.after_signal", actor.plan->delay_ms, Quiet::Least),
                       EventKind::FaultBegins, 0, rule, kAfterSignal);
  return true;
}

void Nemesis::end_early(std::uint32_t fault, Range delay_ms) {
  const Actor& actor = actors_[fault];
  if (actor.stands)
    parts_.queue.plan_in(actor.choices->millis("fault.ends_after", delay_ms, Quiet::Least),
                         EventKind::FaultEnds, 0, fault, actor.awaited_end);
}

void Nemesis::end_all() { parts_.queue.plan_in({}, EventKind::FaultEnds, 0, kAllFaults, 0); }

void Nemesis::strike_by_rule(std::uint32_t index) {
  Actor& actor = actors_[index];
  HostId host = actor.signalled.host;
  std::vector<HostId> peers;
  for (std::uint64_t n = 1; n <= parts_.hosts.size(); ++n)
    if (HostId{n} != host && !is_spared(*actor.plan, HostId{n})) peers.push_back(HostId{n});
  if (!actor.plan->hosts.empty() || host.value > parts_.hosts.size() || is_spared(*actor.plan, host))
    host = any_host(actor);
  else if (!peers.empty() && actor.choices->chance("fault.takes_peer", actor.plan->peer_ppm))
    host = peers[actor.choices->choose("fault.peer", peers.size())];
  actor.trapped = actor.signalled;
  actor.trapped.host = host;
  strike(index);
  actor.trapped = {};
}

/// In a quiet stretch, puts the fault off until some time in the next burst.
bool Nemesis::waits_for_burst(std::uint32_t index) {
  if (quiet_.ns == 0) return false;
  const std::int64_t period = burst_.ns + quiet_.ns;
  const std::int64_t passed = (parts_.queue.now() - began_).ns % period;
  if (passed < burst_.ns) return false;
  const Range within_burst{0,
                           std::min(actors_[index].plan->every_ms.max, burst_.ns / milliseconds(1).ns - 1)};
  plan_next(index, nanoseconds(period - passed) +
                       actors_[index].choices->millis("fault.first", within_burst, Quiet::Most));
  return true;
}

void Nemesis::happens(const Event& event) {
  if (is_over_) return;
  if (event.slot == kAllFaults) return heal_all();
  Actor& actor = actors_[event.slot];
  if (actor.plan->is_rule() && event.kind == EventKind::FaultBegins) {
    actor.is_armed = event.tag != kAfterSignal;
    return actor.is_armed ? void() : strike_by_rule(event.slot);
  }
  if (event.kind == EventKind::FaultBegins && waits_for_burst(event.slot)) return;
  if (event.kind == EventKind::FaultBegins && actor.plan->guide != nullptr &&
      actor.plan->guide->delays_faults())
    return plan_next(event.slot, actor.choices->millis("fault.delay", {50, 1'000}, Quiet::Most));
  if (event.kind == EventKind::FaultBegins)
    return actor.plan->waits_for_a_step() ? traps_.set(event.slot, *actor.plan, *actor.choices)
                                          : strike(event.slot);
  if (event.tag != actor.awaited_end) return;
  actor.awaited_end = 0;
  heal(actor);
  plan_next(event.slot, actor.choices->millis("fault.every", actor.plan->every_ms, Quiet::Most));
}

void Nemesis::strike(std::uint32_t index) {
  Actor& actor = actors_[index];
  if (actor.plan->guide != nullptr && actor.plan->guide->is_quiet()) return plan_next(index, {});
  // Only what is certain is a default, so this choice lets the minimiser remove one fault of real programs.
  if (actor.plan->guide != nullptr && !actor.choices->chance(kFaultStrikesLabel, 999'999))
    return plan_end(index, actor.choices->millis("fault.lasts", actor.plan->lasts_ms, Quiet::Least));
  if (actor.plan->kind == FaultKind::CrashLoop) {
    if (crash_loop(index)) return;
    return plan_next(index, actor.choices->millis("fault.every", actor.plan->every_ms, Quiet::Most));
  }
  const Duration lasts = actor.choices->millis("fault.lasts", actor.plan->lasts_ms, Quiet::Least);
  if (actor.plan->kind == FaultKind::OldFolder && !std::exchange(actor.has_copy, true)) {
    actor.host = any_host(actor);
    parts_.hosts.copy_folder(actor.host);
    return plan_next(index, lasts);
  }
  const auto leader = [&] { return leader_or_stand_in(*actor.plan, parts_.hosts, *actor.choices); };
  bool happened = false;
  switch (actor.plan->kind) {
    case FaultKind::Partition: happened = cut_halves(actor); break;
    case FaultKind::OneWay: happened = cut_one_way(actor); break;
    case FaultKind::IsolateLeader: happened = isolate_leader(actor); break;
    case FaultKind::Crash: happened = crash(actor, any_host(actor), lasts); break;
    case FaultKind::KillLeader: happened = crash(actor, leader(), lasts); break;
    case FaultKind::CrashAll: happened = crash_all(actor, lasts); break;
    case FaultKind::SlowDisk:
    case FaultKind::HungDisk: happened = disturb_disk(actor); break;
    case FaultKind::ClockJump: happened = jump(actor); break;
    case FaultKind::LossBurst:
      parts_.links.add_loss(actor.plan->loss_ppm);
      happened = true;
      break;
    case FaultKind::Pause:
    case FaultKind::ClientsCut:
    case FaultKind::Retire: happened = strike_host(actor, lasts); break;
    case FaultKind::Reset: happened = reset_connections(actor); break;
    case FaultKind::FullDisk: happened = fill_disk(actor); break;
    case FaultKind::FailedDisk: happened = fail_disk(actor); break;
    case FaultKind::LostFolder:
    case FaultKind::OldFolder:
    case FaultKind::ClonedFolder:
    case FaultKind::SwappedFolders: happened = change_folder(actor, lasts); break;
    case FaultKind::KillProcess: happened = crash(actor, any_host(actor), lasts); break;
    case FaultKind::HoldMessages:
      happened = actor.plan->message_types.empty() ? strike_part(actor) : hold_messages(actor, lasts);
      break;
    case FaultKind::StopProcess:
    case FaultKind::StopThread: happened = strike_part(actor); break;
    case FaultKind::CutLink: happened = cut_link(actor); break;
    case FaultKind::SlowLink: happened = slow_link(actor, lasts); break;
    case FaultKind::CrashLoop: break;
  }
  if (happened) ++actor.occurrences;
  actor.stands = happened;
  if (happened && actor.plan->kind == FaultKind::FullDisk) tell_room();
  // There was nobody to strike: try again soon.
  if (!happened) return plan_next(index, actor.choices->millis("fault.again", {10, 200}, Quiet::Most));
  actor.occurrence = story_.size();
  story_.push_back({actor.plan->kind, actor.host, parts_.queue.now()});
  if (actor.plan->guide != nullptr) actor.plan->guide->on_fault(story_.back(), lasts, actor.trapped.signal);
  parts_.trace.fault_began(parts_.queue.now(), index, actor.host, name_of(actor.plan->kind), lasts);
  if (parts_.trace.is_told()) explain(index);
  plan_end(index, lasts);
}

void Nemesis::heal(Actor& actor) {
  if (!actor.stands) return;
  actor.stands = false;
  story_[actor.occurrence].ended = parts_.queue.now();
  for (const Link& link : actor.links) parts_.links.heal(link.first, link.second);
  actor.links.clear();
  for (const Link& link : std::exchange(actor.slow_links, {}))
    parts_.links.slow_down(link.first, link.second, {});
  if (actor.plan->guide != nullptr) actor.plan->guide->on_healed(story_[actor.occurrence]);
  switch (actor.plan->kind) {
    case FaultKind::SlowDisk: parts_.hosts.slow_disk(actor.host, slowness(actor.host)); break;
    case FaultKind::HungDisk: parts_.hosts.unhang_disk(actor.host); break;
    case FaultKind::LossBurst: parts_.links.remove_loss(actor.plan->loss_ppm); break;
    case FaultKind::ClientsCut: --hidden_[actor.host.value]; break;
    case FaultKind::Retire: end_leaving(actor); break;
    case FaultKind::FullDisk: tell_room(); break;
    case FaultKind::FailedDisk: end_failed_disk(actor); break;
    default: break;
  }
  const auto index = static_cast<std::uint64_t>(&actor - actors_.data());
  parts_.trace.fault_ended(parts_.queue.now(), index, actor.host, name_of(actor.plan->kind));
}

bool Nemesis::change_folder(Actor& actor, Duration down) {
  if (actor.plan->kind == FaultKind::OldFolder) {
    actor.has_copy = !parts_.hosts.put_back_folder(actor.host, milliseconds(50));
    return !actor.has_copy;
  }
  actor.host = any_host(actor);
  if (actor.plan->kind == FaultKind::LostFolder) return parts_.hosts.lose_folder(actor.host, down);
  const std::uint32_t size = parts_.hosts.size();
  if (size < 2) return false;
  const HostId other{1 + (actor.host.value + actor.choices->choose("fault.other", size - 1)) % size};
  if (!parts_.hosts.is_up(actor.host) || !parts_.hosts.is_up(other)) return false;
  if (actor.plan->kind == FaultKind::ClonedFolder) return parts_.hosts.clone_folder(other, actor.host, down);
  return parts_.hosts.swap_folders(other, actor.host, down);
}

/// What of it the faults make that still stand.
std::int64_t Nemesis::slowness(HostId host) const {
  std::int64_t factor = 1;
  for (const Actor& actor : actors_)
    if (actor.stands && actor.plan->kind == FaultKind::SlowDisk && actor.host == host)
      factor = std::max(factor, actor.plan->slow_factor);
  return factor;
}

/// Every host hears what the faults that stand leave of its disk.
void Nemesis::tell_room() {
  for (std::uint64_t n = 1; n <= parts_.hosts.size(); ++n) {
    std::uint64_t bytes = UINT64_MAX;
    for (const Actor& actor : actors_)
      if (actor.stands && actor.plan->kind == FaultKind::FullDisk &&
          (actor.host == kNoHost || actor.host == HostId{n}) && !is_spared(*actor.plan, HostId{n}))
        bytes = std::min(bytes, actor.room_bytes);
    parts_.hosts.set_room(HostId{n}, bytes);
  }
}

/// The node has had its time to leave; its process ends, and finds another disk when it comes back.
void Nemesis::end_failed_disk(const Actor& actor) {
  parts_.hosts.set_failing(actor.host, false);
  if (!parts_.hosts.has_failed(actor.host)) return;
  PAWL_STRIKES(
      "fault.leader-with-a-failed-disk-has-handed-over",
      actor.did_lead && parts_.hosts.life(actor.host) == actor.life && parts_.hosts.leader() != actor.host);
  parts_.hosts.kill(actor.host, milliseconds(50));
}

void Nemesis::end_leaving(const Actor& actor) {
  if (!parts_.hosts.is_up(actor.host) || parts_.hosts.life(actor.host) != actor.life) return;
  const bool leads = parts_.hosts.leader() == actor.host;
  PAWL_STRIKES("fault.leader-that-leaves-has-handed-over", actor.did_lead && !leads);
  PAWL_STRIKES("fault.leader-that-leaves-could-not-hand-over", actor.did_lead && leads);
  parts_.hosts.kill(actor.host, milliseconds(50));
}

void Nemesis::heal_all() {
  for (Actor& actor : actors_) heal(actor);
  for (std::uint64_t n = 1; n <= parts_.hosts.network_size(); ++n) {
    parts_.hosts.pardon(HostId{n});
    revive(HostId{n});
  }
}

void Nemesis::revive(HostId host) {
  if (!parts_.hosts.is_up(host)) parts_.hosts.start(host);
  if (parts_.hosts.is_paused(host)) parts_.hosts.resume(host);
}

void Nemesis::end(const std::vector<HostId>& away, Absence how) {
  is_over_ = true;
  traps_.clear();
  away_ = away;
  how_away_ = how;
  for (Actor& actor : actors_) heal(actor);
  parts_.links.become_perfect();
  for (std::uint64_t n = 1; n <= parts_.hosts.network_size(); ++n) {
    const HostId host{n};
    parts_.hosts.pardon(host);
    const bool is_away = std::find(away.begin(), away.end(), host) != away.end();
    if (is_away && how == Absence::Down) {
      parts_.hosts.kill(host, nanoseconds(-1));
      continue;
    }
    revive(host);
    if (is_away) begin_absence(host, how);
  }
}

void Nemesis::cut(Actor& actor, HostId from, HostId to, Cut why) {
  parts_.links.cut(from, to, why);
  actor.links.emplace_back(from, to);
}

HostId Nemesis::any_host(Actor& actor) {
  if (actor.trapped.host != kNoHost) return actor.trapped.host;
  if (const std::vector<std::uint32_t>& named = actor.plan->hosts; !named.empty())
    return HostId{named[actor.choices->choose("fault.node", named.size())]};
  const HostId leader = known_leader(*actor.plan, parts_.hosts);
  if (leader != kNoHost && actor.choices->chance("fault.takes_leader", actor.plan->leader_ppm)) return leader;
  std::vector<HostId> hosts;
  for (std::uint64_t n = 1; n <= parts_.hosts.size(); ++n)
    if (!is_spared(*actor.plan, HostId{n})) hosts.push_back(HostId{n});
  return hosts[actor.choices->choose("fault.node", hosts.size())];
}

/// Clients are chosen only if there is no other node, or if the fault names them.
HostId Nemesis::other_end(Actor& actor) {
  std::vector<HostId> others;
  for (const std::uint32_t named : actor.plan->hosts)
    if (HostId{named} != actor.host) others.push_back(HostId{named});
  const std::uint32_t size = parts_.hosts.size() > 1 ? parts_.hosts.size() : parts_.hosts.network_size();
  if (others.empty())
    for (std::uint64_t n = 1; n <= size; ++n)
      if (HostId{n} != actor.host) others.push_back(HostId{n});
  return others.empty() ? kNoHost : others[actor.choices->choose("fault.other", others.size())];
}

/// A fault that names its hosts, or that a step has triggered, does not prefer the leader.
HostId Nemesis::leader_for(const Actor& actor) const {
  return actor.plan->hosts.empty() && actor.trapped.host == kNoHost ? known_leader(*actor.plan, parts_.hosts)
                                                                    : kNoHost;
}

bool Nemesis::cut_halves(Actor& actor) {
  const bool cuts_one_host =
      actor.plan->cuts_one_host || (actor.plan->is_rule() && actor.plan->hosts.empty());
  const std::uint32_t size =
      cuts_one_host && parts_.hosts.size() > 1 ? parts_.hosts.size() : parts_.hosts.network_size();
  if (size < 2) return false;
  actor.host = cuts_one_host ? any_host(actor) : kNoHost;
  std::uint64_t sides = cuts_one_host ? std::uint64_t{1} << (actor.host.value - 1) : 0;
  for (const std::uint32_t host : actor.plan->hosts) sides |= std::uint64_t{1} << (host - 1);
  // Every split but "all on one side" is as likely.
  if (sides == 0) sides = 1 + actor.choices->choose("fault.sides", (std::uint64_t{1} << (size - 1)) - 1);
  for (std::uint64_t a = 1; a <= size; ++a)
    for (std::uint64_t b = 1; b <= size; ++b)
      if (((sides >> (a - 1)) & 1U) != ((sides >> (b - 1)) & 1U))
        cut(actor, HostId{a}, HostId{b}, Cut::Partition);
  return true;
}

bool Nemesis::cut_link(Actor& actor) {
  actor.host = any_host(actor);
  const HostId other = other_end(actor);
  if (other == kNoHost) return false;
  cut(actor, actor.host, other, Cut::Partition);
  cut(actor, other, actor.host, Cut::Partition);
  return true;
}

bool Nemesis::slow_link(Actor& actor, Duration lasts) {
  constexpr std::array<std::uint64_t, 3> kBytesPerSecond{200'000, 20'000, 2'000};
  actor.host = any_host(actor);
  const HostId other = other_end(actor);
  if (other == kNoHost) return false;
  const bool takes_all = actor.plan->hosts.size() < 2 && actor.choices->chance("fault.all_links", 500'000);
  const std::int64_t ms = lasts.ns / milliseconds(1).ns;
  Links::Slowness slowness;
  if (actor.choices->chance("fault.limits_bandwidth", 400'000))
    slowness.bytes_per_second =
        kBytesPerSecond[actor.choices->choose("fault.bandwidth", kBytesPerSecond.size())];
  else
    slowness.delay = actor.choices->millis("fault.link_delay", {1 + ms / 16, 1 + ms / 2}, Quiet::Most);
  for (std::uint64_t n = 1; n <= parts_.hosts.network_size(); ++n)
    if (const HostId peer{n}; peer == other || (takes_all && peer != actor.host))
      actor.slow_links.insert(actor.slow_links.end(), {{actor.host, peer}, {peer, actor.host}});
  for (const auto& [from, to] : actor.slow_links) parts_.links.slow_down(from, to, slowness);
  return true;
}

/// The guide carries out such a fault.
bool Nemesis::strike_part(Actor& actor) {
  actor.host = any_host(actor);
  return parts_.hosts.is_up(actor.host) && !parts_.hosts.is_paused(actor.host);
}

bool Nemesis::cut_one_way(Actor& actor) {
  const std::uint32_t size = actor.plan->hosts.empty() ? parts_.hosts.size() : parts_.hosts.network_size();
  if (size < 2) return false;
  // One node that is not heard, one that does not hear, or a single link.
  const std::uint64_t way = actor.choices->choose("fault.way", 3);
  actor.host = any_host(actor);
  const HostId other{1 + (actor.host.value + actor.choices->choose("fault.other", size - 1)) % size};
  for (std::uint64_t n = 1; n <= size; ++n) {
    const HostId peer{n};
    if (peer == actor.host || (way == 2 && peer != other)) continue;
    if (way == 0)
      cut(actor, peer, actor.host, Cut::OneWay);
    else
      cut(actor, actor.host, peer, Cut::OneWay);
  }
  return true;
}

bool Nemesis::isolate_leader(Actor& actor) {
  if (parts_.hosts.size() < 2) return false;
  const HostId leader = actor.trapped.host != kNoHost
                            ? actor.trapped.host
                            : leader_or_stand_in(*actor.plan, parts_.hosts, *actor.choices);
  if (leader == kNoHost) return false;
  actor.host = leader;
  // Aimed at a message it cuts both ways, which lets the others go on without the node. ONE_WAY does the
  // rest. Real servers mostly get both ways too, because they may still replicate through a cut of one.
  const std::uint64_t ways =
      actor.plan->guide != nullptr && actor.plan->guide->needs_both_directions_cut() ? 8 : 3;
  const std::uint64_t way = actor.trapped.message_type.empty() ? actor.choices->choose("fault.way", ways) : 0;
  for (std::uint64_t n = 1; n <= parts_.hosts.size(); ++n) {
    if (HostId{n} == leader) continue;
    if (way != 1) cut(actor, HostId{n}, leader, Cut::Isolation);
    if (way != 2) cut(actor, leader, HostId{n}, Cut::Isolation);
  }
  return true;
}

bool Nemesis::crash(Actor& actor, HostId host, Duration down) {
  actor.host = host;
  if (host == kNoHost || !parts_.hosts.is_up(host) || parts_.hosts.is_doomed(host)) return false;
  const Aim aim = actor.plan->aims[actor.choices->choose("fault.aim", actor.plan->aims.size())];
  const Duration patience =
      milliseconds(1 + static_cast<std::int64_t>(actor.choices->choose("fault.patience", 2000)));
  const Aim trapped_aim = actor.trapped.is_after_sending ? kAimNow : kAimAnyStep;
  parts_.hosts.doom(host, {actor.trapped.host != kNoHost ? trapped_aim : aim, down,
                           parts_.queue.now() + patience, actor.plan->kind == FaultKind::KillProcess});
  return true;
}

bool Nemesis::crash_loop(std::uint32_t index) {
  Actor& actor = actors_[index];
  if (actor.crashes_left == 0) {
    actor.host = any_host(actor);
    actor.crashes_left = 3 + static_cast<std::uint32_t>(actor.choices->choose("fault.loop", 6));
    ++actor.occurrences;
    if (actor.plan->guide != nullptr)
      actor.plan->guide->on_fault({actor.plan->kind, actor.host, parts_.queue.now()}, {}, {});
  }
  --actor.crashes_left;
  const Duration down = actor.choices->millis("fault.down", {1, 100}, Quiet::Least);
  crash(actor, actor.host, down);
  if (actor.crashes_left == 0) return false;
  plan_next(index, down + actor.choices->millis("fault.up", {1, 600}, Quiet::Most));
  return true;
}

bool Nemesis::crash_all(Actor& actor, Duration down) {
  actor.host = kNoHost;
  for (const std::uint32_t host : actor.plan->hosts)
    parts_.hosts.kill(HostId{host}, down + actor.choices->millis("fault.apart", {0, 300}, Quiet::Least));
  if (!actor.plan->hosts.empty()) return true;
  std::uint32_t up_count = 0;
  for (std::uint64_t n = 1; n <= parts_.hosts.size(); ++n) up_count += parts_.hosts.is_up(HostId{n}) ? 1 : 0;
  PAWL_STRIKES("fault.all-nodes-die-at-once", up_count == parts_.hosts.size());
  for (std::uint64_t n = 1; n <= parts_.hosts.size(); ++n) {
    // They come back one after another.
    const Duration apart = actor.choices->millis("fault.apart", {0, 300}, Quiet::Least);
    if (!is_spared(*actor.plan, HostId{n})) parts_.hosts.kill(HostId{n}, down + apart);
  }
  std::uint32_t left_count = 0;
  for (std::uint64_t n = 1; n <= parts_.hosts.size(); ++n)
    left_count += parts_.hosts.is_up(HostId{n}) ? 1 : 0;
  PAWL_SOMETIMES("nemesis.all-nodes-are-down", up_count == parts_.hosts.size() && left_count == 0);
  return true;
}

bool Nemesis::disturb_disk(Actor& actor) {
  actor.host = any_host(actor);
  if (actor.plan->kind == FaultKind::SlowDisk)
    parts_.hosts.slow_disk(actor.host, actor.plan->slow_factor);
  else
    parts_.hosts.hang_disk(actor.host);
  return true;
}

/// One disk, often the leader's, or all of them, because they fill alike.
bool Nemesis::fill_disk(Actor& actor) {
  constexpr std::uint64_t kLittle = 1U << 29U;
  const std::uint64_t way =
      actor.plan->hosts.empty() && !actor.plan->is_rule() ? actor.choices->choose("fault.way", 3) : 0;
  actor.host = way == 0 ? any_host(actor) : way == 1 ? leader_for(actor) : kNoHost;
  actor.room_bytes = actor.choices->chance("fault.little", 250'000) ? kLittle : 0;
  return way == 2 || actor.host != kNoHost;
}

bool Nemesis::fail_disk(Actor& actor) {
  actor.host = any_host(actor);
  const HostId leader = leader_for(actor);
  if (leader != kNoHost && actor.choices->chance("fault.leader", 500'000)) actor.host = leader;
  if (!parts_.hosts.is_up(actor.host) || parts_.hosts.is_paused(actor.host)) return false;
  actor.did_lead = leader == actor.host;
  actor.life = parts_.hosts.life(actor.host);
  parts_.hosts.set_failing(actor.host, true);
  return true;
}

/// Both ends of every connection of one node, often the leader, believe that the other one is gone.
bool Nemesis::reset_connections(Actor& actor) {
  actor.host = any_host(actor);
  const HostId leader = leader_for(actor);
  if (leader != kNoHost && actor.choices->chance("fault.leader", 500'000)) actor.host = leader;
  for (std::uint64_t n = 1; n <= parts_.hosts.network_size(); ++n) {
    if (HostId{n} == actor.host) continue;
    parts_.links.hang_up(actor.host, parts_.hosts.life(actor.host), HostId{n});
    parts_.links.hang_up(HostId{n}, parts_.hosts.life(HostId{n}), actor.host);
  }
  return true;
}

bool Nemesis::jump(Actor& actor) {
  actor.host = any_host(actor);
  const Duration by = actor.choices->millis("fault.jump", actor.plan->jump_ms, Quiet::Nearest0);
  // A range above 0 gives only the size.
  const bool is_turned = actor.plan->jump_ms.min > 0 && actor.choices->chance("fault.jump_back", 500'000);
  parts_.hosts.jump_clock(actor.host, is_turned ? nanoseconds(0) - by : by);
  return true;
}

/// Those of all nodes, those of the trapped one, or those on one of its links.
bool Nemesis::hold_messages(Actor& actor, Duration lasts) {
  const std::uint32_t size = parts_.hosts.size();
  if (size < 2) return false;
  const std::uint64_t way = actor.choices->choose("fault.way", 3);
  const HostId other{1 + (actor.trapped.host.value + actor.choices->choose("fault.other", size - 1)) % size};
  actor.host = way == 0 ? kNoHost : actor.trapped.host;
  actor.hold = {actor.trapped.message_type, actor.host, way == 2 ? other : kNoHost,
                parts_.queue.now() + lasts};
  parts_.links.hold(actor.hold);
  return true;
}

/// Tells the trace what the fault that has just begun has cut or holds, and what it was aimed at.
void Nemesis::explain(std::uint32_t index) {
  const Actor& actor = actors_[index];
  const std::vector<std::string_view>& names = parts_.trace.host_names();
  std::vector<Story::Link> cuts;
  cuts.reserve(actor.links.size());
  for (const auto& [from, to] : actor.links) cuts.push_back({number_of(from), number_of(to)});
  std::string detail =
      !actor.hold.type.empty() ? hold_text(actor.hold, names) : fault_text(cuts, actor.trapped, names);
  if (!detail.empty())
    parts_.trace.fault_explained(parts_.queue.now(), index, std::move(detail), std::move(cuts));
}

bool Nemesis::strike_host(Actor& actor, Duration lasts) {
  actor.host = any_host(actor);
  if (actor.plan->kind == FaultKind::ClientsCut) {
    ++hidden_[actor.host.value];
    return true;
  }
  if (!parts_.hosts.is_up(actor.host) || parts_.hosts.is_paused(actor.host)) return false;
  if (actor.plan->kind == FaultKind::Pause) {
    parts_.hosts.pause(actor.host, lasts);
    return true;
  }
  // The leader leaves: a follower that does has little to hand over.
  if (const HostId leader = leader_for(actor); leader != kNoHost && !parts_.hosts.is_paused(leader))
    actor.host = leader;
  // It hands over for as long as the fault lasts, and then ends, whether it could or not.
  actor.did_lead = parts_.hosts.leader() == actor.host;
  actor.life = parts_.hosts.life(actor.host);
  parts_.hosts.leave(actor.host);
  return true;
}

}  // namespace pawl::sim
