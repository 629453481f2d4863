#pragma once
// How a host's process dies: at once, or in the step that a crash aims at, with some of its effects done.
// The rest of Hosts (sim/world/hosts.h).

#include <cstdint>
#include <span>
#include <string>
#include <string_view>
#include <utility>
#include <vector>

#include "sim/world/death_marks.h"
#include "sim/world/hosts.h"

namespace pawl::sim {

template <System S>
void Hosts<S>::die(Host& host, Duration down, Death death) {
  ++counts_.crashes;
  if constexpr (requires { S::unsynced(*host.node); }) host.disk.hold_unsynced(S::unsynced(*host.node));
  PAWL_STRIKES("fault.death-finds-inputs-waiting", !host.inbox.empty());
  PAWL_STRIKES("fault.death-finds-a-paused-node", host.is_paused);
  PAWL_STRIKES("fault.death-finds-a-leader", leader() == host.id);
  PAWL_STRIKES("fault.death-finds-a-node-that-is-just-back",
               host.life > 1 && parts_.queue.now() < host.started_at + milliseconds(100));
  const bool can_heal = parts_.plan.disk.heals_damage && bears_a_loss();
  host.node.reset();
  parts_.oracles.died(host.id);
  const std::uint64_t given = host.disk.waiting();
  if (death == Death::ProcessOnly) host.disk.write_back();
  const std::uint64_t lost = host.disk.crash();
  tell_death(host, {.given = given, .lost = lost});
  // Beyond what the others can make good, whoever looks after the host has a sound copy.
  PAWL_SOMETIMES("disk.damage-needs-a-copy", host.disk.is_damaged() && !can_heal);
  if (host.disk.is_damaged() && can_heal) {
    PAWL_SOMETIMES("disk.damage-is-healed-by-the-others");
    parts_.trace.tell(parts_.queue.now(), host.id,
                      [] { return std::string("its data directory is corrupt and is set aside"); });
    renew_folder(host);
  }
  host.inbox.clear();
  host.is_turn_planned = false;
  host.is_paused = false;
  host.doom.reset();
  host.standing = {};
  clients_->host_died(host.id);
  // A system that simulates its own connections lets the peers find out by themselves.
  bool tells_peers = true;
  if constexpr (requires { S::dies_silently(parts_.plan); }) tells_peers = !S::dies_silently(parts_.plan);
  for (const Host& peer : hosts_)
    if (tells_peers && peer.id != host.id) parts_.network.hang_up(host.id, host.life, peer.id);
  if (down.ns >= 0) plan(host, parts_.queue.now() + down, EventKind::Start);
}

/// An image with `losses` knows better than the count of writes under way what the crash has destroyed.
template <System S>
void Hosts<S>::tell_death(const Host& host, Story::WritesAtDeath writes) {
  if constexpr (requires { host.disk.image().losses.front().text; }) {
    std::vector<std::string_view> losses;
    for (const auto& loss : host.disk.image().losses) losses.emplace_back(loss.text);
    counts_.lost_writes += losses.size();
    parts_.trace.lost_power(parts_.queue.now(), host.id, writes, losses);
  } else {
    counts_.lost_writes += writes.lost;
    parts_.trace.died(parts_.queue.now(), host.id, writes);
  }
}

/// The verdicts of real programs count a fault from its beginning, so for them it must strike after all.
template <System S>
void Hosts<S>::pardon(HostId id) {
  Host& host = at(id);
  if constexpr (requires { S::kDoomedStepWithin; })
    if (host.doom) execute_doom(host);
  host.doom.reset();
}

template <System S>
void Hosts<S>::doom(HostId id, const Doom& doom) {
  Host& host = at(id);
  host.doom = doom;
  if (doom.aim == kAimNow) return execute_doom(host);
  // A doom strikes in a step, and such a node may have none for hours.
  if constexpr (requires { S::kDoomedStepWithin; })
    plan_wake(host, std::min(host.wake_asked,
                             host.clock.read(parts_.queue.now()).monotonic + S::kDoomedStepWithin));
}

/// A node with `kill_process(restart_at)` stands for a whole machine. It lives on, and restarts its process.
template <System S>
void Hosts<S>::execute_doom(Host& host) {
  const Doom doom = *host.doom;
  if (!doom.spares_machine) return die(host, doom.down);
  if constexpr (requires { host.node->kill_process(Instant{}); }) {
    ++counts_.crashes;
    host.doom.reset();
    host.is_paused = false;
    host.node->kill_process(host.clock.read(parts_.queue.now()).monotonic + doom.down);
    clients_->host_died(host.id);
    feed(host.id, Woken{});
  } else {
    die(host, doom.down, Death::ProcessOnly);
  }
}

template <System S>
bool Hosts<S>::is_fitting(const Host& host, const Effects<S>& effects) const {
  if (parts_.queue.now() >= host.doom->until) return true;
  PAWL_STRIKES("aim.any-step-fits", host.doom->aim == kAimAnyStep);
  if (host.doom->aim < kAimFirst) return true;
  return S::aims()[host.doom->aim - kAimFirst].fits(*host.node, effects);
}

template <System S>
void Hosts<S>::perform_partly_and_die(Host& host, Effects<S>&& effects) {
  // Effects are independent: a crash finds any subset of them done, in any order.
  const std::size_t total = effects.count();
  std::vector<std::size_t> order(total);
  for (std::size_t i = 0; i < total; ++i) {
    order[i] = i;
    std::swap(order[i], order[host.choices->choose("host.order", i + 1, i)]);
  }
  const std::uint64_t done = host.choices->choose("host.cut", total + 1, total);
  if (done < total) ++counts_.deaths_between_effects;
  mark_death(effects, std::span(order).first(done));
  for (std::uint64_t i = 0; i < done; ++i) perform_one(host, effects, order[i]);
  execute_doom(host);
}

template <System S>
void Hosts<S>::perform_one(Host& host, Effects<S>& effects, std::size_t which) {
  if (which < effects.send.size()) return send(host, std::move(effects.send[which]));
  which -= effects.send.size();
  if (which < effects.answer.size()) return clients_->replied(host.id, std::move(effects.answer[which]));
  which -= effects.answer.size();
  if (which < effects.lookup.size()) return host.disk.look_up(std::move(effects.lookup[which]), host.life);
  host.disk.write(std::move(*effects.write), host.life);
}

}  // namespace pawl::sim
