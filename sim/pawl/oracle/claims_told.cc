#include "sim/pawl/oracle/claims_told.h"

#include <algorithm>
#include <optional>
#include <set>
#include <utility>
#include <variant>

#include "core/base/overloaded.h"

namespace pawl::sim {
namespace {

/// A claim as its client's calls tell of it.
struct Claim {
  std::string name;
  /// What it ends with, at the latest.
  std::optional<machine::Guard> session;
  SimTime asked_at;
  SimTime held_since = kSimNever;
  /// When it was told that it stands in line; none: it never did.
  std::optional<SimTime> stands_since;
  /// When its place there ends, unless its turn comes before.
  SimTime waits_until;
  /// When what was told last of its holding is over.
  SimTime held_until;
  /// For how long it holds the lock from its turn on; 0: for as long as its session.
  Duration lease;
  /// It was given back then, or a client was told that it is over.
  SimTime gone_by = kSimNever;
};

/// The clocks of holders may run slower than that of the leader, so a lease lasts a sixteenth longer.
Duration at_longest(Duration lease) { return lease + nanoseconds(lease.ns / 16); }

SimTime end_of(SimTime from, Duration lease) {
  return from == kSimNever || lease == Duration{} ? kSimNever : from + at_longest(lease);
}

class Reader {
 public:
  void read(const CallRecord& call) {
    std::visit([&](const auto& content) { std::visit([&](const auto& it) { take(call, it); }, of(content)); },
               call.ask);
  }
  std::map<std::string, ClaimsOnLock> result() const {
    std::map<std::string, ClaimsOnLock> told;
    // A session under another root may have any token. The first time round it may be missing, and the end
    // of what was taken under it unknown; each further round knows more.
    for (int round = 0; round < 2; ++round)
      for (const auto& [key, claim] : claims_) told[claim.name][key.first] = tell(key.first, claim, told);
    std::erase_if(told, [&](const auto& lock) { return lost_.contains(lock.first); });
    return told;
  }

 private:
  static const machine::Operation& of(const machine::Request& request) { return request.operation; }
  static const machine::Query& of(const machine::Query& query) { return query; }

  template <class Other>
  void take(const CallRecord&, const Other&) {}
  void take(const CallRecord& call, const machine::LockAcquire& acquire) {
    if (!call.is_ok()) return note_loss(call, acquire.name);
    const auto* waits = std::get_if<machine::InLine>(&**call.outcome);
    const std::uint64_t token =
        waits != nullptr ? waits->token : std::get<machine::Locked>(**call.outcome).lock.token;
    Claim& claim = claim_of(acquire.name, token);
    claim.session = call.request()->guard;
    claim.asked_at = call.started;
    claim.lease = acquire.lease;
    if (waits == nullptr) return holds(claim, call, end_of(call.ended, acquire.lease));
    claim.stands_since = call.ended;
    claim.waits_until = std::max(claim.waits_until, call.ended + acquire.wait);
  }
  void take(const CallRecord& call, const machine::LockRenew& renew) {
    Claim& claim = claim_of(renew.name, renew.token);
    if (!call.is_ok()) return ends(claim, call, renew.name);
    // The log lets a lease that was renewed last for twice as long, should its leader not end it before.
    if (std::holds_alternative<machine::Locked>(**call.outcome))
      holds(claim, call, end_of(call.ended, renew.lease * 2));
    else
      claim.waits_until = std::max(claim.waits_until, call.ended + renew.lease);
  }
  void take(const CallRecord& call, const machine::LockRelease& release) {
    Claim& claim = claim_of(release.name, release.token);
    // Who only leaves the line goes on holding.
    if (call.is_ok() && std::holds_alternative<machine::Locked>(**call.outcome)) return;
    ends(claim, call, release.name);
  }
  void take(const CallRecord& call, const machine::LockAwait& await) {
    Claim& claim = claim_of(await.name, await.token);
    if (!call.is_ok())
      ends(claim, call, await.name);
    else if (std::holds_alternative<machine::Locked>(**call.outcome))
      holds(claim, call, SimTime{});
  }

  static void holds(Claim& claim, const CallRecord& call, SimTime until) {
    claim.held_since = std::min(claim.held_since, call.ended);
    claim.held_until = std::max(claim.held_until, until);
  }
  /// Of a call that has ended the claim: it was given back, or was over when it came.
  void ends(Claim& claim, const CallRecord& call, const std::string& name) {
    const bool is_over = call.is_ok() || (call.outcome && call.outcome->error().code == ErrorCode::Fenced);
    if (is_over) claim.gone_by = std::min(claim.gone_by, call.ended);
    if (!is_over) note_loss(call, name);
  }
  void note_loss(const CallRecord& call, const std::string& name) {
    if (!call.is_failed() && call.request() != nullptr) lost_.insert(name);
  }

  Claim& claim_of(const std::string& name, std::uint64_t token) {
    Claim& claim = claims_[{token, name}];
    claim.name = name;
    return claim;
  }

  /// `told`: all claims with smaller tokens, at least.
  ClaimTold tell(std::uint64_t own, const Claim& claim, std::map<std::string, ClaimsOnLock>& told) const {
    SimTime before;
    for (const auto& [token, other] : told[claim.name])
      if (token < own) before = std::max(before, other.over_by);
    SimTime over_by = std::max(claim.waits_until, claim.held_until);
    // Its turn may come though nobody asks for it any more, and then the lease goes on to its end.
    if (claim.stands_since)
      over_by = std::max(over_by, end_of(std::max(before, *claim.stands_since), claim.lease));
    if (claim.session && !lost_.contains(claim.session->lock)) {
      const ClaimsOnLock& sessions = told[claim.session->lock];
      const auto session = sessions.find(claim.session->token);
      if (session != sessions.end()) over_by = std::min(over_by, session->second.over_by);
    }
    return {.asked_at = claim.asked_at,
            .held_since = claim.held_since,
            .first_by = before,
            .over_by = std::min(over_by, claim.gone_by)};
  }

  /// By their tokens, and their locks: each root counts its own.
  std::map<std::pair<std::uint64_t, std::string>, Claim> claims_;
  std::set<std::string> lost_;
};

}  // namespace

std::map<std::string, ClaimsOnLock> claims_told(const Chronicle& chronicle) {
  Reader reader;
  for (const CallRecord& call : chronicle.calls()) reader.read(call);
  return reader.result();
}

}  // namespace pawl::sim
