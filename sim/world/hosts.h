#pragma once
// The simulated hosts: each runs its node, performs its effects on the simulated network and disk, and
// suffers what the nemesis does. A host owes its node nothing that a real one does not owe.
//
//   event -> inbox -> turn: Node::step -> oracles look -> effects: write, send, look up, answer
//                                                         (or some of them, and then the process dies)

#include <fmt/format.h>

#include <algorithm>
#include <cstdint>
#include <optional>
#include <span>
#include <string>
#include <utility>
#include <vector>

#include "core/base/check.h"
#include "sim/base/event_queue.h"
#include "sim/base/strikes.h"
#include "sim/choice/stream.h"
#include "sim/system/system.h"
#include "sim/trace/trace.h"
#include "sim/world/client_side.h"
#include "sim/world/clock.h"
#include "sim/world/disk.h"
#include "sim/world/host_counts.h"
#include "sim/world/network.h"
#include "sim/world/victims.h"

namespace pawl::sim {

template <System S>
class Hosts final : public Victims {
 public:
  using Node = typename S::Node;
  using Image = typename S::Image;
  struct Parts {
    const typename S::Plan& plan;
    EventQueue& queue;
    Network<S>& network;
    ChoiceBook& book;
    typename S::Oracles& oracles;
    Trace& trace;
  };

  Hosts(const Parts& parts, ClientSide<S>& clients);

  /// Performs an event of kind Deliver, HangUp, Turn, Wake, DiskDone, DiskLazy, DiskFinds, Start, Resume or
  /// Gone.
  void happens(const Event& event);
  /// Feeds an input, now or with the node's next turn. The host must be up.
  template <std::convertible_to<Input<S>> Kind>
  void feed(HostId host, Kind&& input) {
    at(host).inbox.emplace_back(std::forward<Kind>(input));
    notice(at(host));
  }

  /// Without the spared hosts.
  std::uint32_t size() const override { return parts_.plan.hosts - parts_.plan.spared_hosts; }
  std::uint32_t network_size() const override { return size() + parts_.plan.client_hosts; }
  bool is_up(HostId host) const override { return at(host).node.has_value(); }
  bool is_paused(HostId host) const override { return at(host).is_paused; }
  std::uint64_t life(HostId host) const override { return at(host).life; }
  bool is_doomed(HostId host) const override { return at(host).doom.has_value(); }
  HostId leader() const override;

  void start(HostId host) override;
  void kill(HostId host, Duration down) override {
    if (is_up(host)) die(at(host), down);
  }
  void doom(HostId host, const Doom& doom) override;
  void pardon(HostId host) override;
  void pause(HostId host, Duration lasts) override;
  void resume(HostId host) override;
  void leave(HostId host) override { feed(host, Leave{}); }
  void jump_clock(HostId host, Duration by) override {
    at(host).clock.jump_wall(by);
    if constexpr (requires { requires S::kWakesAtClockJumps; })
      if (at(host).node) feed(host, Woken{});
  }
  void slow_disk(HostId host, std::int64_t factor) override { at(host).disk.set_slow(factor, at(host).life); }
  void hang_disk(HostId host) override { at(host).disk.hang(); }
  void unhang_disk(HostId host) override { at(host).disk.unhang(at(host).life); }
  void set_failing(HostId host, bool is_failing) override { at(host).disk.set_failing(is_failing); }
  bool has_failed(HostId host) const override { return at(host).disk.has_failed(); }
  void set_room(HostId host, std::uint64_t bytes) override;
  bool lose_folder(HostId host, Duration down) override;
  void copy_folder(HostId host) override { at(host).copy = at(host).disk.image(); }
  bool put_back_folder(HostId host, Duration down) override;
  bool clone_folder(HostId from, HostId to, Duration down) override;
  bool swap_folders(HostId one, HostId other, Duration down) override;

  bool has_had_a_leader() const { return has_had_a_leader_; }
  /// Whether it has come, and not gone for good. No other host starts.
  bool is_there(HostId host) const {
    const Duration now = parts_.queue.now() - SimTime{};
    return now >= at(host).stay.from && (!at(host).stay.until || now < *at(host).stay.until);
  }
  /// The host must be up.
  const Node& node(HostId host) const { return *at(host).node; }
  const Image& folder(HostId host) const { return at(host).disk.image(); }
  void replace_folder(HostId host, Image image);
  const HostCounts& counts() const { return counts_; }

 private:
  struct Host {
    Host(HostId host_id, const typename S::Plan& plan, EventQueue& queue, ChoiceBook& book);
    HostId id;
    /// Counts the starts; 0 before the first.
    std::uint64_t life = 0;
    Stream* choices;
    Stream* clock_choices;
    Stream* node_choices;
    Disk<S> disk;
    std::optional<Node> node;
    Standing standing;
    Clock clock;
    std::vector<Input<S>> inbox;
    bool is_turn_planned = false;
    bool is_paused = false;
    /// When the node wants to be woken, by its own clock and by the world's, and for when the next Wake event
    /// is planned.
    Instant wake_asked = kNever;
    SimTime wake_at = kSimNever;
    SimTime wake_planned = kSimNever;
    std::optional<Doom> doom;
    /// What its disk has left.
    std::uint64_t room_bytes = UINT64_MAX;
    /// Of its folder, from some time ago.
    std::optional<Image> copy;
    /// Whose folder it has, where processes can refuse one.
    HostId swapped_with;
    Stay stay;
    SimTime started_at;
  };

  Host& at(HostId host) { return hosts_[host.value - 1]; }
  const Host& at(HostId host) const { return hosts_[host.value - 1]; }
  void end_write(Host& host, const Event& event);
  void notice(Host& host);
  void turn(Host& host);
  bool announce_sending(const Host& host, const Effects<S>& effects);
  void perform(Host& host, Effects<S>&& effects);
  [[gnu::cold]] void perform_partly_and_die(Host& host, Effects<S>&& effects);
  void perform_one(Host& host, Effects<S>& effects, std::size_t which);
  void send(Host& host, Send<S>&& sent);
  void plan(const Host& host, SimTime at, EventKind kind) {
    parts_.queue.plan(at, kind, static_cast<std::uint8_t>(host.id.value), 0, host.life);
  }
  void plan_wake(Host& host, Instant wake_at);
  void wake(Host& host, SimTime at);
  enum class Death : std::uint8_t { PowerCut, ProcessOnly };
  void die(Host& host, Duration down, Death death = Death::PowerCut);
  void tell_death(const Host& host, Story::WritesAtDeath writes);
  void execute_doom(Host& host);
  bool is_fitting(const Host& host, const Effects<S>& effects) const;
  bool follows(const Host& host, HostId leader) const;
  bool bears_a_loss() const;
  void renew_folder(Host& host);
  void exchange_folders(Host& one, Host& other);
  void end_process(Host& host, const Exit& exit);
  bool is_spare(HostId host) const;

  Parts parts_;
  ClientSide<S>* clients_;
  /// Never grows after its making: oracles point into it.
  std::vector<Host> hosts_;
  HostCounts counts_;
  bool has_had_a_leader_ = false;
};

template <System S>
Hosts<S>::Host::Host(HostId host_id, const typename S::Plan& plan, EventQueue& queue, ChoiceBook& book)
    : id(host_id),
      choices(&book.stream(fmt::format("host.{}", host_id.value))),
      clock_choices(&book.stream(fmt::format("clock.{}", host_id.value))),
      node_choices(&book.stream(fmt::format("node.{}", host_id.value))),
      disk(plan.disk, host_id, queue, book.stream(fmt::format("disk.{}", host_id.value))) {
  // In a quiet run nodes do not all choose the same.
  node_choices->spread_quiet(host_id.value - 1, plan.hosts);
}

template <System S>
Hosts<S>::Hosts(const Parts& parts, ClientSide<S>& clients) : parts_(parts), clients_(&clients) {
  PAWL_CHECK(parts.plan.hosts <= kHostsMax);
  hosts_.reserve(parts.plan.hosts);
  for (std::uint64_t n = 1; n <= parts.plan.hosts; ++n) {
    Host& host = hosts_.emplace_back(HostId{n}, parts.plan, parts.queue, parts.book);
    const Duration off =
        host.clock_choices->millis("clock.wall", parts.plan.clock.wall_off_ms, Quiet::Nearest0);
    host.clock.set_wall(parts.queue.now(), kWallBegin + off);
    if constexpr (requires { S::stay(parts.plan, host.id); }) host.stay = S::stay(parts.plan, host.id);
    if (!is_there(host.id)) plan(host, SimTime{} + host.stay.from, EventKind::Start);
    if (host.stay.until) plan(host, SimTime{} + *host.stay.until, EventKind::Gone);
  }
}

template <System S>
void Hosts<S>::happens(const Event& event) {
  Host& host = at(HostId{event.node});
  const bool is_this_life = event.tag == host.life;
  switch (event.kind) {
    case EventKind::Deliver: {
      auto message = parts_.network.take(event.slot);
      PAWL_STRIKES("fault.message-finds-a-dead-node", !host.node && message);
      if (host.node && message) feed(host.id, std::move(*message));
      return;
    }
    case EventKind::HangUp:
      if (!host.node) return;
      PAWL_STRIKES("fault.end-of-a-connection-is-heard-of");
      // Who leads the epoch that this one is in has not died since.
      PAWL_STRIKES("fault.reset-parts-a-follower-from-a-living-leader",
                   follows(host, HostId{event.slot}) && life(HostId{event.slot}) == event.tag);
      parts_.trace.tell(parts_.queue.now(), host.id, [&] {
        return "loses its connection to " + host_name(parts_.trace.host_names(), HostId{event.slot});
      });
      return feed(host.id, HungUp{HostId{event.slot}});
    case EventKind::Turn:
      if (!is_this_life) return;
      host.is_turn_planned = false;
      return turn(host);
    case EventKind::Wake:
      if (is_this_life) wake(host, event.at);
      return;
    case EventKind::DiskDone:
      if (is_this_life && host.node && !host.disk.has_failed()) end_write(host, event);
      return;
    case EventKind::DiskLazy:
      if (is_this_life) host.disk.lazy(host.life);
      return;
    case EventKind::DiskFinds:
      if (!is_this_life || !host.node) return;
      if (auto found = host.disk.find(event.slot)) feed(host.id, std::move(*found));
      return;
    case EventKind::Start:
      if (!host.node && is_this_life) start(host.id);
      return;
    case EventKind::Gone: return kill(host.id, nanoseconds(-1));
    case EventKind::Resume:
      if (is_this_life) resume(host.id);
      return;
    default: PAWL_CHECK(false && "an event that is none of the hosts'");
  }
}

template <System S>
void Hosts<S>::end_write(Host& host, const Event& event) {
  if (const auto durable = host.disk.done(event.slot, host.life)) {
    parts_.trace.became_durable(event.at, host.id, *durable);
    parts_.oracles.became_durable(host.id, *durable);
    feed(host.id, Written{*durable});
  } else if (host.disk.has_failed()) {
    PAWL_STRIKES("fault.write-fails");
    PAWL_SOMETIMES("disk.write-of-a-leader-fails", host.standing.leads);
    PAWL_SOMETIMES("disk.write-of-a-follower-fails", !host.standing.leads);
    parts_.trace.tell(event.at, host.id, [] { return std::string("its write fails"); });
    bool recovers = false;
    if constexpr (requires { requires S::kSurvivesFailedWrites; })
      recovers = host.choices->chance("disk.fails_once", 500'000);
    if (recovers) host.disk.recover();
    feed(host.id, Leave{.has_disk_failed = true, .has_disk_recovered = recovers});
  }
}

template <System S>
void Hosts<S>::notice(Host& host) {
  PAWL_CHECK(host.node.has_value());
  if (host.is_paused || host.is_turn_planned) return;
  // Half of the turns are taken at once, the others gather what else comes in.
  if (!host.choices->chance("host.gather", 500'000)) return turn(host);
  host.is_turn_planned = true;
  const Duration later = host.choices->micros("host.turn_us", parts_.plan.turn_us, Quiet::Least);
  plan(host, parts_.queue.now() + later, EventKind::Turn);
}

template <System S>
void Hosts<S>::turn(Host& host) {
  if (!host.node || host.is_paused) return;
  const SimTime now = parts_.queue.now();
  if (host.wake_at <= now) host.inbox.emplace_back(Woken{});
  if (host.inbox.empty()) return;
  // A system can charge time for a step. Until that is over its node takes no input.
  if constexpr (requires { S::while_busy(*host.node, Instant{}); }) {
    if (auto busy = S::while_busy(*host.node, host.clock.read(now).monotonic)) {
      plan_wake(host, busy->wake_at);
      return perform(host, *std::move(busy));
    }
  }
  PAWL_SOMETIMES("host.many-inputs-are-one-step", host.inbox.size() > 1);
  const Now shown = host.clock.read(now);
  if (step_observer() != nullptr) step_observer()->before_step();
  Effects<S> effects = host.node->step(shown, std::move(host.inbox), *host.node_choices);
  if (step_observer() != nullptr) step_observer()->after_step(host.id);
  host.inbox.clear();
  ++counts_.steps;
  host.standing = S::standing(*host.node);
  has_had_a_leader_ |= host.standing.leads;
  parts_.oracles.stepped(
      StepSeen<S>{host.id, host.life, shown, host.clock.undisturbed(now), *host.node, effects});
  PAWL_STRIKES("fault.drift-shows-on-the-clock", shown.monotonic != host.clock.undisturbed(now).monotonic);
  parts_.trace.mix(S::fingerprint(*host.node), effects.count());
  if (parts_.trace.is_told()) S::tell_step(parts_.trace, now, host.id, *host.node, effects);
  plan_wake(host, effects.wake_at);
  const bool is_sending_observed = announce_sending(host, effects);
  if (host.doom && is_fitting(host, effects))
    perform_partly_and_die(host, std::move(effects));
  else
    perform(host, std::move(effects));
  if constexpr (requires { S::exit_of(*host.node); }) {
    if (const auto exit = host.node ? S::exit_of(*host.node) : std::nullopt) end_process(host, *exit);
  }
  if (is_sending_observed) step_observer()->after_sending(host.id);
}

/// Returns whether the observer was told.
template <System S>
bool Hosts<S>::announce_sending(const Host& host, const Effects<S>& effects) {
  if constexpr (requires { S::type_of(effects.send.front().message); }) {
    if (step_observer() == nullptr || host.id.value > size()) return false;
    std::vector<SentMessage> messages;
    for (const Send<S>& sent : effects.send)
      messages.push_back({S::type_of(sent.message), sent.to.value <= size()});
    for (const Answer<S>& answer : effects.answer) messages.push_back({S::type_of(answer.reply), false});
    if (!messages.empty()) step_observer()->before_sending(host.id, messages);
    return !messages.empty();
  }
  return false;
}

template <System S>
void Hosts<S>::perform(Host& host, Effects<S>&& effects) {
  if (effects.write) host.disk.write(std::move(*effects.write), host.life);
  for (Send<S>& one : effects.send) send(host, std::move(one));
  for (Lookup<S>& one : effects.lookup) host.disk.look_up(std::move(one), host.life);
  for (Answer<S>& one : effects.answer) clients_->replied(host.id, std::move(one));
}

template <System S>
void Hosts<S>::send(Host& host, Send<S>&& sent) {
  parts_.oracles.leaving(host.id, sent, host.disk.image());
  parts_.network.send(host.id, std::move(sent));
}

template <System S>
void Hosts<S>::plan_wake(Host& host, Instant wake_at) {
  // Most steps leave the timer as it is.
  if (std::exchange(host.wake_asked, wake_at) != wake_at) {
    host.wake_at = host.clock.when(wake_at);
    PAWL_STRIKES("fault.drift-moves-a-timer", host.wake_at != kSimNever &&
                                                  host.wake_at > parts_.queue.now() &&
                                                  host.clock.undisturbed(host.wake_at).monotonic != wake_at);
  }
  if (host.wake_at >= host.wake_planned) return;
  host.wake_planned = host.wake_at;
  const Duration late = host.choices->micros("host.late", parts_.plan.timer_late_us, Quiet::Least);
  plan(host, host.wake_at + late, EventKind::Wake);
}

template <System S>
void Hosts<S>::wake(Host& host, SimTime at) {
  // An event that was overtaken by an earlier one finds nothing to do.
  if (host.wake_planned > at) return;
  host.wake_planned = kSimNever;
  if (host.wake_at <= at) return turn(host);
  if (host.wake_at == kSimNever) return;
  host.wake_planned = host.wake_at;
  plan(host, host.wake_at, EventKind::Wake);
}

template <System S>
void Hosts<S>::start(HostId id) {
  Host& host = at(id);
  PAWL_CHECK(!host.node);
  if (!is_there(id)) return;
  ++counts_.starts;
  ++host.life;
  host.started_at = parts_.queue.now();
  parts_.network.begins(id);
  const SimTime now = parts_.queue.now();
  const std::int64_t drift_max = parts_.plan.clock.drift_ppm_max;
  // One draw a statement: compilers differ in the order in which they evaluate arguments.
  const Instant zero{host.clock_choices->within("clock.zero", {1, 1'000'000'000'000}, Quiet::Least)};
  std::int64_t drift_ppm =
      host.clock_choices->within("clock.drift", {-drift_max, drift_max}, Quiet::Nearest0);
  if (parts_.plan.clock.drifts_at_limit) drift_ppm = drift_ppm < 0 ? -drift_max : drift_max;
  host.clock.begin_life(now, zero, drift_ppm);
  host.node.emplace(S::boot({host.id, host.life, host.clock.read(now), host.disk.image(), parts_.plan},
                            *host.node_choices));
  host.standing = S::standing(*host.node);
  parts_.trace.started(now, host.id, host.life);
  parts_.oracles.booted(host.id, host.life, *host.node, host.disk.image());
  host.wake_asked = kNever;
  host.wake_at = kSimNever;
  host.wake_planned = kSimNever;
  host.inbox.emplace_back(Woken{});
  if (host.room_bytes != UINT64_MAX) host.inbox.emplace_back(Room{host.room_bytes});
  turn(host);
}

template <System S>
void Hosts<S>::pause(HostId id, Duration lasts) {
  Host& host = at(id);
  host.is_paused = true;
  plan(host, parts_.queue.now() + lasts, EventKind::Resume);
}

template <System S>
void Hosts<S>::resume(HostId id) {
  Host& host = at(id);
  if (!host.is_paused) return;
  PAWL_STRIKES("fault.paused-node-had-inputs-waiting", !host.inbox.empty());
  PAWL_STRIKES("fault.paused-node-had-a-timer-due", host.wake_at < parts_.queue.now());
  host.is_paused = false;
  turn(host);
}

template <System S>
void Hosts<S>::set_room(HostId id, std::uint64_t bytes) {
  Host& host = at(id);
  if (host.room_bytes == bytes) return;
  host.room_bytes = bytes;
  host.disk.set_full(bytes == 0, host.life);
  if (is_up(id)) feed(id, Room{bytes});
}

/// Whether that host is up and leads the epoch that this one is in.
template <System S>
bool Hosts<S>::follows(const Host& host, HostId leader) const {
  const Standing& other = at(leader).standing;
  return is_up(leader) && other.leads && other.epoch == host.standing.epoch;
}

template <System S>
HostId Hosts<S>::leader() const {
  HostId leader = kNoHost;
  std::uint64_t newest = 0;
  for (const Host& host : hosts_) {
    if (!host.standing.leads || host.standing.epoch < newest) continue;
    newest = host.standing.epoch;
    leader = host.id;
  }
  return leader;
}

}  // namespace pawl::sim

#include "sim/world/hosts_crashes.h"  // IWYU pragma: export
#include "sim/world/hosts_folders.h"  // IWYU pragma: export
