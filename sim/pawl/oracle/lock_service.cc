#include "sim/pawl/oracle/lock_service.h"

#include <fmt/format.h>

#include <algorithm>
#include <map>
#include <string>
#include <string_view>

#include "sim/pawl/oracle/claims_told.h"
#include "sim/pawl/oracle/rules.h"

namespace pawl::sim {
namespace {

using Locks = std::map<std::string, ClaimsOnLock>;

std::int64_t in_us(Duration duration) { return duration.ns / 1000; }

/// Null: nobody can say what became of all claims on it.
const ClaimsOnLock* find(const Locks& locks, const std::string& name) {
  const auto found = locks.find(name);
  return found == locks.end() ? nullptr : &found->second;
}

/// Null: the call asks something else.
template <class Asked>
const Asked* asked(const CallRecord& call) {
  const auto* query = std::get_if<machine::Query>(&call.ask);
  return query == nullptr ? nullptr : std::get_if<Asked>(query);
}

/// Since when who asks for its turn could have been told that it holds the lock; kSimNever: it could not.
SimTime turn_since(const ClaimsOnLock& claims, const machine::LockAwait& await) {
  const auto claim = claims.find(await.token);
  return claim == claims.end() ? kSimNever : claim->second.first_by;
}

/// Since when nobody had a claim on the lock before this call, or beside it.
SimTime free_since(const ClaimsOnLock& claims, const CallRecord& call) {
  SimTime since;
  for (const auto& [token, claim] : claims)
    if (claim.asked_at < call.ended) since = std::max(since, claim.over_by);
  return since;
}

/// Since when there was something else to tell than what the watcher knew; kSimNever: nobody can say.
SimTime news_since(const ClaimsOnLock& claims, const CallRecord& call, const machine::HolderSeen& seen,
                   Duration settling) {
  if (const auto known = claims.find(seen.token); known != claims.end()) return known->second.over_by;
  // It knew of no holder. One that came while it was still on its way may have gone again before it arrived.
  SimTime since = kSimNever;
  for (const auto& [token, claim] : claims)
    if (claim.held_since > call.started + settling) since = std::min(since, claim.held_since);
  return since;
}

class Judge {
 public:
  Judge(const ServiceSeen& seen, Findings& findings)
      : findings_(&findings), locks_(claims_told(seen.chronicle)) {
    const Duration heartbeat = seen.plan.options.raft.heartbeat_interval;
    turn_max_ = nanoseconds(heartbeat.ns / 100 * seen.plan.service.lock_turn_percent);
    news_max_ = nanoseconds(heartbeat.ns / 100 * seen.plan.service.lock_news_percent);
  }

  void look_at(const CallRecord& call) const {
    if (turn_max_ > Duration{}) look_at_turn(call);
    if (news_max_ > Duration{}) look_at_news(call);
  }

 private:
  void look_at_turn(const CallRecord& call) const {
    const auto* await = asked<machine::LockAwait>(call);
    const ClaimsOnLock* claims = await == nullptr ? nullptr : find(locks_, await->name);
    if (claims != nullptr && call.is_ok())
      at_most(turn_max_, call, turn_since(*claims, *await), "the next waiter");
    const machine::Request* request = call.request();
    const auto* acquire =
        request == nullptr ? nullptr : std::get_if<machine::LockAcquire>(&request->operation);
    const bool is_refused =
        acquire != nullptr && call.is_failed() && call.outcome->error().code == ErrorCode::LockHeld;
    claims = is_refused ? find(locks_, acquire->name) : nullptr;
    if (claims != nullptr && call.started - free_since(*claims, call) > turn_max_)
      findings_->violated(oracle::kService,
                          fmt::format("lock {} was refused as held after being free for more than {} us",
                                      acquire->name, in_us(turn_max_)));
  }

  void look_at_news(const CallRecord& call) const {
    const auto* get = asked<machine::LockGet>(call);
    const ClaimsOnLock* claims = get == nullptr || !get->seen ? nullptr : find(locks_, get->name);
    if (claims == nullptr) return;
    at_most(news_max_, call, news_since(*claims, call, *get->seen, news_max_), "a watcher");
  }

  void at_most(Duration most, const CallRecord& call, SimTime since, std::string_view what) const {
    if (since == kSimNever) return;
    const Duration took = call.ended - std::max(since, call.started);
    if (took > most)
      findings_->violated(
          oracle::kService,
          fmt::format("lock {} changed hands, but {} was not notified for {} us; the limit is {} us",
                      lock_of(call), what, in_us(took), in_us(most)));
  }
  static const std::string& lock_of(const CallRecord& call) {
    const auto* await = asked<machine::LockAwait>(call);
    return await != nullptr ? await->name : asked<machine::LockGet>(call)->name;
  }

  Findings* findings_;
  Locks locks_;
  Duration turn_max_;
  Duration news_max_;
};

}  // namespace

void judge_locks(const ServiceSeen& seen, Findings& findings) {
  const Judge judge(seen, findings);
  for (const CallRecord& call : seen.chronicle.calls())
    if (call.started >= SimTime{} + seen.plan.span.warmup && call.ended <= seen.faults_ended && call.outcome)
      judge.look_at(call);
}

}  // namespace pawl::sim
