#pragma once
// The conditions of a transaction. The client API and the log have a message each for them, with the same
// fields and numbers.

#include <expected>
#include <utility>
#include <variant>

#include "core/machine/operation.h"
#include "core/wire/store_codec.h"
#include "core/wire/wire_error.h"

namespace pawl::wire {

template <class Message>
void write_condition(const machine::Condition& from, Message& to) {
  if (const auto* on_keys = std::get_if<machine::StoreCondition>(&from))
    return to.set_store(encode(*on_keys));
  if (const auto* stands = std::get_if<machine::SequenceStands>(&from)) {
    to.set_name(stands->name);
    to.set_incarnation(stands->incarnation);
    to.set_revision(stands->revision);
    return;
  }
  const auto& compare = std::get<machine::SequenceCompare>(from);
  to.set_name(compare.name);
  auto& out = *to.mutable_compare();
  // One more than the core's, so that zero is none of them.
  out.set_what(static_cast<decltype(out.what())>(static_cast<int>(compare.what) + 1));
  out.set_relation(static_cast<decltype(out.relation())>(static_cast<int>(compare.relation) + 1));
  out.set_number(compare.number);
}

/// Takes the name out of the message.
template <class Message>
std::expected<machine::Condition, WireError> read_condition(Message& from) {
  if (from.has_store()) return decode_store_condition(from.store());
  if (!from.has_compare()) {
    return machine::SequenceStands{.name = std::move(*from.mutable_name()),
                                   .incarnation = from.incarnation(),
                                   .revision = from.revision()};
  }
  if (from.incarnation() != 0 || from.revision() != 0)
    return wrong("Condition: give a compare, or an incarnation and a revision, not both");
  const int what = static_cast<int>(from.compare().what());
  const int relation = static_cast<int>(from.compare().relation());
  if (what < 1 || what > static_cast<int>(machine::Compared::Incarnation) + 1)
    return wrong("Compare.what is missing or from a newer version");
  if (relation < 1 || relation > static_cast<int>(machine::Relation::GreaterOrEqual) + 1)
    return wrong("Compare.relation is missing or from a newer version");
  return machine::SequenceCompare{.name = std::move(*from.mutable_name()),
                                  .what = static_cast<machine::Compared>(what - 1),
                                  .relation = static_cast<machine::Relation>(relation - 1),
                                  .number = from.compare().number()};
}

}  // namespace pawl::wire
