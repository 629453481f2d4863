#include "real/api/queued_locks.h"

#include <algorithm>

#include "real/base/clock.h"

namespace pawl::real::api {
namespace {

/// Places that end through other nodes stay here until their time is over, so their number needs a bound.
constexpr std::size_t kPlacesMax = 100'000;
constexpr Duration kSweepInterval = seconds(10);
constexpr Duration kReleaseRetry = milliseconds(200);

/// What a request does to a claim on a lock.
struct ClaimChange {
  std::string lock;
  bool in_memory = false;
  /// 0 for a new claim.
  std::uint64_t token = 0;
  Duration wait{};
};

std::optional<ClaimChange> claim_change_of(const node::Ask& ask) {
  const auto* request = std::get_if<machine::Request>(&ask);
  if (request == nullptr) return std::nullopt;
  if (const auto* it = std::get_if<machine::LockAcquire>(&request->operation);
      it != nullptr && it->wait.ns > 0)
    return ClaimChange{it->name, it->in_memory, 0, it->wait};
  if (const auto* it = std::get_if<machine::LockRenew>(&request->operation))
    return ClaimChange{it->name, it->in_memory, it->token, it->lease};
  if (const auto* it = std::get_if<machine::LockRelease>(&request->operation))
    return ClaimChange{it->name, it->in_memory, it->token};
  return std::nullopt;
}

}  // namespace

std::function<void(Answered)> QueuedLocks::observe(const auth::LoginPtr& login, const node::Ask& ask,
                                                   std::function<void(Answered)> done) {
  auto change = claim_change_of(ask);
  if (!change) return done;
  return [this, login, change = *std::move(change), done = std::move(done)](Answered answered) {
    if (const auto* queued = answered.outcome ? std::get_if<machine::InLine>(&*answered.outcome) : nullptr) {
      const Claim claim{change.lock, queued->token, change.in_memory};
      const Place place{login, read_monotonic() + machine::with_drift(change.wait)};
      remember(claim, place);
      // The right may have been revoked while the request ran.
      release_if_revoked(claim, place);
    } else if (answered.outcome) {
      forget({change.lock, change.token, change.in_memory});
    }
    done(std::move(answered));
  };
}

void QueuedLocks::remember(const Claim& claim, const Place& place) {
  const std::lock_guard lock(mutex_);
  if (const Instant now = read_monotonic(); now >= next_sweep_) {
    std::erase_if(places_, [&](const auto& it) { return it.second.ends < now; });
    next_sweep_ = now + kSweepInterval;
  }
  if (const auto known = places_.find(claim); known != places_.end())
    known->second = {place.login, std::max(place.ends, known->second.ends)};
  else if (places_.size() < kPlacesMax)
    places_.emplace(claim, place);
}

void QueuedLocks::forget(const Claim& claim) {
  const std::lock_guard lock(mutex_);
  places_.erase(claim);
}

void QueuedLocks::recheck() {
  gateway_.run_after({}, [this] {
    std::unique_lock lock(mutex_);
    const std::map<Claim, Place> places = places_;
    lock.unlock();
    for (const auto& [claim, place] : places) release_if_revoked(claim, place);
  });
}

void QueuedLocks::release_if_revoked(const Claim& claim, const Place& place) {
  if (gateway_.access().is_open() || place.ends < read_monotonic()) return;
  const node::Ask release = machine::Request{
      {},
      machine::LockRelease{
          .name = claim.lock, .token = claim.token, .only_in_line = true, .in_memory = claim.in_memory}};
  const auth::Identity identity = gateway_.access().recall(*place.login);
  const auth::Denial denial = identity ? auth::decide(identity->get(), release) : identity.error();
  // NotLeader means that the policy is in doubt. Its confirmation causes another check.
  if (!denial || denial->code == ErrorCode::NotLeader) return;
  forget(claim);
  gateway_.submit_unchecked(
      {release, node::WhenNotLeader::Forward}, [this, claim, place](const Answered& it) {
        if (it.outcome || it.outcome.error().code == ErrorCode::Fenced) return;
        remember(claim, place);
        gateway_.run_after(kReleaseRetry, [this, claim, place] { release_if_revoked(claim, place); });
      });
}

}  // namespace pawl::real::api
