// What becomes of sequences when an entry is applied.

#include <algorithm>
#include <string>
#include <utility>

#include "core/base/check.h"
#include "core/base/marks.h"
#include "core/clock/hybrid.h"
#include "core/machine/name_kinds.h"
#include "core/machine/refuse.h"
#include "core/machine/sequences/sequence.h"
#include "core/machine/state_machine.h"
#include "core/machine/store/writer.h"

namespace pawl::machine {
namespace {

Outcome refuse_missing() { return refuse(ErrorCode::NotFound, "no such sequence: create it first"); }

Outcome refuse_key() { return refuse(ErrorCode::WrongType, kNameIsKey); }

Outcome refuse_to_delete_missing() {
  return refuse(ErrorCode::NotFound, "no such sequence: nothing to delete");
}

std::string bound_text(const std::optional<std::int64_t>& bound) {
  return bound ? std::to_string(*bound) : std::string("-");
}

Outcome refuse_other_parameters(const SequenceParameters& existing) {
  return refuse(ErrorCode::AlreadyExists,
                "the sequence exists with initial " + std::to_string(existing.initial) + " increment " +
                    std::to_string(existing.increment) + " min " + bound_text(existing.min) + " max " +
                    bound_text(existing.max) + " cycle " + (existing.cycle ? "yes" : "no") +
                    (existing.follows_clock ? ", and follows the clock" : "") +
                    ": use it as it is, or choose another name");
}

Outcome refuse_shortage(const Shortage& shortage, std::int64_t wanted) {
  const std::string left = std::to_string(shortage.left);
  const std::string asked = ", " + std::to_string(wanted) + (wanted == 1 ? " was" : " were") + " requested";
  if (shortage.begins_again) {
    return refuse(ErrorCode::Exhausted,
                  left + " left before the cycle restarts" + asked + ": request at most " + left);
  }
  if (shortage.left == 0)
    return refuse(ErrorCode::Exhausted, "0 left" + asked + ": the sequence is exhausted");
  return refuse(ErrorCode::Exhausted, left + " left" + asked + ": request at most " + left);
}

/// A restore suspends a sequence by exhausting it. Only a restore raises revisions this high.
bool may_be_suspended(const SequenceView& sequence, const Shortage& shortage) {
  return shortage.left == 0 && !shortage.begins_again && sequence.revision >> 48U != 0;
}

/// A restore below kSequenceGuardLevel does not record the last value of a sequence that it suspends.
bool may_hide_last_value(const SequenceView& sequence) {
  return !sequence.parameters.last_issued &&
         may_be_suspended(sequence, {.left = values_left(sequence.parameters, sequence.current)});
}

Outcome refuse_rewind(std::int64_t last) {
  return refuse(
      ErrorCode::Exhausted,
      "nothing was changed: the sequence has reached " + std::to_string(last) +
          ", and would issue values again if it restarted at or before that, reversed its "
          "direction or cycled; if you mean that, repeat the request with rewind (--rewind, REWIND)");
}

Outcome refuse_suspended() {
  return refuse(ErrorCode::Exhausted,
                "0 left: the sequence is exhausted, or suspended after a restore; `pawl resume` lists the "
                "suspended ones, and `pawl resume sequence NAME NEXT` continues one");
}

Outcome refuse_times() {
  return refuse(ErrorCode::AlreadyExists,
                "the sequence is a counter, not a timestamp sequence: choose another name for timestamps");
}

/// A sequence that has just begun; before roots counted its revisions began at 0.
std::uint64_t first_revision(std::uint64_t incarnation, const ApplyContext& context) {
  return context.former().has_group_counter ? 0 : incarnation;
}

}  // namespace

Outcome StateMachine::change(const SequenceCreate& create, Applying& applying) {
  const bool wants_permanent = !create.is_expirable && applying.context.rules.level >= kSequenceGuardLevel;
  SequenceParameters wanted = create.parameters.as_requested();
  auto place = sequences_.find(create.name);
  if (place == SequenceTable::Place::None) {
    if (keys_->find("", create.name) != nullptr) return refuse_key();
    wanted.is_permanent = wants_permanent;
    place = begin_sequence(create.name, wanted, applying);
    if (place == SequenceTable::Place::None) return refuse_to_count_on();
    PAWL_SOMETIMES("machine.creates");
    return Created{sequences_[place].copy(), true};
  }
  const SequenceParameters existing = sequences_[place].parameters.as_requested();
  PAWL_SOMETIMES("machine.exists-as-asked-for", existing == wanted);
  PAWL_SOMETIMES("machine.exists-with-other-parameters", existing != wanted);
  if (existing != wanted) return refuse_other_parameters(existing);
  if (wants_permanent && !sequences_[place].parameters.is_permanent)
    make_permanent(create.name, place, applying);
  return Created{sequences_[place].copy(), false};
}

/// The revision stays, because it counts the requests that issue or change values.
void StateMachine::make_permanent(const std::string& name, SequenceTable::Place place,
                                  Applying& /*applying*/) {
  Sequence sequence = sequences_[place].copy();
  if (store::Reader{*keys_, sequences_, {}}.expiry_of(name, sequence.incarnation) != nullptr) return;
  PAWL_SOMETIMES("machine.existing-sequence-becomes-permanent");
  sequence.parameters.is_permanent = true;
  sequences_.replace(place, sequence);
}

SequenceTable::Place StateMachine::begin_sequence(const std::string& name,
                                                  const SequenceParameters& parameters, Applying& applying) {
  const auto incarnation = take_number({What::Begin, name}, applying);
  if (!incarnation) return SequenceTable::Place::None;
  count_member(Member::Sequence, name, 1);
  return sequences_.create({.name = name,
                            .parameters = parameters,
                            .current = parameters.initial,
                            .revision = first_revision(*incarnation, applying.context),
                            .incarnation = *incarnation});
}

Outcome StateMachine::change(const SequenceReserve& reserve, Applying& applying) {
  const WallTime wall = applying.context.wall;
  const bool wants_times = reserve.on_missing == OnMissing::CreateFollowingClock;
  auto place = sequences_.find(reserve.name);
  const bool is_new = place == SequenceTable::Place::None;
  if (is_new && keys_->find("", reserve.name) != nullptr)
    return reserve.on_missing == OnMissing::CreateOrAddToKey ? writer(applying).add_to_key(reserve)
                                                             : refuse_key();
  if (is_new) {
    PAWL_SOMETIMES("machine.reserve-finds-nothing", reserve.on_missing == OnMissing::Refuse);
    PAWL_SOMETIMES("machine.reserve-creates", reserve.on_missing != OnMissing::Refuse);
    if (reserve.on_missing == OnMissing::Refuse) return refuse_missing();
    // A refusal leaves no sequence behind. One that counts from 0 has enough for any count.
    const std::int64_t left =
        INT64_MAX - (wants_times ? clock::HybridClock().before_next(microsecond_of(wall)) : 0);
    PAWL_SOMETIMES("machine.fewer-times-are-to-come-than-wanted", reserve.count > left);
    if (reserve.count > left)
      return refuse_shortage({.left = static_cast<std::uint64_t>(left)}, reserve.count);
    place = begin_sequence(reserve.name, SequenceParameters{.follows_clock = wants_times}, applying);
    if (place == SequenceTable::Place::None) return refuse_to_count_on();
  }
  const SequenceView sequence = sequences_[place];
  const bool follows_clock = sequence.parameters.follows_clock;
  PAWL_SOMETIMES("machine.hands-out-a-time", follows_clock);
  PAWL_SOMETIMES("machine.sequence-counts-and-has-no-times", wants_times && !follows_clock);
  if (wants_times && !follows_clock) return refuse_times();
  const std::int64_t before = follows_clock
                                  ? clock::HybridClock(sequence.current).before_next(microsecond_of(wall))
                                  : sequence.current;
  PAWL_SOMETIMES("machine.time-is-counted-on-from-the-last", follows_clock && before == sequence.current);
  const auto allocation = allocate(sequence.parameters, before, reserve.count);
  if (!allocation && may_be_suspended(sequence, allocation.error())) return refuse_suspended();
  if (!allocation) return refuse_shortage(allocation.error(), reserve.count);
  const bool is_counted = is_new && !applying.context.former().has_group_counter;
  const auto revision =
      is_counted ? sequence.revision : take_number({What::Advance, reserve.name, place}, applying);
  if (!revision) return refuse_to_count_on();
  PAWL_SOMETIMES("machine.reserves-one", reserve.count == 1);
  PAWL_SOMETIMES("machine.reserves-many", reserve.count > 1);
  const Reserved reserved{allocation->first, allocation->last,
                          reserve.count,     sequence.parameters.increment,
                          *revision,         sequence.incarnation};
  if (sequence.parameters.last_issued) {
    Sequence used = sequence.copy();
    used.parameters.last_issued.reset();
    sequences_.replace(place, used);
  }
  sequences_.advance(place, allocation->last, *revision);
  return reserved;
}

Outcome StateMachine::change(const SequenceDelete& remove, Applying& applying) {
  const auto place = sequences_.find(remove.name);
  const bool is_there = place != SequenceTable::Place::None;
  PAWL_SOMETIMES("machine.deletes", is_there);
  PAWL_SOMETIMES("machine.delete-finds-nothing", !is_there);
  if (!is_there) return refuse_to_delete_missing();
  const std::uint64_t incarnation = sequences_[place].incarnation;
  deleted_sequences_.push_back({sequences_[place].copy()});
  take_number({What::End, remove.name, place}, applying);
  count_member(Member::Sequence, remove.name, -1);
  sequences_.erase(place);
  stale_expiries_.note(remove.name, *keys_);
  return Deleted{incarnation};
}

/// What follows is a new incarnation. From kSequenceGuardLevel on, it issues the values of earlier ones again
/// only if the request says so.
Outcome StateMachine::change(const SequenceAlter& alter, Applying& applying) {
  const auto place = sequences_.find(alter.name);
  const bool is_there = place != SequenceTable::Place::None;
  PAWL_SOMETIMES("machine.alter-finds-nothing", !is_there);
  if (!is_there && keys_->find("", alter.name) != nullptr) return refuse_key();
  if (!is_there) return refuse_missing();
  Sequence next = sequences_[place].copy();
  SequenceParameters& parameters = next.parameters;
  if (parameters.follows_clock)
    return refuse(ErrorCode::Exhausted, "a timestamp sequence has no parameters to alter");
  parameters.increment = alter.increment.value_or(parameters.increment);
  if (alter.min) parameters.min = alter.min;
  if (alter.max) parameters.max = alter.max;
  parameters.cycle = alter.cycle.value_or(parameters.cycle);
  parameters.initial = next.current;
  if (alter.restart && __builtin_sub_overflow(*alter.restart, parameters.increment, &parameters.initial)) {
    return refuse(ErrorCode::Exhausted, "the restart value minus the increment overflows int64");
  }
  if (const auto valid = validate(parameters); !valid) {
    PAWL_SOMETIMES("machine.alter-does-not-fit");
    return refuse(ErrorCode::Exhausted, "the altered sequence would be invalid: " + valid.error().detail +
                                            " (or give a restart value)");
  }
  const SequenceView before = sequences_[place];
  const std::optional<std::int64_t> last = last_issued_value(before.parameters, before.current);
  const bool goes_back = last && could_repeat(before.parameters, *last, parameters);
  const bool is_guarded = applying.context.rules.level >= kSequenceGuardLevel;
  PAWL_SOMETIMES("machine.alter-would-repeat-a-value", is_guarded && goes_back && !alter.rewind);
  PAWL_SOMETIMES("machine.sequence-is-rewound", is_guarded && goes_back && alter.rewind);
  if (is_guarded && goes_back && !alter.rewind) return refuse_rewind(*last);
  const bool is_logged = goes_back && !may_hide_last_value(before);
  const auto incarnation = take_number({What::Begin, alter.name, place}, applying);
  if (!incarnation) return refuse_to_count_on();
  PAWL_SOMETIMES("machine.alters");
  if (is_logged) deleted_sequences_.emplace_back(before.copy(), true).sequence.current = *last;
  parameters.last_issued = is_guarded && !goes_back ? last : std::nullopt;
  next.current = parameters.initial;
  next.revision = first_revision(*incarnation, applying.context);
  const std::uint64_t previous = std::exchange(next.incarnation, *incarnation);
  sequences_.replace(place, next);
  if (!applying.context.former().leaves_stale_expiries && keys_->has_space(store::kSequenceExpiries))
    if (const auto* expiry = store::Reader{*keys_, sequences_, {}}.expiry_of(alter.name, previous)) {
      PAWL_SOMETIMES("machine.altered-sequence-keeps-its-time-to-live");
      keys_->put(store::kSequenceExpiries, {.key = alter.name,
                                            .value = Bytes(std::to_string(*incarnation)),
                                            .timestamp = writer(applying).timestamp,
                                            .lifetime = expiry->lifetime()});
    }
  stale_expiries_.note(alter.name, *keys_);
  return Found{std::move(next)};
}

Outcome StateMachine::look(const SequenceGet& get) const {
  const auto place = sequences_.find(get.name);
  const bool is_there = place != SequenceTable::Place::None;
  PAWL_SOMETIMES("machine.get-finds", is_there);
  PAWL_SOMETIMES("machine.get-finds-nothing", !is_there);
  if (!is_there && keys_->find("", get.name) != nullptr) return refuse_key();
  if (!is_there) return refuse_missing();
  return Found{sequences_[place].copy()};
}

}  // namespace pawl::machine
