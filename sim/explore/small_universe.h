#pragma once
// All hosts, messages and observers that a search of a system's small world has met, each once, under a
// number; and all steps that hosts have made. Of hosts with equal fingerprints the first that was met stands
// for all, and another one is made to do the same: if it does not, the fingerprint leaves out what matters.
// Time is each host's own: it stands still until a timer fires or the host has paused.

#include <fmt/format.h>

#include <algorithm>
#include <cstdint>
#include <map>
#include <optional>
#include <span>
#include <string>
#include <utility>
#include <vector>

#include "core/base/check.h"
#include "core/base/choices.h"
#include "sim/explore/numbered.h"
#include "sim/explore/open_table.h"
#include "sim/explore/small_system.h"
#include "sim/oracle/findings.h"
#include "sim/run/run.h"

namespace pawl::sim::explore {

/// What can happen to a host.
enum class Incident : std::uint8_t {
  Start,           ///< Its first one.
  Deliver,         ///< The message `argument` arrives.
  DeliverAndKeep,  ///< It arrives, and may arrive again.
  Sync,            ///< Its oldest write becomes durable.
  Timer,           ///< The time has come at which it wanted to be woken.
  Pause,           ///< It stands still for an hour.
  Crash,           ///< `argument` of its writes are durable, the others never were; it starts again.
  Ask,             ///< A client sends the request `argument`: which one, and from bit 8 on its number.
};

/// One step that a host can make while an observer looks.
struct Scene {
  Incident incident = Incident::Start;
  Number host = 0;
  Number observer = 0;
  Number argument = 0;
};

/// What a scene leads to. The span lives as long as the universe does not make another step.
struct SmallStep {
  Number host = 0;
  Number observer = 0;
  std::span<const Number> sent;
  /// Number of a text; 0 if nothing is wrong.
  Number wrong = 0;
};

template <SmallSystem S>
class SmallUniverse {
 public:
  struct Host {
    HostId id;
    /// Counts the starts.
    std::uint64_t life = 0;
    typename S::Image image{};
    /// Nothing before the first start.
    std::optional<typename S::Node> node{};
    /// Not durable yet, the oldest first.
    std::vector<Write<S>> waiting{};
    Instant now{};
    Instant wake_at = kNever;
  };
  struct Letter {
    HostId from;
    HostId to;
    typename S::Message message;
  };

  /// `plan` is what nodes and oracles see of a run's.
  SmallUniverse(const SmallBounds& bounds, typename S::Plan plan)
      : bounds_(bounds), plan_(std::move(plan)), requests_(S::sample_requests()) {
    PAWL_CHECK(requests_.size() <= 0xff);
  }
  SmallUniverse(const SmallUniverse&) = delete;
  SmallUniverse& operator=(const SmallUniverse&) = delete;

  const SmallBounds& bounds() const { return bounds_; }
  const std::vector<typename S::Request>& requests() const { return requests_; }

  /// A host that was never started.
  Number fresh_host(HostId id) {
    Host host{.id = id};
    if constexpr (requires { S::first_folder(plan_); }) host.image = S::first_folder(plan_);
    return number_of(std::move(host));
  }
  /// Who has seen nothing yet.
  Number fresh_observer() {
    typename S::Oracles observer(plan_, findings_);
    return observers_.number_of(fingerprint_of(observer), std::move(observer));
  }

  SmallStep step(const Scene& scene);
  /// What clients are told in that step, for people.
  std::vector<Answer<S>> answers_in(const Scene& scene);

  const Host& host(Number number) const { return hosts_[number]; }
  const Letter& message(Number number) const { return letters_[number]; }
  const std::string& wrong(Number number) const { return wrongs_[number]; }

  std::uint64_t hosts_known() const { return hosts_.size(); }
  std::uint64_t messages_known() const { return letters_.size(); }
  std::uint64_t observers_known() const { return observers_.size(); }
  /// Steps that nodes made.
  std::uint64_t node_steps() const { return node_steps_; }
  /// About what all tables take.
  std::uint64_t bytes() const {
    return 2 * hosts_.bytes() + letters_.bytes() + observers_.bytes() + known_steps_.bytes() +
           records_.capacity() * sizeof(Record) + sent_.capacity() * sizeof(Number);
  }

 private:
  struct Record {
    Number host = 0;
    Number observer = 0;
    Number wrong = 0;
    Number sent_begin = 0;
    Number sent_count = 0;
  };
  /// A scene that is being played.
  struct Play {
    Host host;
    typename S::Oracles observer;
    std::vector<Number> sent{};
    std::vector<Answer<S>> answers{};
  };
  /// A node may choose as it likes; here it always takes the first.
  class First final : public Choices {
   public:
    std::uint64_t choose(const char*, std::uint64_t) override { return 0; }
  };

  static Digest fingerprint_of(const Host& host);
  static Digest fingerprint_of(const typename S::Oracles& observer);
  Number number_of(Host&& host);
  Record run(const Scene& scene);
  void compare(const Scene& scene, const Play& played);
  Play play(const Scene& scene, const Host& host);
  void begin_life(Play& play);
  void crash(Play& play, Number kept);
  void sync(Play& play);
  void ask(Play& play, Number argument);
  void feed(Play& play, sim::Input<S>&& input);

  /// The calendar stands still: it may jump either way, so nobody can count on it.
  static Now now_of(const Host& host) { return {host.now, WallTime{seconds(1'800'000'000).ns}}; }

  SmallBounds bounds_;
  typename S::Plan plan_;
  std::vector<typename S::Request> requests_;
  /// Of the scene that is being played; every observer knows this one.
  Findings findings_;
  First choices_;

  Numbered<Host> hosts_;
  /// Of hosts that were met more than once: as they were the last time.
  std::map<Number, Host> others_;
  Numbered<Letter> letters_;
  Numbered<typename S::Oracles> observers_;
  NumberTable<Digest> known_steps_;
  std::vector<Record> records_;
  std::vector<Number> sent_;
  std::vector<std::string> wrongs_{std::string()};
  std::uint64_t node_steps_ = 0;
};

template <SmallSystem S>
Digest SmallUniverse<S>::fingerprint_of(const Host& host) {
  Hasher hasher;
  const auto add = [&](Digest part) { hasher.add(part.high).add(part.low); };
  hasher.add(host.id.value).add(host.life).add(std::uint64_t{host.wake_at == kNever});
  if (host.node) add(S::fingerprint(*host.node, now_of(host)));
  add(S::fingerprint(host.image));
  for (const Write<S>& write : host.waiting) add(S::fingerprint(write.content));
  return hasher.finish();
}

template <SmallSystem S>
Digest SmallUniverse<S>::fingerprint_of(const typename S::Oracles& observer) {
  if constexpr (requires { S::fingerprint(observer); }) return S::fingerprint(observer);
  return {};
}

template <SmallSystem S>
Number SmallUniverse<S>::number_of(Host&& host) {
  const Digest fingerprint = fingerprint_of(host);
  const std::uint64_t known = hosts_.size();
  Host other = host;
  const Number number = hosts_.number_of(fingerprint, std::move(host));
  if (hosts_.size() == known) others_.insert_or_assign(number, std::move(other));
  return number;
}

template <SmallSystem S>
SmallStep SmallUniverse<S>::step(const Scene& scene) {
  const Digest key = Hasher()
                         .add(std::uint64_t{scene.host} << 32U | scene.observer)
                         .add(static_cast<std::uint64_t>(scene.incident) << 32U | scene.argument)
                         .finish();
  auto place = known_steps_.find(key);
  if (!place) {
    place = static_cast<Number>(records_.size());
    records_.push_back(run(scene));
    known_steps_.insert(key, *place);
  }
  const Record& record = records_[*place];
  return {.host = record.host,
          .observer = record.observer,
          .sent = std::span(sent_).subspan(record.sent_begin, record.sent_count),
          .wrong = record.wrong};
}

template <SmallSystem S>
auto SmallUniverse<S>::run(const Scene& scene) -> Record {
  Record record;
  try {
    Play played = play(scene, hosts_[scene.host]);
    if (findings_.is_clean()) compare(scene, played);
    record.host = number_of(std::move(played.host));
    record.observer = observers_.number_of(fingerprint_of(played.observer), std::move(played.observer));
    record.sent_begin = static_cast<Number>(sent_.size());
    record.sent_count = static_cast<Number>(played.sent.size());
    sent_.insert(sent_.end(), played.sent.begin(), played.sent.end());
  } catch (...) {
    report_exception(findings_);
  }
  if (const auto& found = findings_.violation()) {
    record.wrong = static_cast<Number>(wrongs_.size());
    wrongs_.push_back(fmt::format("{}: {}", found->oracle, found->detail));
    findings_ = {};
  }
  return record;
}

/// It looks one step ahead, at the newest host that was taken for this one.
template <SmallSystem S>
void SmallUniverse<S>::compare(const Scene& scene, const Play& played) {
  const auto other = others_.find(scene.host);
  if (other == others_.end()) return;
  bool is_same = false;
  try {
    const Play again = play(scene, other->second);
    is_same = findings_.is_clean() && again.sent == played.sent &&
              fingerprint_of(again.host) == fingerprint_of(played.host) &&
              fingerprint_of(again.observer) == fingerprint_of(played.observer);
  } catch (...) {
    // Then it is not the same.
  }
  findings_ = {};
  if (!is_same)
    findings_.violated("fingerprint",
                       fmt::format("the fingerprint omits relevant state: two states of n{} with the same "
                                   "fingerprint behave differently in the last step",
                                   played.host.id.value));
}

template <SmallSystem S>
std::vector<Answer<S>> SmallUniverse<S>::answers_in(const Scene& scene) {
  std::vector<Answer<S>> answers;
  try {
    answers = play(scene, hosts_[scene.host]).answers;
  } catch (...) {
    // Whoever makes the step hears of it.
  }
  findings_ = {};
  return answers;
}

template <SmallSystem S>
auto SmallUniverse<S>::play(const Scene& scene, const Host& player) -> Play {
  constexpr Duration kPause = seconds(3600);
  Play play{player, observers_[scene.observer]};
  Host& host = play.host;
  switch (scene.incident) {
    case Incident::Start: begin_life(play); break;
    case Incident::Deliver:
    case Incident::DeliverAndKeep: {
      const Letter& letter = letters_[scene.argument];
      feed(play, Received<S>{letter.from, letter.message});
      break;
    }
    case Incident::Sync: sync(play); break;
    case Incident::Timer:
      host.now = std::max(host.now, host.wake_at);
      feed(play, Woken{});
      break;
    case Incident::Pause:
      host.now = host.now + kPause;
      feed(play, Woken{});
      break;
    case Incident::Crash: crash(play, scene.argument); break;
    case Incident::Ask: ask(play, scene.argument); break;
  }
  // Not as long as too many wait: a node may answer every write with another one.
  for (std::size_t waiting = host.waiting.size(); waiting > bounds_.writes; --waiting) sync(play);
  return play;
}

template <SmallSystem S>
void SmallUniverse<S>::begin_life(Play& play) {
  Host& host = play.host;
  ++host.life;
  host.now = Instant{1};
  host.node.emplace(S::boot({host.id, host.life, now_of(host), host.image, plan_}, choices_));
  play.observer.booted(host.id, host.life, *host.node, host.image);
  feed(play, Woken{});
}

template <SmallSystem S>
void SmallUniverse<S>::crash(Play& play, Number kept) {
  Host& host = play.host;
  play.observer.died(host.id);
  for (Number i = 0; i < kept; ++i) host.image.apply(std::move(host.waiting[i].content));
  host.waiting.clear();
  begin_life(play);
}

template <SmallSystem S>
void SmallUniverse<S>::sync(Play& play) {
  Host& host = play.host;
  Write<S> write = std::move(host.waiting.front());
  host.waiting.erase(host.waiting.begin());
  host.image.apply(std::move(write.content));
  play.observer.became_durable(host.id, write.number);
  feed(play, Written{write.number});
}

template <SmallSystem S>
void SmallUniverse<S>::ask(Play& play, Number argument) {
  const typename S::Request& request = requests_[argument & 0xffU];
  const RequestId id{argument >> 8U};
  play.observer.asked(play.host.id, id, request);
  feed(play, Requested<S>{id, request});
}

template <SmallSystem S>
void SmallUniverse<S>::feed(Play& play, sim::Input<S>&& input) {
  Host& host = play.host;
  ++node_steps_;
  const Now now = now_of(host);
  std::vector<sim::Input<S>> inputs;
  inputs.push_back(std::move(input));
  Effects<S> effects = host.node->step(now, std::move(inputs), choices_);
  host.wake_at = effects.wake_at;
  play.observer.stepped(StepSeen<S>{host.id, host.life, now, now, *host.node, effects});
  if (effects.write) host.waiting.push_back(std::move(*effects.write));
  for (Send<S>& it : effects.send) {
    play.observer.leaving(host.id, it, host.image);
    if (it.to.value == 0 || it.to.value > bounds_.hosts) continue;
    const Digest said = S::fingerprint(it.message);
    const Digest all = Hasher().add(host.id.value << 32U | it.to.value).add(said.high).add(said.low).finish();
    play.sent.push_back(letters_.number_of(all, {host.id, it.to, std::move(it.message)}));
  }
  for (Answer<S>& it : effects.answer) {
    play.observer.answered(host.id, it);
    play.answers.push_back(std::move(it));
  }
}

}  // namespace pawl::sim::explore
