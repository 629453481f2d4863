#include "core/recovery/resume.h"

#include "core/recovery/suspension.h"

namespace pawl::recovery {

machine::Transaction restart_of(const machine::Sequence& sequence, std::int64_t next) {
  // A sequence that was suspended below kSequenceGuardLevel looks exhausted to the state machine.
  const bool is_at_its_end = machine::values_left(sequence.parameters, sequence.current) == 0;
  return {{machine::SequenceStands{sequence.name, sequence.incarnation, sequence.revision}},
          {machine::SequenceAlter{.name = sequence.name, .restart = next, .rewind = is_at_its_end}}};
}

std::optional<std::int64_t> value_after_skip(const machine::Sequence& suspended, std::uint64_t count) {
  const machine::SequenceParameters& it = suspended.parameters;
  if (count >= machine::values_left(it, it.initial)) return std::nullopt;
  // Modular arithmetic is exact, because the result is within the sequence's bounds.
  return static_cast<std::int64_t>(static_cast<std::uint64_t>(it.initial) +
                                   static_cast<std::uint64_t>(it.increment) * (count + 1));
}

machine::Transaction create_at(const std::string& name, std::int64_t next) {
  return {{machine::SequenceStands{name}},
          {machine::SequenceCreate{name, {}}, machine::SequenceAlter{.name = name, .restart = next}}};
}

std::expected<machine::Transaction, Error> resume_at(const machine::Sequence& sequence, std::uint64_t mark,
                                                     std::int64_t next) {
  const bool suspended = is_suspended(sequence, mark);
  const std::int64_t last = suspended ? sequence.parameters.initial : sequence.current;
  if (sequence.parameters.increment > 0 ? next > last : next < last) return restart_of(sequence, next);
  const std::string subject = suspended ? "the sequence is suspended and had already reached "
                                        : "the sequence is not suspended and has reached ";
  return std::unexpected(Error{
      ErrorCode::Conflict,
      subject + std::to_string(last) +
          "; give a value beyond that, or use alter-sequence --restart with --rewind to issue values again"});
}

}  // namespace pawl::recovery
