#include "real/cli/import_sequence.h"

#include <absl/numeric/int128.h>

#include <algorithm>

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

/// The same for a timestamp sequence, whose next value is never behind the clock. It allocates at least one
/// value, because the result shows where the cluster's clock stands.
SequencePlan advance_timestamps_to(const machine::Sequence& sequence, absl::int128 target, WallTime now) {
  if (sequence.current >= target) return {};
  if (target >= INT64_MAX) return std::unexpected("the sequence has too few values left for this skip");
  const std::int64_t from = std::max(sequence.current, machine::microsecond_of(now));
  const auto count = static_cast<std::int64_t>(std::max<absl::int128>(target - from, 1));
  return std::vector<machine::Step>{machine::SequenceReserve{sequence.name, count}};
}

/// Keeps the initial value where it can, so that an application's own create-sequence still succeeds.
SequencePlan recreate(const ExportedSequence& exported, absl::int128 target, WallTime now) {
  machine::Sequence created{exported.name, exported.parameters};
  machine::SequenceParameters& parameters = created.parameters;
  // A sequence that has cycled can stand before its initial value.
  if ((absl::int128(exported.current) - parameters.initial) * parameters.increment < 0)
    parameters.initial = exported.current;
  created.current = parameters.initial;
  SequencePlan steps =
      parameters.follows_clock ? advance_timestamps_to(created, target, now) : advance_to(created, target);
  if (!steps) return steps;
  steps->insert(steps->begin(), machine::SequenceCreate{.name = created.name,
                                                        .parameters = parameters.as_requested(),
                                                        .is_expirable = !parameters.is_permanent});
  if (exported.ttl_ms != 0)
    steps->emplace_back(store::operation(
        {store::ExtendKeyRequest{.key = created.name, .ttl_ms = exported.ttl_ms, .include_sequence = true}}));
  return steps;
}

}  // namespace

SequencePlan plan_sequence_import(const ExportedSequence& exported, const machine::Sequence* existing,
                                  std::int64_t skip, WallTime now) {
  const machine::SequenceParameters& parameters = exported.parameters;
  const absl::int128 target =
      exported.current + absl::int128(parameters.increment) * (parameters.cycle ? 0 : skip);
  if (existing == nullptr) {
    // The values that were issued since the export began at the clock, if that was further.
    const absl::int128 by_clock = absl::int128(machine::microsecond_of(now)) + skip;
    return recreate(exported, parameters.follows_clock ? std::max(target, by_clock) : target, now);
  }
  if (parameters.follows_clock && existing->parameters.follows_clock)
    return advance_timestamps_to(*existing, target, now);
  const bool is_at_its_end = machine::values_left(existing->parameters, existing->current) == 0;
  // A suspended sequence stands at its end too.
  if (is_at_its_end || !never_repeats(parameters) || !never_repeats(existing->parameters)) return {};
  if ((existing->parameters.increment > 0) != (parameters.increment > 0))
    return std::unexpected("the sequence now counts in the other direction");
  return advance_to(*existing, target);
}

std::optional<machine::Step> plan_shortfall(const ExportedSequence& exported, std::int64_t skip,
                                            const machine::Transacted& result) {
  if (!exported.parameters.follows_clock) return std::nullopt;
  const absl::int128 target = absl::int128(exported.current) + skip;
  for (const machine::StepAnswer& answer : result.answers)
    if (const auto* reserved = std::get_if<machine::Reserved>(&answer);
        reserved != nullptr && reserved->last < target)
      return machine::SequenceReserve{exported.name, static_cast<std::int64_t>(target - reserved->last)};
  return std::nullopt;
}

}  // namespace pawl::real::cli
