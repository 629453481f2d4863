#pragma once
// The smallest failing run known so far: as the choices that differ from the quiet ones, and nothing else.

#include <cstdint>
#include <optional>

#include "sim/search/trials.h"

namespace pawl::sim {

struct Smallest {
  Failure failure;
  /// A sparse list; every choice of it is made, and makes a difference to what it would be without it.
  ChoiceList choices;
  /// The run of these choices.
  Recording recording;
  RunResult result;
  /// What the run was drawn from before choices were left out of it: the next search goes on from there.
  std::uint64_t seed = 0;
  std::vector<ChoiceList::Hush> hushed;
  /// Runs with more events are discarded.
  std::uint64_t events_max = kEventsMax;
  /// The run was stopped once the checker rejected its history; its choices alone would let it continue.
  bool is_cut = false;

  std::uint64_t size() const { return choices.size(); }
};

/// How long other runs may be while they are tried for smaller ones: quieter runs may need more events until
/// they fail, but not many times as many.
std::uint64_t events_allowed(const Smallest& smallest);

/// Makes the run of the trial, for at most `events_max` events. Returns a copy of `smallest` with that run,
/// or nothing if it does not fail in the same way.
std::optional<Smallest> record_prefix(Trials& trials, const Trial& trial, const Smallest& smallest,
                                      std::uint64_t events_max);

/// Whether ending the run at its violation would save enough to be worth another run.
bool is_worth_cutting(const Trials& trials, const RunResult& result);

/// Like record_prefix, for a run that is short enough to replace `smallest`. A run whose history the checker
/// rejects is cut at the counterexample.
std::optional<Smallest> record_candidate(Trials& trials, const Trial& trial, const Smallest& smallest);

/// Makes the run of the trial, and keeps it if it fails like `smallest` and is smaller: by its choices, then
/// by its events. Returns whether it is kept.
bool keep_if_smaller(Trials& trials, const Trial& trial, Smallest& smallest);

}  // namespace pawl::sim
