#pragma once
// Parts of a run that every seed has, but a minimised run need not: a client's operation, or half of some
// time. Each is a choice that is always 1. Once a list has kOnlyListedNeeds, it is 1 only where the list says
// so, and the minimiser can remove it like any other choice.

#include "sim/choice/stream.h"

namespace pawl::sim {

/// In the stream of the plan.
inline constexpr const char* kOnlyListedNeeds = "only_listed_needs";
inline constexpr const char* kNeedsWarmup = "needs.warmup";
inline constexpr const char* kNeedsTime = "needs.time";
inline constexpr const char* kNeedsOperation = "needs.operation";

class Needs {
 public:
  Needs() = default;
  explicit Needs(Stream& plan) : are_listed_(plan.chance(kOnlyListedNeeds, 1)) {}

  bool are_listed() const { return are_listed_; }
  /// Only what is certain is the default.
  bool has(Stream& choices, const char* label) const {
    return choices.chance(label, are_listed_ ? 999'999 : 1'000'000);
  }

 private:
  bool are_listed_ = false;
};

}  // namespace pawl::sim
