#include "real/cli/import_sequence.h"

#include <absl/numeric/int128.h>

#include "core/machine/sequences/sequence.h"
#include "core/machine/store/operations.h"

namespace pawl::real::cli {
namespace {

using SequencePlan = std::expected<std::vector<machine::Step>, std::string>;

bool never_repeats(const machine::SequenceParameters& parameters) {
  return !parameters.cycle && !parameters.follows_clock;
}

/// Allocates until `target` is reached or passed.
SequencePlan advance_to(const machine::Sequence& sequence, absl::int128 target) {
  const std::int64_t increment = sequence.parameters.increment;
  const absl::int128 distance = increment > 0 ? target - sequence.current : sequence.current - target;
  if (distance <= 0) return {};
  const absl::int128 stride = increment > 0 ? absl::int128(increment) : -absl::int128(increment);
  const absl::int128 count = (distance + stride - 1) / stride;
  if (count > INT64_MAX || count > machine::values_left(sequence.parameters, sequence.current))
    return std::unexpected("the sequence has too few values left for this skip");
  return std::vector<machine::Step>{
      machine::SequenceReserve{sequence.name, static_cast<std::int64_t>(count)}};
}

/// Keeps the initial value where it can, so that an application's own create-sequence still succeeds.
SequencePlan recreate(const ExportedSequence& exported, absl::int128 target) {
  machine::Sequence created{exported.name, exported.parameters};
  machine::SequenceParameters& parameters = created.parameters;
  // A sequence that has cycled can stand before its initial value.
  if ((absl::int128(exported.current) - parameters.initial) * parameters.increment < 0)
    parameters.initial = exported.current;
  created.current = parameters.initial;
  SequencePlan steps = parameters.follows_clock ? SequencePlan() : advance_to(created, target);
  if (!steps) return steps;
  steps->insert(steps->begin(), machine::SequenceCreate{created.name, parameters});
  if (exported.ttl_ms != 0)
    steps->emplace_back(store::operation(
        {store::ExtendKeyRequest{.key = created.name, .ttl_ms = exported.ttl_ms, .include_sequence = true}}));
  return steps;
}

}  // namespace

SequencePlan plan_sequence_import(const ExportedSequence& exported, const machine::Sequence* existing,
                                  std::int64_t skip) {
  const machine::SequenceParameters& parameters = exported.parameters;
  const absl::int128 target =
      exported.current + absl::int128(parameters.increment) * (never_repeats(parameters) ? skip : 0);
  if (existing == nullptr) return recreate(exported, target);
  const bool is_at_its_end = machine::values_left(existing->parameters, existing->current) == 0;
  // A suspended sequence stands at its end too.
  if (is_at_its_end || !never_repeats(parameters) || !never_repeats(existing->parameters)) return {};
  if ((existing->parameters.increment > 0) != (parameters.increment > 0))
    return std::unexpected("the sequence now counts in the other direction");
  return advance_to(*existing, target);
}

}  // namespace pawl::real::cli
