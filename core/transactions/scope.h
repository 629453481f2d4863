#pragma once
// Which keys a script uses. Its commands are translated as if on the default space, and then moved here.

#include <expected>
#include <functional>
#include <string>

#include "core/transactions/optimistic.h"

namespace pawl::transactions {

inline constexpr const char* kScopeHasNoSequences =
    "a script on a named space or on ephemeral keys cannot use sequences";

struct Scope {
  using Read = std::function<machine::Outcome(machine::Query)>;

  std::string space{};
  bool ephemeral = false;

  /// Only this scope has sequences.
  bool is_default() const { return space.empty() && !ephemeral; }
  /// As Optimistic::run(). Outside the default scope, taking numbers increments a key.
  std::expected<machine::StepAnswer, Error> run(Optimistic& work, const machine::Step& step, WallTime now,
                                                const Read& read) const;
  /// Optimistic knows only persistent keys. This gives its work the scope's durability.
  machine::Transaction outgoing(machine::Transaction work) const;
};

}  // namespace pawl::transactions
