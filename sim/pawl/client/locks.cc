// Clients that take locks and touch what these protect: within their leases, and too late, as a process does
// that was stopped for a while. Some renew in time, some give the lock back, some forget it.

#include <fmt/format.h>

#include <algorithm>
#include <utility>
#include <vector>

#include "core/base/marks.h"
#include "core/client/lock_wait.h"
#include "sim/pawl/client/scripts.h"
#include "sim/pawl/store/roots.h"

namespace pawl::sim {
namespace {

constexpr Duration kPatience = seconds(3);

Duration any_lease(PawlSession& me) { return me.choices().millis("client.lease", {100, 3'000}, Quiet::Most); }

/// False: it is no longer held, or nobody knows.
bool renew(PawlSession& me, Holding& holding) {
  const bool is_as_before =
      holding.lease > Duration{} && me.choices().chance("client.renews_as_before", 700'000);
  const Duration lease = is_as_before ? holding.lease : any_lease(me);
  const SimTime until = me.now() + lease;
  machine::LockRenew request{holding.name, holding.token, lease};
  if (me.choices().chance("client.renames", 250'000)) request.owner = fmt::format("renewed {}", me.now().ns);
  std::optional<std::string> key;
  if (me.choices().chance("client.renews_under_a_key", 250'000)) key = me.fresh_key();
  if (!me.ask(machine::Request{std::move(key), request}, kPatience)) return false;
  holding.until = std::max(holding.until, until);
  holding.lease = lease;
  return true;
}

/// Where there are several groups, what depends on a lock has its root; now and then somebody forgets that.
bool keeps_to_the_root(PawlSession& me) {
  return me.has_groups() && !me.choices().chance("client.strays", 100'000);
}

/// What the cluster itself does only for who holds the lock.
machine::Outcome ask_under(PawlSession& me, const std::string& lock, std::uint64_t token) {
  const std::string name =
      keeps_to_the_root(me) ? fmt::format("under-{{{}}}", model::root_of(lock)) : "under-" + lock;
  return me.ask(
      machine::Request{me.fresh_key(), machine::SequenceReserve{name, 1, machine::OnMissing::Create},
                       machine::Guard{lock, token}},
      kPatience);
}

/// False: it is no longer held.
bool change_under(PawlSession& me, const Holding& holding) {
  const machine::Outcome outcome = ask_under(me, holding.name, holding.token);
  if (outcome || outcome.error().code != ErrorCode::Fenced) return true;
  me.guarded().was_fenced(holding, me.now());
  return false;
}

std::string any_lock(PawlSession& me) {
  const std::uint64_t number = me.choices().choose("client.name", me.plan().sequences);
  // The store scripts attach keys to these.
  if (me.run().uses_store())
    return fmt::format("{:c}/{}", 'a' + number / 2 % 26, number % 2 == 0 ? "lock" : "1");
  return number % 2 == 0 ? fmt::format("lock{}", number / 2) : fmt::format("lock{}/1", number / 2);
}

/// Takes another lock that ends with this one, and touches what that one protects. It is never given back.
void take_under(PawlSession& me, const Holding& session, std::vector<Holding>& taken) {
  machine::LockAcquire acquire{.name = any_lock(me), .owner = "", .lease = any_lease(me), .wait = {}};
  if (me.choices().chance("client.waits", 250'000)) acquire.wait = any_lease(me);
  if (keeps_to_the_root(me))
    acquire.name = fmt::format("{}/{}", model::root_of(session.name), acquire.name.back());
  const std::string name = acquire.name;
  SimTime until = std::min(me.now() + acquire.lease, session.until);
  if (me.choices().chance("client.without_lease", 500'000)) {
    acquire.lease = {};
    until = session.until;
  }
  const machine::Outcome outcome = me.ask(
      machine::Request{me.fresh_key(), std::move(acquire), machine::Guard{session.name, session.token}},
      kPatience);
  const auto* locked = outcome ? std::get_if<machine::Locked>(&*outcome) : nullptr;
  if (locked == nullptr) return;
  const Holding holding{name, locked->lock.token, me.number(), until};
  if (me.guarded().touch(holding, me.now())) taken.push_back(holding);
}

/// It believes that it holds the lock. False: somebody has held it since.
bool touch(PawlSession& me, const Holding& holding) {
  const bool is_allowed = me.guarded().touch(holding, me.now());
  const bool has_slept = holding.until <= me.now() && me.stood_still_at(holding.until);
  PAWL_SOMETIMES("client.lease-ended-while-its-holder-stood-still", has_slept);
  PAWL_SOMETIMES("client.holder-that-stood-still-is-fenced", has_slept && !is_allowed);
  return is_allowed;
}

void hold(PawlSession& me, Holding holding) {
  std::vector<Holding> taken;
  const std::uint64_t uses = me.choices().choose("client.uses", 5);
  for (std::uint64_t i = 0; i < uses && me.goes_on(); ++i) {
    if (!touch(me, holding)) return;
    me.sleep(me.choices().millis("client.holds", {1, 1'500}, Quiet::Least));
    // The connection on which it stood in line ends while it holds the lock by another one.
    if (me.choices().chance("client.hangs_up", 100'000))
      me.ask_and_go_on(machine::Request{
          {}, machine::LockRelease{.name = holding.name, .token = holding.token, .only_in_line = true}});
    if (me.choices().chance("client.renews", 500'000) && !renew(me, holding)) return;
    if (me.choices().chance("client.guarded", 250'000) && !change_under(me, holding)) return;
    // What was taken so carries nothing itself.
    const bool is_deep = !taken.empty() && me.choices().chance("client.too_deep", 300'000);
    if (is_deep || me.choices().chance("client.takes_more", 150'000))
      take_under(me, is_deep ? Holding(taken.back()) : holding, taken);
  }
  if (me.choices().chance("client.forgets", 250'000)) return;
  for (const Holding& each : taken) me.guarded().leave(each, me.now());
  me.guarded().leave(holding, me.now());
  (void)me.ask(machine::Request{me.fresh_key(), machine::LockRelease{holding.name, holding.token}},
               kPatience);
}

/// Asks until its turn has come, or is over; some lose their patience, and some forget to say so.
void stand_in_line(PawlSession& me, const std::string& lock, std::uint64_t token, std::uint64_t together) {
  while (me.goes_on()) {
    if (me.choices().chance("client.impatient", 100'000)) {
      if (me.choices().chance("client.says_so", 500'000))
        (void)me.ask(
            machine::Request{me.fresh_key(),
                             machine::LockRelease{.name = lock, .token = token, .only_in_line = true}},
            kPatience);
      return;
    }
    // Some do not wait for their turn.
    if (me.choices().chance("client.too_soon", 100'000)) (void)ask_under(me, lock, token);
    if (me.choices().chance("client.stays", 200'000))
      (void)me.ask(machine::Request{me.fresh_key(), machine::LockRenew{lock, token, any_lease(me)}},
                   kPatience);
    const machine::Outcome outcome = me.ask(machine::Query{machine::LockAwait{lock, token}}, seconds(2));
    if (!outcome && outcome.error().code == ErrorCode::Fenced) return;
    if (!outcome || !std::holds_alternative<machine::Locked>(*outcome)) continue;
    // Nobody says when its turn came.
    Holding holding{lock, token, me.number(), me.now(), together};
    if (renew(me, holding)) hold(me, std::move(holding));
    return;
  }
}

/// Waits as the ports do for their clients, who count a whole lease from the last request.
void wait_as_a_port(PawlSession& me, const machine::Request& acquire) {
  using State = client::LockWait::State;
  client::LockWait wait(acquire);
  node::Ask next = acquire;
  while (me.goes_on()) {
    const SimTime sent = me.now();
    const State state = wait.on_outcome(me.ask(std::move(next), kPatience));
    if (state == State::Failed) return;
    const machine::LockAcquire& wanted = wait.wanted();
    if (state == State::Held)
      return hold(me, {wanted.name, wait.token(), me.number(), sent + wanted.lease, wanted.holders_max});
    me.sleep(me.choices().millis("client.holds", {1, 500}, Quiet::Least));
    next = wait.needs_renewal() ? node::Ask(wait.renewal()) : node::Ask(wait.await());
  }
}

/// Looks who holds the lock, and perhaps waits for somebody else.
void watch(PawlSession& me, const std::string& name) {
  machine::LockGet get{name};
  for (std::uint64_t looks = 1 + me.choices().choose("client.watches", 4); looks > 0 && me.goes_on();
       --looks) {
    const machine::Outcome outcome = me.ask(machine::Query{get}, seconds(2));
    get.seen = machine::HolderSeen{};
    if (!outcome) continue;
    const machine::Lock& lock = std::get<machine::Locked>(*outcome).lock;
    get.seen = {.token = lock.token, .owner = lock.owner};
  }
}

}  // namespace

void locks_script(PawlSession& me) {
  while (me.goes_on()) {
    me.think();
    std::string name = any_lock(me);
    if (me.choices().chance("client.lists", 100'000)) {
      machine::LockList list{.limit = 1 + me.choices().choose("client.page", 4)};
      if (me.choices().chance("client.after", 500'000)) list.after = name;
      (void)me.ask(machine::Query{std::move(list)}, seconds(2));
      continue;
    }
    if (me.choices().chance("client.looks", 200'000)) {
      watch(me, name);
      continue;
    }
    machine::LockAcquire acquire{.name = std::move(name), .owner = "", .lease = any_lease(me), .wait = {}};
    if (me.choices().chance("client.waits", 500'000)) acquire.wait = any_lease(me);
    if (me.choices().chance("client.owner", 500'000)) acquire.owner = fmt::format("client {}", me.number());
    // Alone, a few, or whoever shares it.
    if (me.choices().chance("client.shares", 400'000))
      acquire.holders_max =
          me.choices().chance("client.all", 500'000) ? 1000 : 2 + me.choices().choose("client.slots", 2);
    if (acquire.wait > Duration{} && me.choices().chance("client.waits_as_a_port", 300'000)) {
      wait_as_a_port(me, {me.fresh_key(), std::move(acquire)});
      continue;
    }
    const std::string lock = acquire.name;
    const std::uint64_t together = acquire.holders_max;
    const SimTime until = me.now() + acquire.lease;
    const machine::Outcome outcome = me.ask(machine::Request{me.fresh_key(), std::move(acquire)}, kPatience);
    if (!outcome) continue;
    if (const auto* in_line = std::get_if<machine::InLine>(&*outcome)) {
      stand_in_line(me, lock, in_line->token, together);
      continue;
    }
    const auto* locked = std::get_if<machine::Locked>(&*outcome);
    if (locked == nullptr) return me.blame("an acquire got a response of the wrong type");
    hold(me, {lock, locked->lock.token, me.number(), until, together});
  }
}

void hoarder_script(PawlSession& me) {
  const auto take = [&](std::uint64_t number, const std::optional<machine::Guard>& session) {
    machine::LockAcquire acquire{.name = fmt::format("hoard{}{}", me.has_groups() ? "/" : "", number),
                                 .owner = "",
                                 .lease = milliseconds(300),
                                 .wait = {}};
    return machine::Request{me.fresh_key(), std::move(acquire), session};
  };
  while (me.goes_on()) {
    me.think();
    // Of those that were taken last time it is the last to end.
    const machine::Outcome first = me.ask(take(me.plan().sequences, {}), kPatience);
    const auto* locked = first ? std::get_if<machine::Locked>(&*first) : nullptr;
    if (locked == nullptr) continue;
    std::optional<machine::Guard> session;
    if (me.choices().chance("client.all_under_one", 300'000))
      session = {locked->lock.name, locked->lock.token};
    for (std::uint64_t number = 0; number < me.plan().sequences; ++number)
      me.ask_and_go_on(take(number, session));
    me.think();
    (void)me.ask(machine::Request{me.fresh_key(), machine::LockRenew{locked->lock.name, locked->lock.token,
                                                                     milliseconds(300)}},
                 kPatience);
  }
  me.await_all();
}

/// Several clients know the same token, so that one may renew at a deposed leader what another has released
/// at its successor. Nothing is protected by these locks: whoever took one cannot know how long it holds it.
void keeper_script(PawlSession& me) {
  const std::string name = "kept";
  const Duration lease = seconds(3);
  // Who writes at a leader that is cut off waits there, and renews no more.
  const bool forces = me.number() % 2 == 0;
  while (me.goes_on()) {
    me.think();
    machine::Outcome outcome = me.ask(machine::Query{machine::LockGet{name}}, kPatience);
    if (!outcome)
      outcome =
          me.ask(machine::Request{me.fresh_key(), machine::LockAcquire{name, "", lease, {}}}, kPatience);
    const auto* locked = outcome ? std::get_if<machine::Locked>(&*outcome) : nullptr;
    if (locked == nullptr) continue;
    const std::uint64_t token = locked->lock.token;
    if (forces) {
      me.sleep(me.choices().millis("client.holds", {1, 200}, Quiet::Least));
      (void)me.ask(machine::Request{me.fresh_key(), machine::LockRelease{name, token}}, kPatience);
      continue;
    }
    while (me.goes_on() && me.ask(machine::Request{{}, machine::LockRenew{name, token, lease}}, kPatience))
      me.think();
  }
}

}  // namespace pawl::sim
