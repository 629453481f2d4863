// Clients that renew a lock at the moments where a leader is most likely to miscount, and then let it expire
// so that the oracle can compare the expiry with what was promised (oracle/lease_promises.h).

#include <fmt/format.h>

#include <utility>

#include "core/base/marks.h"
#include "sim/pawl/client/scripts.h"

namespace pawl::sim {
namespace {

enum class RenewalMoment : std::uint8_t { Early, Expiry, LastInMemory, ExpiryInLog, Election, Count };

Duration short_lease(PawlSession& me) {
  return me.choices().millis("client.lease", {100, 900}, Quiet::Least);
}

void await_election(PawlSession& me, const std::string& lock, SimTime until) {
  const Term term = me.newest_term(lock);
  while (me.now() < until && me.newest_term(lock) == term) me.sleep(milliseconds(2));
  PAWL_SOMETIMES("client.renews-during-an-election", me.newest_term(lock) != term);
}

/// The lease was last requested at `since`.
void await_renewal_moment(PawlSession& me, const machine::LockRenew& held, SimTime since) {
  const auto moment = static_cast<RenewalMoment>(
      me.choices().choose("client.moment", std::to_underlying(RenewalMoment::Count), 0));
  Duration after = machine::with_drift(held.lease);
  switch (moment) {
    case RenewalMoment::Early:
      return me.sleep(me.choices().micros("client.early", {1, held.lease.ns / 2000}, Quiet::Most));
    case RenewalMoment::Election: return await_election(me, held.name, since + held.lease);
    case RenewalMoment::LastInMemory:
      after =
          nanoseconds(held.lease.ns / 100 * me.choices().within("client.percent", {90, 106}, Quiet::Least));
      break;
    case RenewalMoment::ExpiryInLog: after = after * 2; break;
    default: break;
  }
  // Guesses whether the leader's clock is fast or slow.
  const std::int64_t drift =
      me.run().clock.drift_ppm_max * (me.choices().chance("client.slow", 500'000) ? -1 : 1);
  const Duration jitter = me.choices().micros("client.jitter", {-3'000, 3'000}, Quiet::Nearest0);
  const SimTime at = since + nanoseconds(after.ns * 1'000'000 / (1'000'000 + drift)) + jitter;
  if (at > me.now()) me.sleep(at - me.now());
}

/// Sends a request that is still in flight when the renewal arrives.
void race_with_renewal(PawlSession& me, machine::LockRenew other) {
  switch (me.choices().choose("client.races", 6, 0)) {
    case 1: other.lease = short_lease(me); return me.ask_and_go_on(machine::Request{{}, std::move(other)});
    case 2:
      return me.ask_and_go_on(machine::Request{
          {}, machine::LockRelease{.name = other.name, .token = other.token, .only_in_line = true}});
    case 3: return me.ask_and_go_on(machine::Query{machine::LockGet{other.name}});
    default: return;
  }
}

}  // namespace

void renewer_script(PawlSession& me) {
  for (std::uint64_t round = 0; me.goes_on(); ++round) {
    me.think();
    machine::LockRenew held{.name = fmt::format("lease{}-{}", me.number(), round % 8),
                            .lease = short_lease(me)};
    SimTime since = me.now();
    const machine::Outcome outcome = me.ask(
        machine::Request{me.fresh_key(), machine::LockAcquire{held.name, "", held.lease, {}}}, seconds(1));
    const auto* locked = outcome ? std::get_if<machine::Locked>(&*outcome) : nullptr;
    if (locked == nullptr) continue;
    held.token = locked->lock.token;
    for (std::uint64_t left = me.choices().choose("client.renewals", 5); left > 0 && me.goes_on(); --left) {
      await_renewal_moment(me, held, since);
      race_with_renewal(me, held);
      if (me.choices().chance("client.other_lease", 200'000)) held.lease = short_lease(me);
      machine::Request renewal{{}, held};
      if (me.choices().chance("client.renews_under_a_key", 100'000)) renewal.key = me.fresh_key();
      since = me.now();
      if (!me.ask(std::move(renewal), seconds(1))) break;
    }
  }
  me.await_all();
}

}  // namespace pawl::sim
