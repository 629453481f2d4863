#include "sim/pawl/model/sequences.h"

#include <cstdint>
#include <optional>
#include <utility>

#include "sim/pawl/model/branches.h"
#include "sim/pawl/model/texts.h"

namespace pawl::sim::model {
namespace {

using machine::Outcome;
using machine::SequenceParameters;
__extension__ using Wide = __int128;
/// Sequences that follow the clock count microseconds.
constexpr std::int64_t kNanosecondsInOne = 1'000;

Outcome refusal(ErrorCode code) { return std::unexpected(Error{code, {}}); }

bool is_name(const std::string& text, const machine::RequestLimits& limits) {
  return model::is_name(text, limits.name_bytes_max);
}

bool is_within(const SequenceParameters& rules, Wide value) {
  return value >= rules.min.value_or(INT64_MIN) && value <= rules.max.value_or(INT64_MAX);
}

Wide first_of(const SequenceParameters& rules) { return Wide{rules.initial} + rules.increment; }

bool can_count(const SequenceParameters& rules) {
  // Times have no other rules.
  if (rules.follows_clock)
    return rules.initial == 0 && rules.increment == 1 && !rules.min && !rules.max && !rules.cycle;
  return rules.increment != 0 && is_within(rules, first_of(rules));
}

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

}  // namespace

namespace {

/// A step as the operation that it would be alone; none: it only looks.
std::optional<machine::Operation> alone(const machine::Step& step) {
  if (const auto* it = std::get_if<machine::SequenceCreate>(&step)) return *it;
  if (const auto* it = std::get_if<machine::SequenceReserve>(&step)) return *it;
  if (const auto* it = std::get_if<machine::SequenceDelete>(&step)) return *it;
  if (const auto* it = std::get_if<machine::SequenceAlter>(&step)) return *it;
  return std::nullopt;
}

/// Each thing in it counts as its name and 32 bytes, those with parameters and the whole as its own say. An
/// answer counts 32 bytes, 112 and the name for each step that shows a sequence, and 80 for each other.
bool is_valid_whole(const machine::Transaction& transaction, const machine::RequestLimits& limits) {
  const auto name_of = [](const auto& it) -> const std::string& { return it.name; };
  std::uint64_t bytes = 32;
  for (const machine::Condition& condition : transaction.conditions) {
    if (!is_name(std::visit(name_of, condition), limits)) return false;
    bytes += 32 + std::visit(name_of, condition).size();
  }
  std::uint64_t step_count = 0;
  for (const auto steps : branches_of(transaction)) {
    std::uint64_t answer_bytes = 32;
    for (const machine::Step& step : steps) {
      const std::string& name = std::visit(name_of, step);
      const auto operation = alone(step);
      if (operation ? !Sequences::is_valid(*operation, limits) : !is_name(name, limits)) return false;
      const bool has_parameters = std::holds_alternative<machine::SequenceCreate>(step) ||
                                  std::holds_alternative<machine::SequenceAlter>(step);
      bytes += (has_parameters ? 64 : 32) + name.size();
      answer_bytes += has_parameters || !operation ? 112 + name.size() : 80;
    }
    if (answer_bytes > limits.transaction_answer_bytes_max) return false;
    step_count += steps.size();
  }
  return step_count > 0 && bytes <= limits.transaction_bytes_max;
}

/// Whether the relation allows a number that lies so far above the one it is compared with.
bool allows(machine::Relation relation, Wide above) {
  using enum machine::Relation;
  if (above < 0) return relation == Less || relation == LessOrEqual || relation == NotEqual;
  if (above > 0) return relation == Greater || relation == GreaterOrEqual || relation == NotEqual;
  return relation == Equal || relation == LessOrEqual || relation == GreaterOrEqual;
}

}  // namespace

bool Sequences::is_valid(const machine::Operation& operation, const machine::RequestLimits& limits) {
  if (const auto* create = std::get_if<machine::SequenceCreate>(&operation))
    return is_name(create->name, limits) && can_count(create->parameters);
  if (const auto* reserve = std::get_if<machine::SequenceReserve>(&operation))
    return is_name(reserve->name, limits) && reserve->count > 0 && reserve->count <= limits.reserve_count_max;
  if (const auto* alter = std::get_if<machine::SequenceAlter>(&operation))
    return is_name(alter->name, limits) && alter->increment != 0 &&
           (alter->restart || alter->increment || alter->min || alter->max || alter->cycle);
  if (const auto* transaction = std::get_if<machine::Transaction>(&operation))
    return is_valid_whole(*transaction, limits);
  return is_name(std::get<machine::SequenceDelete>(operation).name, limits);
}

bool Sequences::is_valid(const machine::Query& query, const machine::RequestLimits& limits) {
  if (const auto* get = std::get_if<machine::SequenceGet>(&query)) return is_name(get->name, limits);
  const auto& list = std::get<machine::SequenceList>(query);
  return list.limit > 0 && list.limit <= limits.list_page_max &&
         list.prefix.size() <= limits.name_bytes_max &&
         (!list.after || list.after->size() <= limits.name_bytes_max);
}

Sequences::Sequences(const Beginning& beginning) : names_(beginning.index) {
  for (const machine::Sequence& it : beginning.sequences)
    names_.write(beginning.index, it.name, Standing{it.parameters, it.current, it.revision, it.incarnation});
}

Outcome Sequences::apply(const Moment& moment, const machine::Operation& operation, Counters& counters) {
  if (const auto* it = std::get_if<machine::SequenceCreate>(&operation)) return create(moment, *it, counters);
  if (const auto* it = std::get_if<machine::SequenceReserve>(&operation))
    return reserve(moment, *it, counters);
  if (const auto* it = std::get_if<machine::SequenceAlter>(&operation)) return alter(moment, *it, counters);
  if (const auto* it = std::get_if<machine::Transaction>(&operation)) return transact(moment, *it, counters);
  return remove(moment, std::get<machine::SequenceDelete>(operation), counters);
}

/// As if it were deleted and made anew, with the next number as the first one.
Outcome Sequences::alter(const Moment& moment, const machine::SequenceAlter& alter, Counters& counters) {
  const Standing* there = names_.newest(alter.name);
  if (there == nullptr) return refusal(ErrorCode::NotFound);
  SequenceParameters rules = there->parameters;
  if (rules.follows_clock) return refusal(ErrorCode::Exhausted);
  if (alter.increment) rules.increment = *alter.increment;
  if (alter.min) rules.min = alter.min;
  if (alter.max) rules.max = alter.max;
  if (alter.cycle) rules.cycle = *alter.cycle;
  const Wide first = alter.restart ? Wide{*alter.restart} : Wide{there->current} + rules.increment;
  const Wide before = first - rules.increment;
  if (before < INT64_MIN || before > INT64_MAX) return refusal(ErrorCode::Exhausted);
  rules.initial = static_cast<std::int64_t>(before);
  if (!can_count(rules)) return refusal(ErrorCode::Exhausted);
  counters.ends(alter.name, there->incarnation);
  if (!counters.can_count(alter.name)) return refusal(ErrorCode::Exhausted);
  const std::uint64_t number = counters.count(alter.name);
  const Standing standing{rules, rules.initial, number, number};
  names_.write(moment.index, alter.name, standing);
  return machine::Found{told(alter.name, standing)};
}

bool Sequences::is_so(const machine::Condition& condition) const {
  if (const auto* seen = std::get_if<machine::SequenceStands>(&condition)) {
    const Standing* there = names_.newest(seen->name);
    return there == nullptr ? seen->incarnation == 0
                            : there->incarnation == seen->incarnation && there->revision == seen->revision;
  }
  const auto& compare = std::get<machine::SequenceCompare>(condition);
  const Standing* there = names_.newest(compare.name);
  const Standing standing = there != nullptr ? *there : Standing{};
  const auto is_allowed = [&](Wide number) { return allows(compare.relation, number - compare.number); };
  if (compare.what == machine::Compared::Incarnation) return is_allowed(standing.incarnation);
  if (compare.what == machine::Compared::Revision) return is_allowed(standing.revision);
  return there != nullptr && is_allowed(standing.current);
}

Outcome Sequences::transact(const Moment& moment, const machine::Transaction& transaction,
                            Counters& counters) {
  bool all_hold = true;
  for (const machine::Condition& condition : transaction.conditions) all_hold = all_hold && is_so(condition);
  if (!all_hold && !transaction.else_steps) return refusal(ErrorCode::Conflict);
  const auto names_before = names_;
  const Counters counters_before = counters;
  machine::Transacted done{.answers = {}, .branch = all_hold ? machine::Branch::Then : machine::Branch::Else};
  for (const machine::Step& step : all_hold ? transaction.steps : *transaction.else_steps) {
    if (const auto* get = std::get_if<machine::SequenceGet>(&step)) {
      if (const Standing* there = names_.newest(get->name))
        done.answers.emplace_back(machine::Found{told(get->name, *there)});
      else
        done.answers.emplace_back(machine::Missing{});
      continue;
    }
    const Outcome outcome = apply(moment, *alone(step), counters);
    if (!outcome && std::holds_alternative<machine::SequenceDelete>(step)) {
      done.answers.emplace_back(machine::Missing{});
      continue;
    }
    if (!outcome) {
      names_ = names_before;
      counters = counters_before;
      return refusal(outcome.error().code);
    }
    if (const auto* it = std::get_if<machine::Created>(&*outcome)) done.answers.emplace_back(*it);
    if (const auto* it = std::get_if<machine::Reserved>(&*outcome)) done.answers.emplace_back(*it);
    if (const auto* it = std::get_if<machine::Deleted>(&*outcome)) done.answers.emplace_back(*it);
    if (const auto* it = std::get_if<machine::Found>(&*outcome)) done.answers.emplace_back(*it);
  }
  return done;
}

Outcome Sequences::create(const Moment& moment, const machine::SequenceCreate& create, Counters& counters) {
  if (const Standing* there = names_.newest(create.name)) {
    if (there->parameters != create.parameters) return refusal(ErrorCode::AlreadyExists);
    return machine::Created{told(create.name, *there), false};
  }
  if (!counters.can_count(create.name)) return refusal(ErrorCode::Exhausted);
  const std::uint64_t number = counters.count(create.name);
  const Standing standing{create.parameters, create.parameters.initial, number, number};
  names_.write(moment.index, create.name, standing);
  return machine::Created{told(create.name, standing), true};
}

Outcome Sequences::reserve(const Moment& moment, const machine::SequenceReserve& reserve,
                           Counters& counters) {
  const Standing* there = names_.newest(reserve.name);
  if (there == nullptr && reserve.on_missing == machine::OnMissing::Refuse)
    return refusal(ErrorCode::NotFound);
  const bool wants_times = reserve.on_missing == machine::OnMissing::CreateFollowingClock;
  if (there != nullptr && wants_times && !there->parameters.follows_clock)
    return refusal(ErrorCode::AlreadyExists);
  if (!counters.can_count(reserve.name)) return refusal(ErrorCode::Exhausted);
  Standing standing = there != nullptr ? *there : Standing{{.follows_clock = wants_times}};
  const bool is_past =
      standing.parameters.follows_clock && standing.current < moment.wall.ns / kNanosecondsInOne;
  const auto first =
      place_for(standing.parameters, is_past ? moment.wall.ns / kNanosecondsInOne - 1 : standing.current,
                reserve.count);
  if (!first) return refusal(ErrorCode::Exhausted);
  const Wide last = *first + Wide{standing.parameters.increment} * (reserve.count - 1);
  standing.current = static_cast<std::int64_t>(last);
  standing.revision = counters.count(reserve.name);
  if (there == nullptr) standing.incarnation = standing.revision;
  names_.write(moment.index, reserve.name, standing);
  return machine::Reserved{.first = static_cast<std::int64_t>(*first),
                           .last = standing.current,
                           .count = reserve.count,
                           .increment = standing.parameters.increment,
                           .revision = standing.revision,
                           .incarnation = standing.incarnation};
}

Outcome Sequences::remove(const Moment& moment, const machine::SequenceDelete& remove, Counters& counters) {
  const Standing* there = names_.newest(remove.name);
  if (there == nullptr) return refusal(ErrorCode::NotFound);
  const std::uint64_t incarnation = there->incarnation;
  counters.ends(remove.name, incarnation);
  counters.count(remove.name);
  names_.write(moment.index, remove.name, std::nullopt);
  return machine::Deleted{incarnation};
}

Outcome Sequences::query(const machine::Query& query, LogIndex at) const {
  if (const auto* it = std::get_if<machine::SequenceList>(&query)) return list(*it, at);
  const std::string& name = std::get<machine::SequenceGet>(query).name;
  const Standing* there = names_.as_of(name, at);
  if (there == nullptr) return refusal(ErrorCode::NotFound);
  return machine::Found{told(name, *there)};
}

Outcome Sequences::list(const machine::SequenceList& list, LogIndex at) const {
  machine::Listed page;
  names_.each(at, [&](const std::string& name, const Standing& there) {
    if (name.substr(0, list.prefix.size()) != list.prefix || (list.after && name <= *list.after)) return true;
    page.more = page.sequences.size() == list.limit;
    if (!page.more) page.sequences.push_back(told(name, there));
    return !page.more;
  });
  return page;
}

machine::Sequence Sequences::told(const std::string& name, const Standing& standing) {
  return {name, standing.parameters, standing.current, standing.revision, standing.incarnation};
}

}  // namespace pawl::sim::model
