#include "sim/pawl/store/sequence_model.h"

#include <cstdint>
#include <optional>

#include "sim/pawl/store/failure.h"

namespace pawl::sim::model {
namespace {

using machine::Outcome;
using machine::SequenceParameters;
__extension__ using Wide = __int128;
/// Sequences that follow the clock count microseconds.
constexpr std::int64_t kNanosecondsInOne = 1'000;

bool is_within(const SequenceParameters& rules, Wide value) {
  return value >= rules.min.value_or(INT64_MIN) && value <= rules.max.value_or(INT64_MAX);
}

Wide first_of(const SequenceParameters& rules) { return Wide{rules.initial} + rules.increment; }

/// Where `count` values in a row begin that can be handed out after `current`; none: there is no such place.
std::optional<Wide> place_for(const SequenceParameters& rules, std::int64_t current, std::int64_t count) {
  const Wide length = Wide{rules.increment} * (count - 1);
  const auto fits = [&](Wide first) { return is_within(rules, first) && is_within(rules, first + length); };
  Wide first = Wide{current} + rules.increment;
  // What is left is never skipped: only behind the very last value the cycle begins again.
  if (rules.cycle && !is_within(rules, first)) {
    const auto& far_end = rules.increment > 0 ? rules.min : rules.max;
    first = far_end ? Wide{*far_end} : first_of(rules);
  }
  return fits(first) ? std::optional(first) : std::nullopt;
}

bool counts_alike(const SequenceParameters& one, const SequenceParameters& other) {
  return one.initial == other.initial && one.increment == other.increment && one.min == other.min &&
         one.max == other.max && one.cycle == other.cycle && one.follows_clock == other.follows_clock;
}

bool asks_for_permanence(const Moment& moment, const machine::SequenceCreate& create) {
  return moment.level >= kSequenceGuardLevel && !create.is_expirable;
}

/// Whether the relation allows a number that lies so far above the one it is compared with.
bool allows(machine::Relation relation, Wide above) {
  using enum machine::Relation;
  if (above < 0) return relation == Less || relation == LessOrEqual || relation == NotEqual;
  if (above > 0) return relation == Greater || relation == GreaterOrEqual || relation == NotEqual;
  return relation == Equal || relation == LessOrEqual || relation == GreaterOrEqual;
}

}  // namespace

bool has_values(const SequenceParameters& rules) {
  // Times have no other rules.
  if (rules.follows_clock)
    return rules.initial == 0 && rules.increment == 1 && !rules.min && !rules.max && !rules.cycle;
  return rules.increment != 0 && is_within(rules, first_of(rules));
}

Sequences::Sequences(const Beginning& beginning) {
  for (const machine::Sequence& it : beginning.sequences) sequences_.emplace(it.name, it);
}

/// As if it were deleted and made anew, with the next number as the first one.
Outcome Sequences::apply(const Moment& moment, const machine::SequenceAlter& alter, Counters& counters) {
  const machine::Sequence* there = find(alter.name);
  if (there == nullptr) return failure(ErrorCode::NotFound);
  SequenceParameters rules = there->parameters;
  if (rules.follows_clock) return failure(ErrorCode::Exhausted);
  if (alter.increment) rules.increment = *alter.increment;
  if (alter.min) rules.min = alter.min;
  if (alter.max) rules.max = alter.max;
  if (alter.cycle) rules.cycle = *alter.cycle;
  const Wide first = alter.restart ? Wide{*alter.restart} : Wide{there->current} + rules.increment;
  const Wide before = first - rules.increment;
  if (before < INT64_MIN || before > INT64_MAX) return failure(ErrorCode::Exhausted);
  rules.initial = static_cast<std::int64_t>(before);
  if (!has_values(rules)) return failure(ErrorCode::Exhausted);
  const SequenceParameters& earlier = there->parameters;
  if (there->current != earlier.initial) rules.last_issued = there->current;
  if (earlier.cycle || moment.level < kSequenceGuardLevel) rules.last_issued.reset();
  if (rules.last_issued) {
    const int direction = earlier.increment > 0 ? 1 : -1;
    const bool moves_on =
        (first - *rules.last_issued) * direction > 0 && Wide{rules.increment} * direction > 0;
    if ((rules.cycle || !moves_on) && !alter.rewind) return failure(ErrorCode::Exhausted);
    if (rules.cycle || !moves_on) rules.last_issued.reset();
  }
  counters.ends(alter.name, there->incarnation);
  if (!counters.can_count(alter.name)) return failure(ErrorCode::Exhausted);
  const std::uint64_t number = counters.issue(alter.name);
  return machine::Found{sequences_[alter.name] = {alter.name, rules, rules.initial, number, number}};
}

bool Sequences::holds(const machine::Condition& condition) const {
  if (const auto* seen = std::get_if<machine::SequenceStands>(&condition)) {
    const machine::Sequence* there = find(seen->name);
    return there == nullptr ? seen->incarnation == 0
                            : there->incarnation == seen->incarnation && there->revision == seen->revision;
  }
  const auto& compare = std::get<machine::SequenceCompare>(condition);
  const machine::Sequence* there = find(compare.name);
  const machine::Sequence standing = there != nullptr ? *there : machine::Sequence{};
  const auto is_allowed = [&](Wide number) { return allows(compare.relation, number - compare.number); };
  if (compare.what == machine::Compared::Incarnation) return is_allowed(standing.incarnation);
  if (compare.what == machine::Compared::Revision) return is_allowed(standing.revision);
  return there != nullptr && is_allowed(standing.current);
}

void Sequences::make_permanent(const Moment& moment, const machine::SequenceCreate& create,
                               Counters& /*counters*/) {
  const machine::Sequence* there = find(create.name);
  if (there != nullptr && asks_for_permanence(moment, create) &&
      counts_alike(there->parameters, create.parameters))
    sequences_[create.name].parameters.is_permanent = true;
}

Outcome Sequences::apply(const Moment& moment, const machine::SequenceCreate& create, Counters& counters) {
  if (const machine::Sequence* there = find(create.name)) {
    if (!counts_alike(there->parameters, create.parameters)) return failure(ErrorCode::AlreadyExists);
    return machine::Created{*there, false};
  }
  if (!counters.can_count(create.name)) return failure(ErrorCode::Exhausted);
  const std::uint64_t number = counters.issue(create.name);
  machine::Sequence created{create.name, create.parameters, create.parameters.initial, number, number};
  created.parameters.is_permanent = asks_for_permanence(moment, create);
  return machine::Created{sequences_[create.name] = created, true};
}

Outcome Sequences::apply(const Moment& moment, const machine::SequenceReserve& reserve, Counters& counters) {
  const machine::Sequence* there = find(reserve.name);
  if (there == nullptr && reserve.on_missing == machine::OnMissing::Refuse)
    return failure(ErrorCode::NotFound);
  const bool wants_times = reserve.on_missing == machine::OnMissing::CreateFollowingClock;
  if (there != nullptr && wants_times && !there->parameters.follows_clock)
    return failure(ErrorCode::AlreadyExists);
  if (!counters.can_count(reserve.name)) return failure(ErrorCode::Exhausted);
  machine::Sequence standing =
      there != nullptr ? *there : machine::Sequence{reserve.name, {.follows_clock = wants_times}};
  const bool is_past =
      standing.parameters.follows_clock && standing.current < moment.wall.ns / kNanosecondsInOne;
  const auto first =
      place_for(standing.parameters, is_past ? moment.wall.ns / kNanosecondsInOne - 1 : standing.current,
                reserve.count);
  if (!first) return failure(ErrorCode::Exhausted);
  const Wide last = *first + Wide{standing.parameters.increment} * (reserve.count - 1);
  standing.current = static_cast<std::int64_t>(last);
  standing.parameters.last_issued.reset();
  standing.revision = counters.issue(reserve.name);
  if (there == nullptr) standing.incarnation = standing.revision;
  sequences_[reserve.name] = standing;
  return machine::Reserved{.first = static_cast<std::int64_t>(*first),
                           .last = standing.current,
                           .count = reserve.count,
                           .increment = standing.parameters.increment,
                           .revision = standing.revision,
                           .incarnation = standing.incarnation};
}

Outcome Sequences::apply(const Moment& /*moment*/, const machine::SequenceDelete& remove,
                         Counters& counters) {
  const machine::Sequence* there = find(remove.name);
  if (there == nullptr) return failure(ErrorCode::NotFound);
  const std::uint64_t incarnation = there->incarnation;
  counters.ends(remove.name, incarnation);
  counters.count(remove.name);
  sequences_.erase(remove.name);
  return machine::Deleted{incarnation};
}

machine::Listed Sequences::list(const machine::SequenceList& list) const {
  machine::Listed page;
  for (const auto& [name, sequence] : sequences_) {
    if (!name.starts_with(list.prefix) || (list.after && name <= *list.after)) continue;
    page.more = page.sequences.size() == list.limit;
    if (page.more) break;
    page.sequences.push_back(sequence);
  }
  return page;
}

}  // namespace pawl::sim::model
