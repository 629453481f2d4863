// What becomes of locks when an entry is applied. Leases that are over by the entry's time ended before it.

#include <algorithm>
#include <string>
#include <utility>

#include "core/base/check.h"
#include "core/base/marks.h"
#include "core/machine/commit/ledger.h"
#include "core/machine/refuse.h"
#include "core/machine/state_machine.h"
#include "core/machine/store/importing.h"
#include "core/machine/store/operations.h"

namespace pawl::machine {
namespace {

Outcome refuse_held(const Lock& lock) {
  std::string who = lock.owner.empty() ? std::string("somebody") : lock.owner;
  return refuse(ErrorCode::LockHeld, std::move(who) + " holds the lock under token " +
                                         std::to_string(lock.token) + ": wait for it, or try again later");
}

Outcome refuse_fenced(std::uint64_t token) {
  return refuse(ErrorCode::Fenced, "the lock is no longer held under token " + std::to_string(token) +
                                       ": stop the work that it protects");
}

}  // namespace

/// Of many leases that end at once some may still be in the books.
void StateMachine::end_over(const std::string& name, ClusterTime now) {
  while (const Lock* over = locks_.holder_over(name, now)) {
    PAWL_SOMETIMES("machine.lock-is-over-and-still-in-the-books");
    locks_.end({.name = name, .token = over->token}, now);
  }
}

StateMachine::Standing StateMachine::standing_of(const std::optional<Guard>& guard,
                                                 const ApplyContext& context) {
  if (!guard) return Standing::Holds;
  end_over(guard->lock, context.now);
  const LockRowKey key{.name = guard->lock, .token = guard->token};
  const bool holds = locks_.is_holder(key);
  const std::uint64_t newest =
      context.former().has_group_counter ? next_incarnation_ - 1 : counter_of(root_of(guard->lock));
  const bool is_to_come = !holds && (locks_.find(key) != nullptr || guard->token > newest);
  PAWL_SOMETIMES("machine.guard-holds", holds);
  PAWL_SOMETIMES("machine.guard-is-to-come", is_to_come);
  PAWL_SOMETIMES("machine.guard-is-over", !holds && !is_to_come);
  if (holds) return Standing::Holds;
  return is_to_come ? Standing::IsToCome : Standing::IsOver;
}

const Lock* StateMachine::find_claim(const LockRowKey& key, ClusterTime now) {
  end_over(key.name, now);
  const Lock* claim = locks_.find(key);
  return claim == nullptr || claim->ends <= now ? nullptr : claim;
}

/// Whatever ends with a session does so at one entry, so it carries only so many, and no further sessions.
/// The session holds its lock.
std::optional<Outcome> StateMachine::refuse_under(const std::optional<Guard>& session) const {
  if (!session) return std::nullopt;
  const LockRowKey key{.name = session->lock, .token = session->token};
  const Lock* claim = locks_.find(key);
  PAWL_CHECK(claim != nullptr);
  PAWL_SOMETIMES("machine.session-stands-under-another", claim->session.has_value());
  if (claim->session.has_value())
    return refuse(ErrorCode::Exhausted,
                  "the lock " + session->lock +
                      " belongs to a session and cannot be one itself: " + "use the guard " +
                      claim->session->lock + " " + std::to_string(claim->session->token) + " instead");
  if (locks_.count_under(key) < locks_under_one_max_) return std::nullopt;
  PAWL_SOMETIMES("machine.session-carries-no-more-locks");
  return refuse(ErrorCode::Exhausted, std::to_string(locks_under_one_max_) +
                                          " locks are attached to session " + session->lock +
                                          ", which is the maximum: use more sessions");
}

Outcome StateMachine::change(const LockAcquire& acquire, const std::optional<Guard>& session,
                             Applying& applying) {
  const ClusterTime now = applying.context.now;
  if (auto refused = refuse_under(session)) return *std::move(refused);
  end_over(acquire.name, now);
  const bool has_room = locks_.has_room(acquire.name, acquire.holders_max);
  const bool waits = !has_room && acquire.wait.ns > 0;
  PAWL_SOMETIMES("machine.lock-is-held", !has_room && !waits);
  PAWL_SOMETIMES("machine.lock-is-shared", has_room && locks_.first_holder(acquire.name) != nullptr);
  if (!has_room && !waits) return refuse_held(*locks_.first_holder(acquire.name));
  const auto token = take_number({What::Claim, acquire.name}, applying);
  if (!token) return refuse_to_count_on();
  count_member(Member::Claim, acquire.name, 1);
  PAWL_SOMETIMES("machine.lock-is-taken", !waits);
  PAWL_SOMETIMES("machine.lock-is-waited-for", waits);
  Lock lock{.name = acquire.name,
            .owner = acquire.owner,
            .token = *token,
            .lease = acquire.lease,
            .ends = waits ? now + acquire.wait : end_of_holding(now, acquire.lease),
            .holders_max = acquire.holders_max,
            .session = session};
  PAWL_SOMETIMES("machine.lock-is-taken-under-another", session.has_value());
  locks_.put(lock);
  if (waits) return InLine{lock.token};
  return Locked{std::move(lock)};
}

Outcome StateMachine::change(const LockRenew& renew, Applying& applying) {
  const ClusterTime now = applying.context.now;
  // A renewal passes holds, so it must neither end a lock nor take a number that a prepared part counts on.
  const bool is_held = ledger_->holds_whole_root(root_of(renew.name));
  PAWL_SOMETIMES("commit.renewal-passes-a-hold", is_held);
  const LockRowKey key{.name = renew.name, .token = renew.token};
  const Lock* claim = is_held ? locks_.find(key) : find_claim(key, now);
  if (claim != nullptr && claim->ends <= now) claim = nullptr;
  PAWL_SOMETIMES("machine.lock-is-renewed-too-late", claim == nullptr);
  if (claim == nullptr) return refuse_fenced(renew.token);
  if (store::is_imported_lease(*claim))
    return std::unexpected(store::import_in_progress(root_of(renew.name)));
  const bool holds = locks_.is_holder({.name = renew.name, .token = renew.token});
  PAWL_SOMETIMES("machine.lock-is-renewed", holds);
  PAWL_SOMETIMES("machine.place-in-line-is-renewed", !holds);
  if (!is_held) take_number({What::Lock, renew.name}, applying);
  Lock lock = *claim;
  const std::int64_t leases = renew.is_generous ? 2 : 1;
  const ClusterTime ends = now + (holds ? with_drift(renew.lease) * leases : renew.lease);
  // An older renewal may come late.
  PAWL_SOMETIMES("machine.renewal-asks-for-less-than-is-left", ends < lock.ends);
  if (holds && lock.lease > Duration{}) lock.lease = renew.lease;
  if (renew.owner) lock.owner = *renew.owner;
  lock.ends = std::max(lock.ends, ends);
  locks_.put(lock);
  if (!holds) return InLine{lock.token};
  return Locked{std::move(lock)};
}

Outcome StateMachine::change(const LockRelease& release, Applying& applying) {
  const ClusterTime now = applying.context.now;
  const LockRowKey key{.name = release.name, .token = release.token};
  const Lock* claim = find_claim(key, now);
  PAWL_SOMETIMES("machine.lock-is-released", claim != nullptr && locks_.is_holder(key));
  PAWL_SOMETIMES("machine.line-is-left", claim != nullptr && !locks_.is_holder(key));
  PAWL_SOMETIMES("machine.lock-is-released-too-late", claim == nullptr);
  if (claim == nullptr) return refuse_fenced(release.token);
  if (store::is_imported_lease(*claim))
    return std::unexpected(store::import_in_progress(root_of(release.name)));
  const bool goes_on = release.only_in_line && locks_.is_holder(key);
  PAWL_SOMETIMES("machine.place-in-line-is-a-holding-by-now", goes_on);
  if (goes_on) return Locked{.lock = *claim};
  take_number({What::Lock, release.name}, applying);
  locks_.end(key, now);
  return Released{release.token};
}

Outcome StateMachine::look(const LockGet& get) const {
  const Lock* holder = locks_.first_holder(get.name);
  PAWL_SOMETIMES("machine.get-finds-a-lock", holder != nullptr);
  if (holder == nullptr) return refuse(ErrorCode::NotFound, "the lock is not held");
  return Locked{*holder};
}

std::optional<LockNews> StateMachine::awaited(const Query& query, const Outcome& outcome) {
  if (store::is_end_of_stream(outcome) && may_wait(query))
    return news_of_space(std::get<StoreOperation>(query).name);
  if (const auto* poll = store::request_as<store::ReadEventsRequest>(query)) {
    const auto* page = outcome ? store::reply_as<store::ReadEventsReply>(*outcome) : nullptr;
    const bool waits = may_wait(query) && page != nullptr && page->events.empty() && !page->more;
    return waits ? std::optional(news_of_space(poll->space)) : std::nullopt;
  }
  if (const auto* await = std::get_if<LockAwait>(&query)) {
    const bool is_in_line = outcome && std::holds_alternative<InLine>(*outcome);
    return is_in_line ? std::optional(LockNews{.name = await->name, .token = await->token}) : std::nullopt;
  }
  const auto* get = std::get_if<LockGet>(&query);
  if (get == nullptr || !get->seen) return std::nullopt;
  const auto* locked = outcome ? std::get_if<Locked>(&*outcome) : nullptr;
  const bool is_known = locked == nullptr ? get->seen->token == 0
                                          : *get->seen == HolderSeen{locked->lock.token, locked->lock.owner};
  PAWL_SOMETIMES("machine.holder-is-known-already", is_known);
  return is_known ? std::optional(LockNews{.name = get->name, .token = 0}) : std::nullopt;
}

Outcome StateMachine::look(const LockAwait& await) const {
  const LockRowKey key{.name = await.name, .token = await.token};
  const Lock* claim = locks_.find(key);
  if (claim == nullptr) return refuse_fenced(await.token);
  if (!locks_.is_holder(key)) return InLine{await.token};
  return Locked{*claim};
}

}  // namespace pawl::machine
