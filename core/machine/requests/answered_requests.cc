#include "core/machine/requests/answered_requests.h"

#include <algorithm>
#include <string>
#include <utility>

#include "core/base/check.h"
#include "core/base/limits.h"
#include "core/base/marks.h"
#include "core/base/tunable.h"
#include "core/base/utc_text.h"
#include "core/machine/refuse.h"

namespace pawl::machine {
namespace {

/// A port retries for seven seconds. Its clock may be behind the others by the rest of this time.
const tunable::Limit kPortKeyMs({"limit.port-key-ms", 120'000, 100, 2000});

/// Whether `time` lies more than `ahead_max` after `wall`. Both may stand at the limits of int64.
bool is_too_far_ahead(WallTime time, WallTime wall, Duration ahead_max) {
  std::int64_t latest = 0;
  if (__builtin_add_overflow(wall.ns, ahead_max.ns, &latest)) return false;
  return time.ns > latest;
}

/// A clock that is right is not further ahead.
Duration margin_of(const ApplyContext& context) {
  return nanoseconds(context.retention.key_ahead_max.ns / 8);
}

/// Forgetting a key expires all older keys of its root. A key from a time when the clocks were ahead must
/// therefore stay, or every client with a correct clock would be refused until that time.
WallTime latest_to_forget(const ApplyContext& context) {
  std::int64_t latest = 0;
  if (context.former().ignores_voters_clock ||
      __builtin_add_overflow(context.voters_clock().ns, context.retention.key_ahead_max.ns, &latest))
    return {INT64_MAX};
  return {latest};
}

bool is_timed(const RequestKey& key) { return std::holds_alternative<TimedKey>(key); }

/// A restore expires all keys up to its own clock's reading, `all_expired_to`. While that is ahead, a new key
/// does not help. The voters cannot tell if their clocks are as far ahead, so the text names the time anyway.
std::string expired_key_text(WallTime key_time, WallTime all_expired_to, const ApplyContext& context) {
  std::string text =
      "the idempotency key has expired: check whether the first attempt succeeded, then use a new key";
  if (key_time > all_expired_to) return text;
  const std::string until = utc_second_after(all_expired_to);
  if (all_expired_to <= context.voters_clock())
    return text + ". Keys fail until " + until +
           "; if that is still to come, the cluster was restored or recovered on a clock that was ahead";
  return "the idempotency key has expired, and all writes with UUIDv7 keys fail until " + until +
         ": the cluster was restored or recovered on a clock that was ahead";
}

}  // namespace

Duration port_key_time(const Retention& retention) {
  return std::min(retention.time, milliseconds(static_cast<std::int64_t>(kPortKeyMs.value())));
}

AnsweredRequests::AnsweredRequests(const MachineHead& head, RequestTable requests)
    : requests_(std::move(requests)) {
  PAWL_CHECK(!head.remembered || *head.remembered == requests_.count());
  PAWL_CHECK(requests_.newest_order() < head.next_order);
  restore(head);
}

void AnsweredRequests::restore(const MachineHead& head) {
  next_order_ = head.next_order;
  first_unsaved_ = head.next_order;
  keys_expired_to_ = head.keys_expired_to;
  keys_ahead_to_ = head.keys_ahead_to;
  for (const MachineHead::RootExpired& root : head.roots_expired) {
    roots_expired_to_[root.root] = root.to;
    expired_digest_ = expired_digest_.plus(digest_of(root));
  }
}

std::vector<MachineHead::RootExpired> AnsweredRequests::roots_expired() const {
  std::vector<MachineHead::RootExpired> roots;
  roots.reserve(roots_expired_to_.size());
  for (const auto& [root, to] : roots_expired_to_) roots.push_back({root, to});
  return roots;
}

WallTime AnsweredRequests::expired_to(std::uint64_t root) const {
  const auto found = roots_expired_to_.find(root);
  return found == roots_expired_to_.end() ? keys_expired_to_ : std::max(found->second, keys_expired_to_);
}

bool AnsweredRequests::restore(const RememberedRequest& row) {
  const bool is_next = row.order > requests_.newest_order() && row.order < next_order_;
  return is_next && is_possible(row.key) && requests_.add(row);
}

const RequestTable::Record* AnsweredRequests::find(const Asked& asked) const {
  const RequestTable::Record* record = requests_.find(asked.key, asked.root());
  if (record != nullptr || !asked.regrouped_key) return record;
  record = requests_.find(*asked.regrouped_key, asked.root());
  // Any other record there is not from a change of the group count, and earlier releases ignore it.
  const bool is_same = record != nullptr && is_same_request(record->fingerprint, asked.fingerprint);
  PAWL_SOMETIMES("regroup.retry-in-a-ranged-space-is-recognised", is_same);
  return is_same ? record : nullptr;
}

std::optional<Outcome> AnsweredRequests::recognise(const ApplyContext& context, const Asked& asked) const {
  if (const RequestTable::Record* record = find(asked)) {
    const bool is_same = is_same_request(record->fingerprint, asked.fingerprint);
    PAWL_SOMETIMES("machine.key-was-used-for-another-request", !is_same);
    if (is_same) {
      Outcome answer = requests_.answer_of(*record);
      PAWL_SOMETIMES("machine.key-replays-an-answer", answer.has_value());
      PAWL_SOMETIMES("machine.key-replays-a-refusal", !answer.has_value());
      return answer;
    }
    return refuse(ErrorCode::KeyReused,
                  "the idempotency key was used for a different request: use a new key for each new request");
  }
  if (const std::optional<WallTime> time = time_of(asked.key)) {
    if (*time <= expired_to(asked.root())) {
      PAWL_SOMETIMES("machine.key-is-expired");
      return refuse(ErrorCode::KeyExpired, expired_key_text(*time, keys_expired_to_, context));
    }
    if (is_too_far_ahead(*time, context.wall, context.retention.key_ahead_max)) {
      PAWL_SOMETIMES("machine.key-is-from-the-future");
      return refuse(ErrorCode::KeyFromFuture,
                    "the idempotency key's timestamp is ahead of the cluster's clock: correct the client's "
                    "clock and use a new key");
    }
  }
  if (!has_room(context, asked)) {
    PAWL_SOMETIMES("machine.keys-are-full");
    if (is_timed(asked.key) && next_order_ != kNumberMax) {
      PAWL_SOMETIMES("machine.no-room-for-a-key-that-is-ahead");
      return refuse(ErrorCode::KeysFull,
                    "the idempotency key's timestamp is ahead of the cluster's clock, and the limit for such "
                    "keys is reached: correct the client's clock and use a new key");
    }
    return refuse(ErrorCode::KeysFull,
                  "the limit of free-form idempotency keys is reached for this partition key, and none has "
                  "expired yet: retry later, or use UUIDv7 keys");
  }
  return std::nullopt;
}

bool AnsweredRequests::remembers(const Request& request) const {
  return find(asked_by(request)) != nullptr || former_answer(request);
}

bool AnsweredRequests::is_settled(const Request& request) const {
  if (!request.key) return false;
  const Asked asked = asked_by(request);
  const std::optional<WallTime> time = time_of(asked.key);
  return (time && *time <= expired_to(asked.root())) || remembers(request);
}

std::optional<ClusterTime> AnsweredRequests::oldest_free_form() const {
  const RequestTable::Record* first = requests_.first_free_form();
  return first == nullptr ? std::nullopt : std::optional(first->at);
}

bool AnsweredRequests::has_room(const ApplyContext& context, const Asked& asked) const {
  PAWL_SOMETIMES("machine.orders-of-keys-are-used-up", next_order_ == kNumberMax);
  if (next_order_ == kNumberMax) return false;
  if (const std::optional<WallTime> time = time_of(asked.key)) {
    const Places& places = requests_.timed_places();
    return !is_too_far_ahead(*time, context.wall, margin_of(context)) ||
           places.all() < context.retention.timed_max || !is_spared(places.greediest(), context);
  }
  const bool is_one_over = is_due(requests_.first_free_form(), context);
  const std::uint64_t room = context.retention.free_form_max;
  if (context.former().counts_records_singly) return free_form_count() < room || is_one_over;
  const std::uint64_t root = root_in(asked.fingerprint);
  const Places& places = requests_.free_form_places();
  if (!context.former().scopes_keys_by_name && places.of(root) < room / kRoots) return true;
  return places.all() < room || (places.all() < 2 * room && (is_one_over || has_share_left(root, room)));
}

bool AnsweredRequests::has_share_left(std::uint64_t root, std::uint64_t room) const {
  const Places& places = requests_.free_form_places();
  const std::uint64_t roots = places.roots() + (places.of(root) == 0 ? 1 : 0);
  const bool has_some = places.of(root) < room / roots;
  PAWL_SOMETIMES("machine.name-has-its-share-though-keys-are-full", has_some);
  return has_some;
}

/// Whether keys from a clock that was ahead may still take the room, and even the oldest of this root is one
/// that right clients may make or repeat.
bool AnsweredRequests::is_spared(std::uint64_t root, const ApplyContext& context) const {
  if (context.former().trusts_wall_time || keys_ahead_to_ == WallTime{}) return false;
  const auto is_old = [&](WallTime time) {
    return is_too_far_ahead(context.wall, time, context.retention.key_ahead_max);
  };
  return !is_old(keys_ahead_to_) && !is_old(requests_.first_time(root));
}

/// For one more key that tells its time, whose answer takes so many places. Where there is less room than
/// there was, twice as much goes.
void AnsweredRequests::make_room(const ApplyContext& context, std::uint64_t wanted) {
  const bool counts = context.former().counts_records_singly;
  const std::uint64_t room = context.retention.timed_max;
  if (counts) wanted = 1;
  const auto taken = [&] { return counts ? timed_count() : requests_.timed_places().all(); };
  const std::uint64_t before = taken();
  while (taken() > 0 && taken() + wanted > room && before - taken() < 2 * wanted) {
    const std::uint64_t root = requests_.timed_places().greediest();
    const bool stays = taken() + wanted <= 2 * room && is_spared(root, context);
    PAWL_SOMETIMES("machine.key-that-is-ahead-is-spared", stays);
    if (stays) return;
    PAWL_SOMETIMES("machine.key-is-forgotten-for-the-count", before == taken());
    PAWL_SOMETIMES("machine.key-is-forgotten-for-there-is-less-room", before - taken() >= wanted);
    forget_first_timed(root);
    ++eviction_count_;
  }
}

void AnsweredRequests::remember(const ApplyContext& context, const Asked& asked, const Outcome& answer) {
  const bool tells_time = is_timed(asked.key);
  PAWL_SOMETIMES("machine.free-form-key-is-remembered", !tells_time);
  PAWL_SOMETIMES("machine.refusal-is-remembered", !answer);
  if (tells_time) make_room(context, RequestTable::places_of(answer));
  const std::uint64_t taken =
      context.former().counts_records_singly ? free_form_count() : requests_.free_form_places().all();
  if (!tells_time && taken >= context.retention.free_form_max && is_due(requests_.first_free_form(), context))
    forget_first_free_form();

  if (const auto time = time_of(asked.key);
      time && !context.former().trusts_wall_time && is_too_far_ahead(*time, context.wall, margin_of(context)))
    keys_ahead_to_ = std::max(keys_ahead_to_, *time);

  const std::uint64_t order = next_order_++;
  const Reserved* numbers = answer ? std::get_if<Reserved>(&*answer) : nullptr;
  bool is_new = false;
  if (tells_time && numbers != nullptr) {
    unsaved_numbers_.push_back({.order = order,
                                .key = std::get<TimedKey>(asked.key),
                                .fingerprint = asked.fingerprint,
                                .at = context.now,
                                .numbers = *numbers});
    is_new = requests_.add(unsaved_numbers_.back());
  } else {
    const auto row = unsaved_others_.emplace_hint(unsaved_others_.end(), order,
                                                  RememberedRequest{.order = order,
                                                                    .key = asked.key,
                                                                    .fingerprint = asked.fingerprint,
                                                                    .at = context.now,
                                                                    .answer = answer});
    is_new = requests_.add(row->second);
  }
  PAWL_CHECK(is_new);
}

/// False, too, if there is none.
bool AnsweredRequests::is_due(const RequestTable::Record* record, const ApplyContext& context) {
  return record != nullptr && context.now - record->at > context.retention.time;
}

/// The key's own time must have passed too, or forgetting it would expire the new keys of correct clocks.
bool AnsweredRequests::is_port_key_due(const ApplyContext& context) const {
  const RequestTable::Record* first = requests_.first_timed(kPortRoot);
  if (first == nullptr) return false;
  const Duration kept = port_key_time(context.retention);
  return context.now - first->at > kept &&
         is_too_far_ahead(context.voters_clock(), requests_.first_time(kPortRoot), nanoseconds(kept.ns / 2));
}

void AnsweredRequests::forget_due(const ApplyContext& context, std::uint64_t count_max) {
  for (std::uint64_t left = count_max; left > 0 && is_port_key_due(context); --left) {
    kPortKeyMs.note_use(kPortKeyMs.value());
    forget_first_timed(kPortRoot);
  }
  const auto first_timed = [&] { return requests_.first_timed_until(latest_to_forget(context)); };
  const auto is_time_due = [&] { return is_due(first_timed(), context); };
  const auto is_free_form_due = [&] { return is_due(requests_.first_free_form(), context); };
  for (; count_max > 0 && is_time_due(); --count_max) {
    PAWL_SOMETIMES("machine.key-is-forgotten-for-its-time");
    forget_first_timed(root_in(first_timed()->fingerprint));
  }
  for (; count_max > 0 && is_free_form_due(); --count_max) forget_first_free_form();
  PAWL_SOMETIMES("machine.forgetting-goes-on-in-a-later-entry",
                 count_max == 0 && (is_time_due() || is_free_form_due()));
}

void AnsweredRequests::forget_first_timed(std::uint64_t root) {
  const RememberedRequest oldest = requests_.take_first_timed(root);
  const WallTime time = *time_of(oldest.key);
  PAWL_SOMETIMES("machine.time-of-expired-keys-moves", time > expired_to(root));
  if (root == kUnknownRoot) {
    keys_expired_to_ = std::max(keys_expired_to_, time);
  } else if (const auto [known, is_new] = roots_expired_to_.try_emplace(root, time);
             is_new || time > known->second) {
    if (!is_new)
      expired_digest_ = expired_digest_.minus(digest_of(MachineHead::RootExpired{root, known->second}));
    known->second = time;
    expired_digest_ = expired_digest_.plus(digest_of(MachineHead::RootExpired{root, time}));
  }
  forget_row(oldest.order);
}

void AnsweredRequests::forget_first_free_form() {
  PAWL_SOMETIMES("machine.free-form-key-is-forgotten");
  forget_row(requests_.take_first_free_form().order);
}

void AnsweredRequests::forget_row(std::uint64_t order) {
  PAWL_SOMETIMES("machine.key-is-forgotten-before-it-was-written", order >= first_unsaved_);
  if (order < first_unsaved_) {
    forgotten_.push_back(order);
  } else if (unsaved_others_.erase(order) == 0) {
    std::ranges::lower_bound(unsaved_numbers_, order, {}, &RememberedNumbers::order)->numbers.count = 0;
  }
}

void AnsweredRequests::take_changes(RowChanges& changes) {
  for (const std::uint64_t order : forgotten_) changes.remove(RequestRowKey{order});
  for (const RememberedNumbers& row : unsaved_numbers_)
    if (row.numbers.count != 0) changes.add(row);
  for (auto& [order, row] : unsaved_others_) changes.add(std::move(row));
  forgotten_.clear();
  unsaved_numbers_.clear();
  unsaved_others_.clear();
  first_unsaved_ = next_order_;
}

}  // namespace pawl::machine
