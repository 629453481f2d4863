#pragma once
// A small world made of a system as it is: its nodes and their disks, the messages under way, clients'
// requests, and its oracles, as a value of a few numbers. What they mean is in the universe that all worlds
// of a search share.

#include <fmt/format.h>

#include <algorithm>
#include <cstdint>
#include <span>
#include <string>
#include <string_view>
#include <vector>

#include "core/base/check.h"
#include "sim/explore/explorable.h"
#include "sim/explore/packed_numbers.h"
#include "sim/explore/small_universe.h"

namespace pawl::sim::explore {

template <SmallSystem S>
class SmallWorld {
 public:
  /// All hosts have just started, on empty disks. `universe` outlives every copy.
  explicit SmallWorld(SmallUniverse<S>& universe);

  void enabled(std::vector<Action>& actions) const;
  /// False as well if nothing changed: a world in which it has not happened yet can do all that this one can,
  /// but for a place on a link.
  bool apply(Action action);
  Digest fingerprint() const;
  std::string_view violation() const { return universe_->wrong(wrong_); }
  std::string describe(Action action) const;
  void pack(std::vector<std::uint8_t>& bytes) const;
  void unpack(std::span<const std::uint8_t> bytes);

 private:
  /// How often each of these may still happen.
  struct Budget {
    std::uint8_t requests = 0;
    std::uint8_t timers = 0;
    std::uint8_t pauses = 0;
    std::uint8_t crashes = 0;
    std::uint8_t duplicates = 0;
  };

  /// Four bits of the incident, four of the host's place, the rest is the argument.
  static Action packed(Incident incident, std::size_t host, Number argument) {
    PAWL_CHECK(argument <= 0xff'ffffU);
    return static_cast<Action>(incident) << 28U | static_cast<Action>(host) << 24U | argument;
  }
  static Incident incident_of(Action action) { return static_cast<Incident>(action >> 28U); }
  static std::size_t host_of(Action action) { return action >> 24U & 0xfU; }

  void add_host_actions(std::size_t host, std::vector<Action>& actions) const;
  Scene scene_of(Action action) const;
  void spend(Incident incident);
  bool make(std::size_t host, const Scene& scene);
  bool send(Number message);

  SmallUniverse<S>* universe_;
  /// The first one is host 1.
  std::vector<Number> hosts_;
  Number observer_ = 0;
  Number wrong_ = 0;
  Budget left_;
  /// The messages under way, in ascending order.
  std::vector<Number> flights_;
};

template <SmallSystem S>
SmallWorld<S>::SmallWorld(SmallUniverse<S>& universe) : universe_(&universe) {
  const SmallBounds& bounds = universe.bounds();
  PAWL_CHECK(bounds.hosts <= kSmallHostsMax);
  left_ = {.requests = bounds.requests,
           .timers = bounds.timers,
           .pauses = bounds.pauses,
           .crashes = bounds.crashes,
           .duplicates = bounds.duplicates};
  observer_ = universe.fresh_observer();
  for (std::size_t host = 0; host < bounds.hosts && wrong_ == 0; ++host) {
    hosts_.push_back(universe.fresh_host(HostId{host + 1}));
    make(host, {.incident = Incident::Start, .host = hosts_[host], .observer = observer_});
  }
}

template <SmallSystem S>
void SmallWorld<S>::enabled(std::vector<Action>& actions) const {
  for (std::size_t host = 0; host < hosts_.size(); ++host) add_host_actions(host, actions);
  for (const Number message : flights_) {
    const std::size_t to = universe_->message(message).to.value - 1;
    actions.push_back(packed(Incident::Deliver, to, message));
    if (left_.duplicates > 0) actions.push_back(packed(Incident::DeliverAndKeep, to, message));
  }
}

template <SmallSystem S>
void SmallWorld<S>::add_host_actions(std::size_t host, std::vector<Action>& actions) const {
  const auto& it = universe_->host(hosts_[host]);
  const auto waiting = static_cast<Number>(it.waiting.size());
  if (waiting > 0) actions.push_back(packed(Incident::Sync, host, 0));
  if (left_.timers > 0 && it.wake_at != kNever) actions.push_back(packed(Incident::Timer, host, 0));
  if (left_.pauses > 0) actions.push_back(packed(Incident::Pause, host, 0));
  for (Number kept = 0; left_.crashes > 0 && kept <= waiting; ++kept)
    actions.push_back(packed(Incident::Crash, host, kept));
  for (Number which = 0; left_.requests > 0 && which < universe_->requests().size(); ++which)
    actions.push_back(packed(Incident::Ask, host, which));
}

template <SmallSystem S>
bool SmallWorld<S>::apply(Action action) {
  const Scene scene = scene_of(action);
  spend(scene.incident);
  if (scene.incident == Incident::Deliver) std::erase(flights_, scene.argument);
  return make(host_of(action), scene);
}

template <SmallSystem S>
Scene SmallWorld<S>::scene_of(Action action) const {
  Scene scene{.incident = incident_of(action),
              .host = hosts_[host_of(action)],
              .observer = observer_,
              .argument = action & 0xff'ffffU};
  if (scene.incident == Incident::Ask)
    scene.argument |= static_cast<Number>(universe_->bounds().requests - left_.requests + 1) << 8U;
  return scene;
}

template <SmallSystem S>
void SmallWorld<S>::spend(Incident incident) {
  switch (incident) {
    case Incident::Ask: --left_.requests; return;
    case Incident::Timer: --left_.timers; return;
    case Incident::Pause: --left_.pauses; return;
    case Incident::Crash: --left_.crashes; return;
    case Incident::DeliverAndKeep: --left_.duplicates; return;
    default: return;
  }
}

template <SmallSystem S>
bool SmallWorld<S>::make(std::size_t host, const Scene& scene) {
  const SmallStep step = universe_->step(scene);
  wrong_ = step.wrong;
  if (wrong_ != 0) return false;
  bool is_new = step.host != hosts_[host] || step.observer != observer_;
  hosts_[host] = step.host;
  observer_ = step.observer;
  for (const Number message : step.sent) is_new = send(message) || is_new;
  return is_new;
}

/// False: what is under way is what was under way before.
template <SmallSystem S>
bool SmallWorld<S>::send(Number message) {
  const auto place = std::lower_bound(flights_.begin(), flights_.end(), message);
  if (place != flights_.end() && *place == message) return false;
  flights_.insert(place, message);
  const auto& sent = universe_->message(message);
  const auto is_beside = [&](Number other) {
    const auto& it = universe_->message(other);
    return it.from == sent.from && it.to == sent.to;
  };
  if (std::count_if(flights_.begin(), flights_.end(), is_beside) <= universe_->bounds().link) return true;
  const auto lost = std::find_if(flights_.begin(), flights_.end(), is_beside);
  const bool is_another = *lost != message;
  flights_.erase(lost);
  return is_another;
}

template <SmallSystem S>
Digest SmallWorld<S>::fingerprint() const {
  Hasher hasher;
  for (const Number host : hosts_) hasher.add(std::uint64_t{host});
  hasher.add(std::uint64_t{observer_} << 8U | left_.requests)
      .add(std::uint64_t{left_.timers} << 24U | std::uint64_t{left_.pauses} << 16U |
           std::uint64_t{left_.crashes} << 8U | left_.duplicates);
  for (const Number message : flights_) hasher.add(std::uint64_t{message});
  return hasher.finish();
}

template <SmallSystem S>
void SmallWorld<S>::pack(std::vector<std::uint8_t>& bytes) const {
  for (const Number host : hosts_) append_number(bytes, host);
  append_number(bytes, observer_);
  for (const std::uint8_t it : {left_.requests, left_.timers, left_.pauses, left_.crashes, left_.duplicates})
    bytes.push_back(it);
  for (const Number message : flights_) append_number(bytes, message);
}

template <SmallSystem S>
void SmallWorld<S>::unpack(std::span<const std::uint8_t> bytes) {
  for (Number& host : hosts_) host = take_number(bytes);
  observer_ = take_number(bytes);
  left_ = {bytes[0], bytes[1], bytes[2], bytes[3], bytes[4]};
  bytes = bytes.subspan(5);
  flights_.clear();
  while (!bytes.empty()) flights_.push_back(take_number(bytes));
  wrong_ = 0;
}

template <SmallSystem S>
std::string SmallWorld<S>::describe(Action action) const {
  const Scene scene = scene_of(action);
  const auto& host = universe_->host(scene.host);
  std::string text = fmt::format("n{} ", host.id.value);
  switch (scene.incident) {
    case Incident::Start: text += "starts"; break;
    case Incident::Deliver:
    case Incident::DeliverAndKeep: {
      const auto& it = universe_->message(scene.argument);
      text += fmt::format("receives from n{}: {}", it.from.value, S::words_of(it.message));
      if (scene.incident == Incident::DeliverAndKeep) text += " (a duplicate stays in flight)";
      break;
    }
    case Incident::Sync: text += "makes durable: " + S::words_of(host.waiting.front().content); break;
    case Incident::Timer: text += "is woken by its timer"; break;
    case Incident::Pause: text += "pauses for an hour"; break;
    case Incident::Crash:
      text += fmt::format("crashes and restarts; {} of its {} last writes are lost",
                          host.waiting.size() - scene.argument, host.waiting.size());
      break;
    case Incident::Ask:
      text += "receives a client request: " + S::words_of(universe_->requests()[scene.argument & 0xffU]);
      break;
  }
  for (const Answer<S>& it : universe_->answers_in(scene))
    text += fmt::format("; it answers request {}: {}", it.request.value, S::words_of(it.reply));
  return text;
}

}  // namespace pawl::sim::explore
