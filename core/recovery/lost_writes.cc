#include "core/recovery/lost_writes.h"

#include <algorithm>
#include <map>
#include <set>
#include <variant>

#include "core/base/limits.h"
#include "core/base/overloaded.h"
#include "core/machine/commit/operations.h"
#include "core/machine/locks/lock_table.h"
#include "core/machine/sequences/sequence.h"
#include "core/machine/store/version.h"
#include "core/recovery/suspension.h"

namespace pawl::recovery {
namespace {

std::uint64_t highest_counter(const std::vector<machine::Row>& rows) {
  const Overloaded counter{
      [](const machine::Sequence& it) { return std::max(it.revision, it.incarnation); },
      [](const machine::Lock& it) { return it.token; }, [](const machine::Root& it) { return it.counter; },
      [](const machine::MachineHead& it) { return std::max(it.floor, it.next_incarnation); },
      [](const auto&) { return std::uint64_t{0}; }};
  std::uint64_t highest = 0;
  for (const machine::Row& row : rows) highest = std::max(highest, std::visit(counter, row));
  return highest;
}

std::uint64_t microseconds_at(WallTime time) {
  return static_cast<std::uint64_t>(std::max<std::int64_t>(machine::microsecond_of(time), 0));
}

/// As etcd::lease_lock() names them.
bool is_etcd_lease(std::string_view lock) {
  constexpr std::string_view kPrefix = "etcd/";
  return lock.starts_with(kPrefix) && lock.size() == kPrefix.size() + 16 &&
         lock.find_first_not_of("0123456789abcdef", kPrefix.size()) == std::string_view::npos;
}

bool never_repeats(const machine::Sequence& sequence) {
  return !sequence.parameters.cycle && !sequence.parameters.follows_clock;
}

}  // namespace

Result<std::uint64_t> choose_counter_base(std::span<const GroupState> states, const DataAge& age,
                                          std::optional<std::uint64_t> epoch) {
  std::uint64_t highest = 0;
  WallTime newest;
  for (const GroupState& state : states) {
    highest = std::max(highest, highest_counter(state.rows));
    // A rescue system may have started with its clock at 1970.
    for (const machine::Row& row : state.rows)
      if (const auto* head = std::get_if<machine::MachineHead>(&row))
        newest = std::max(newest, head->last_written());
  }
  if (newest.ns > age.now.ns + seconds(60).ns && !epoch) {
    return std::unexpected(
        "this machine's clock is behind the last write in the data directories; set the "
        "clock, or give --epoch if the cluster's clocks were wrong");
  }
  const std::uint64_t by_clock = std::max(microseconds_at(age.now), age.upper_bound(microseconds_at(newest)));
  const std::uint64_t wanted = epoch ? *epoch << kEpochShift : by_clock;
  // An epoch above the data leaves more room than lost writes can have used.
  if (wanted > highest) return std::max({wanted, by_clock, epoch ? 0 : age.upper_bound(highest)});
  return std::unexpected("fencing tokens have already reached epoch " +
                         std::to_string(highest >> kEpochShift) +
                         "; give an --epoch above it and above that of every earlier recovery");
}

std::uint64_t revision_bound(std::span<const GroupState> states, const DataAge& age) {
  std::uint64_t highest = 0;
  for (const GroupState& state : states) {
    for (const machine::Row& row : state.rows) {
      // The next timestamp is at least the calendar's, even if no key was written while that went ahead.
      if (const auto* head = std::get_if<machine::MachineHead>(&row))
        highest = std::max(highest, microseconds_at(head->calendar));
      const auto* stored = std::get_if<machine::StoreRow>(&row);
      if (stored == nullptr || !stored->record) continue;
      if (const auto* head = std::get_if<commit::StoreHead>(&stored->record->value))
        highest = std::max(highest, head->clock);
    }
  }
  return age.upper_bound(highest);
}

void raise_counters(std::vector<machine::Row>& rows, std::uint64_t base) {
  const std::uint64_t counter = std::max(base + 1, highest_counter(rows));
  // Partition keys that an early version created may have no counter row yet.
  std::set<std::string> roots;
  const Overloaded lift{[&](machine::Sequence& it) {
                          if (it.revision != base) it.revision = counter;
                          if (!machine::is_root(it.name)) roots.emplace(machine::root_of(it.name));
                        },
                        [&](machine::Lock& it) { roots.emplace(machine::root_of(it.name)); },
                        [&](machine::MachineHead& it) { it.floor = counter; }, [](auto&) {}};
  for (machine::Row& row : rows) std::visit(lift, row);
  std::erase_if(rows, [](const machine::Row& row) { return std::holds_alternative<machine::Root>(row); });
  for (const std::string& root : roots) rows.emplace_back(machine::Root{root, counter});
}

std::map<std::string, Duration> reservations_of(const GroupState& state) {
  machine::LockTable locks;
  std::vector<const machine::Lock*> claims;
  for (const machine::Row& row : state.rows)
    if (const auto* lock = std::get_if<machine::Lock>(&row)) locks.restore(*claims.emplace_back(lock));

  std::map<std::string, Duration> reservations;
  for (const machine::Lock* it : claims) {
    // A waiter's end is that of its place in the queue.
    const bool has_own_end = it->ends != machine::kNoEnd && locks.is_holder({it->name, it->token});
    Duration& longest = reservations[it->name];
    longest = std::max({longest, machine::with_drift(std::max(it->lease, kLeaseMin)),
                        has_own_end ? it->ends - state.time : Duration{}});
  }
  // A lock without a lease of its own lasts as long as its session.
  for (const machine::Lock* it : claims)
    if (it->session && it->lease == Duration{} && reservations.contains(it->session->lock))
      reservations[it->name] = std::max(reservations[it->name], reservations[it->session->lock]);
  return reservations;
}

void fence_locks(GroupState& state, std::uint64_t base) {
  const std::map<std::string, Duration> reservations = reservations_of(state);
  std::erase_if(state.rows, [](const machine::Row& row) {
    const auto* key = std::get_if<machine::StoreRow>(&row);
    return std::holds_alternative<machine::Lock>(row) ||
           (key != nullptr && key->version && key->version->session() != nullptr);
  });
  for (const auto& [name, reservation] : reservations) {
    // etcd clients know no tokens, so they would renew the placeholder and not notice that their keys are
    // gone.
    if (is_etcd_lease(name)) continue;
    state.rows.emplace_back(
        machine::Lock{.name = name,
                      .owner = "pawld-recover",
                      .token = ++base,
                      .lease = std::clamp(machine::without_drift(reservation), kLeaseMin, kLeaseMax),
                      .ends = state.time + reservation});
  }
}

void expire_unknown_keys(std::vector<machine::Row>& rows, WallTime now) {
  for (machine::Row& row : rows)
    if (auto* head = std::get_if<machine::MachineHead>(&row))
      head->keys_expired_to = std::max(head->keys_expired_to, now);
}

void advance_timestamps(std::vector<machine::Row>& rows, WallTime now) {
  const std::int64_t present = machine::microsecond_of(now);
  Duration jump = seconds(3600);
  for (const machine::Row& row : rows)
    if (const auto* head = std::get_if<machine::MachineHead>(&row);
        head != nullptr && head->last_written() != WallTime{})
      jump = std::max(now - head->last_written(), Duration{}) + seconds(1);
  for (machine::Row& row : rows) {
    auto* it = std::get_if<machine::Sequence>(&row);
    if (it == nullptr || !it->parameters.follows_clock || it->current <= present) continue;
    it->current += std::min(jump.ns / microseconds(1).ns, INT64_MAX - it->current);
  }
}

std::uint64_t find_mark(const GroupState& first_group) {
  std::uint64_t mark = 0;
  // Versions come in the order of their revisions, and a deletion has no value.
  for (const machine::Row& row : first_group.rows) {
    const auto* it = std::get_if<machine::StoreRow>(&row);
    if (it != nullptr && it->version && it->space == kSuspensionSpace &&
        it->version->key() == kKnownSequences && !it->version->is_cold())
      mark = parse_mark(it->version->view());
  }
  return mark;
}

bool SequenceSuspension::suspends(const machine::Row& row, bool is_stale) const {
  const auto* it = std::get_if<machine::Sequence>(&row);
  if (it == nullptr || !never_repeats(*it)) return false;
  return is_suspended(*it, earlier_mark) ||
         (is_stale && !skip && machine::values_left(it->parameters, it->current) > 0);
}

std::string SequenceSuspension::apply(std::vector<machine::Row>& rows, bool is_stale) const {
  std::string last_known;
  for (machine::Row& row : rows) {
    auto* sequence = std::get_if<machine::Sequence>(&row);
    const bool ends_suspended = suspends(row, is_stale);
    if (sequence == nullptr || !never_repeats(*sequence) || (!is_stale && !ends_suspended)) continue;
    if (is_suspended(*sequence, earlier_mark)) sequence->current = sequence->parameters.initial;
    last_known += std::to_string(sequence->current) + ' ' + sequence->name + '\n';
    std::uint64_t steps = machine::values_left(sequence->parameters, sequence->current);
    if (ends_suspended) {
      sequence->parameters.initial = sequence->current;
      sequence->revision = mark;
      if (level >= kSequenceGuardLevel) sequence->parameters.last_issued = sequence->current;
    } else {
      steps = std::min(skip.value_or(0), steps);
      // The old cluster may have issued the values that are skipped.
      if (steps > 0) sequence->parameters.last_issued.reset();
    }
    // Modular arithmetic is exact, because the result is within the sequence's bounds.
    sequence->current =
        static_cast<std::int64_t>(static_cast<std::uint64_t>(sequence->current) +
                                  static_cast<std::uint64_t>(sequence->parameters.increment) * steps);
  }
  return last_known;
}

}  // namespace pawl::recovery
