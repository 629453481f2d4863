#include "core/machine/sequences/digest.h"

#include "core/machine/kinds.h"

namespace pawl::machine {
namespace {

/// A Sequence or a SequenceView.
template <class AnySequence>
void add_sequence(Hasher& hasher, const AnySequence& sequence) {
  const SequenceParameters& parameters = sequence.parameters;
  hasher.add(std::string_view{sequence.name}).add(parameters.initial).add(parameters.increment);
  hasher.add(parameters.min);
  hasher.add(parameters.max);
  hasher.add(std::uint64_t{parameters.cycle}).add(sequence.current);
  hasher.add(sequence.revision).add(sequence.incarnation);
  // Versions that do not know of it agree on all that were there before.
  if (parameters.follows_clock) hasher.add(std::uint64_t{1});
  if (parameters.is_permanent) hasher.add(std::uint64_t{2});
  if (parameters.last_issued) hasher.add(std::uint64_t{3}).add(*parameters.last_issued);
}

}  // namespace

void add(Hasher& hasher, const Sequence& sequence) { add_sequence(hasher, sequence); }

void add(Hasher& hasher, const Reserved& reserved) {
  hasher.add(reserved.first).add(reserved.last).add(reserved.count);
  hasher.add(reserved.increment).add(reserved.revision).add(reserved.incarnation);
}

Digest digest_of(const SequenceView& sequence) {
  Hasher hasher = begin_hash(RowKind::Sequence);
  add_sequence(hasher, sequence);
  return hasher.finish();
}

Digest digest_of(const Sequence& sequence) {
  Hasher hasher = begin_hash(RowKind::Sequence);
  add_sequence(hasher, sequence);
  return hasher.finish();
}

Hasher fields_of(const SequenceCreate& create) {
  Hasher fields = begin_hash(RequestKind::Create);
  fields.add(create.parameters.initial).add(create.parameters.increment);
  fields.add(create.parameters.min);
  fields.add(create.parameters.max);
  fields.add(std::uint64_t{create.parameters.cycle});
  if (create.parameters.follows_clock) fields.add(std::uint64_t{1});
  return fields;
}

Hasher fields_of(const SequenceReserve& reserve) {
  return begin_hash(RequestKind::Reserve)
      .add(reserve.count)
      .add(static_cast<std::uint64_t>(reserve.on_missing));
}

Hasher fields_of(const SequenceDelete&) { return begin_hash(RequestKind::Delete); }

Hasher fields_of(const SequenceAlter& alter) {
  Hasher fields = begin_hash(RequestKind::Alter);
  fields.add(alter.restart).add(alter.increment).add(alter.min).add(alter.max);
  return fields.add(std::uint64_t{alter.cycle ? 1U + *alter.cycle : 0U});
}

Hasher fields_of(const SequenceGet&) { return begin_hash(RequestKind::Get); }

}  // namespace pawl::machine
