#include "core/wire/sequences/operations.h"

#include <utility>

namespace pawl::wire {

void write_parameters(const machine::SequenceParameters& from, proto::SequenceParameters& to) {
  to.set_initial(from.initial);
  to.set_increment(from.increment);
  if (from.min) to.set_min(*from.min);
  if (from.max) to.set_max(*from.max);
  to.set_cycle(from.cycle);
  to.set_follows_clock(from.follows_clock);
  to.set_is_permanent(from.is_permanent);
  if (from.last_issued) to.set_last_issued(*from.last_issued);
}

void write_parameters(const machine::SequenceCreate& from, proto::SequenceParameters& to) {
  write_parameters(from.parameters, to);
  to.set_is_expirable(from.is_expirable);
}

machine::SequenceParameters read_parameters(const proto::SequenceParameters& from) {
  machine::SequenceParameters parameters{.initial = from.initial(),
                                         .increment = from.increment(),
                                         .min = std::nullopt,
                                         .max = std::nullopt,
                                         .cycle = from.cycle(),
                                         .follows_clock = from.follows_clock(),
                                         .is_permanent = from.is_permanent()};
  if (from.has_last_issued()) parameters.last_issued = from.last_issued();
  if (from.has_min()) parameters.min = from.min();
  if (from.has_max()) parameters.max = from.max();
  return parameters;
}

void write_sequence(const machine::Sequence& from, proto::Sequence& to) {
  to.set_name(from.name);
  write_parameters(from.parameters, *to.mutable_parameters());
  to.set_current(from.current);
  to.set_revision(from.revision);
  to.set_incarnation(from.incarnation);
}

std::expected<machine::Sequence, WireError> read_sequence(proto::Sequence& from) {
  if (!from.has_parameters()) return wrong("Sequence.parameters is missing");
  return machine::Sequence{.name = std::move(*from.mutable_name()),
                           .parameters = read_parameters(from.parameters()),
                           .current = from.current(),
                           .revision = from.revision(),
                           .incarnation = from.incarnation()};
}

proto::OnMissing write_on_missing(machine::OnMissing from) {
  switch (from) {
    case machine::OnMissing::Refuse: return proto::ON_MISSING_REFUSE;
    case machine::OnMissing::Create: return proto::ON_MISSING_CREATE;
    case machine::OnMissing::CreateFollowingClock: return proto::ON_MISSING_CREATE_FOLLOWING_CLOCK;
    case machine::OnMissing::CreateOrAddToKey: return proto::ON_MISSING_CREATE_OR_ADD_TO_KEY;
  }
  std::unreachable();
}

std::expected<machine::OnMissing, WireError> read_on_missing(proto::OnMissing from) {
  if (from == proto::ON_MISSING_REFUSE) return machine::OnMissing::Refuse;
  if (from == proto::ON_MISSING_CREATE) return machine::OnMissing::Create;
  if (from == proto::ON_MISSING_CREATE_FOLLOWING_CLOCK) return machine::OnMissing::CreateFollowingClock;
  if (from == proto::ON_MISSING_CREATE_OR_ADD_TO_KEY) return machine::OnMissing::CreateOrAddToKey;
  return wrong("on_missing is missing or from a newer version");
}

void write_alter(const machine::SequenceAlter& from, proto::SequenceAlter& to) {
  if (from.restart) to.set_restart(*from.restart);
  if (from.increment) to.set_increment(*from.increment);
  if (from.min) to.set_min(*from.min);
  if (from.max) to.set_max(*from.max);
  if (from.cycle) to.set_cycle(*from.cycle);
  to.set_rewind(from.rewind);
}

machine::SequenceAlter read_alter(const proto::SequenceAlter& from) {
  machine::SequenceAlter alter;
  if (from.has_restart()) alter.restart = from.restart();
  if (from.has_increment()) alter.increment = from.increment();
  if (from.has_min()) alter.min = from.min();
  if (from.has_max()) alter.max = from.max();
  if (from.has_cycle()) alter.cycle = from.cycle();
  alter.rewind = from.rewind();
  return alter;
}

void write_create(const machine::SequenceCreate& from, proto::SequenceCreate& to) {
  to.set_name(from.name);
  write_parameters(from, *to.mutable_parameters());
}

std::expected<machine::SequenceCreate, WireError> read_create(proto::SequenceCreate& from) {
  if (!from.has_parameters()) return wrong("SequenceCreate.parameters is missing");
  return machine::SequenceCreate{.name = std::move(*from.mutable_name()),
                                 .parameters = read_parameters(from.parameters()),
                                 .is_expirable = from.parameters().is_expirable()};
}

void write_reserve(const machine::SequenceReserve& from, proto::SequenceReserve& to) {
  to.set_name(from.name);
  to.set_count(from.count);
  to.set_on_missing(write_on_missing(from.on_missing));
}

std::expected<machine::SequenceReserve, WireError> read_reserve(proto::SequenceReserve& from) {
  const auto on_missing = read_on_missing(from.on_missing());
  if (!on_missing) return std::unexpected(on_missing.error());
  return machine::SequenceReserve{
      .name = std::move(*from.mutable_name()), .count = from.count(), .on_missing = *on_missing};
}

void write_query(const machine::SequenceList& from, proto::SequenceList& to) {
  to.set_prefix(from.prefix);
  if (from.after) to.set_after(*from.after);
  to.set_limit(from.limit);
}

machine::SequenceList read_query(proto::SequenceList& from) {
  machine::SequenceList query{
      .prefix = std::move(*from.mutable_prefix()), .after = std::nullopt, .limit = from.limit()};
  if (from.has_after()) query.after = std::move(*from.mutable_after());
  return query;
}

void write_answer(const machine::Created& from, proto::Created& to) {
  write_sequence(from.sequence, *to.mutable_sequence());
  to.set_is_new(from.is_new);
}

std::expected<machine::Created, WireError> read_created(proto::Created& from) {
  if (!from.has_sequence()) return wrong("Created.sequence is missing");
  auto sequence = read_sequence(*from.mutable_sequence());
  if (!sequence) return std::unexpected(sequence.error());
  return machine::Created{.sequence = std::move(*sequence), .is_new = from.is_new()};
}

void write_answer(const machine::Reserved& from, proto::Reserved& to) {
  to.set_first(from.first);
  to.set_last(from.last);
  to.set_count(from.count);
  to.set_increment(from.increment);
  to.set_revision(from.revision);
  to.set_incarnation(from.incarnation);
  to.set_incarnation_ended(from.incarnation_ended);
}

machine::Reserved read_reserved(const proto::Reserved& from) {
  return {.first = from.first(),
          .last = from.last(),
          .count = from.count(),
          .increment = from.increment(),
          .revision = from.revision(),
          .incarnation = from.incarnation(),
          .incarnation_ended = from.incarnation_ended()};
}

std::expected<machine::Found, WireError> read_found(proto::Found& from) {
  if (!from.has_sequence()) return wrong("Found.sequence is missing");
  auto sequence = read_sequence(*from.mutable_sequence());
  if (!sequence) return std::unexpected(sequence.error());
  return machine::Found{std::move(*sequence)};
}

void write_answer(const machine::Listed& from, proto::Listed& to) {
  for (const machine::Sequence& sequence : from.sequences) write_sequence(sequence, *to.add_sequences());
  to.set_more(from.more);
}

std::expected<machine::Listed, WireError> read_listed(proto::Listed& from) {
  machine::Listed listed{.sequences = {}, .more = from.more()};
  listed.sequences.reserve(static_cast<std::size_t>(from.sequences_size()));
  for (proto::Sequence& one : *from.mutable_sequences()) {
    auto sequence = read_sequence(one);
    if (!sequence) return std::unexpected(sequence.error());
    listed.sequences.push_back(std::move(*sequence));
  }
  return listed;
}

}  // namespace pawl::wire
