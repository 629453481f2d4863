#pragma once
// In the default space a name is a key or a sequence, and a condition on the wrong kind sees nothing. This
// finds such conditions before a transaction is sent, and words the remedies for a name of the wrong kind.

#include <functional>
#include <optional>
#include <string>

#include "core/machine/operation.h"

namespace pawl::real::cli {

/// A WrongType error for the first condition that expects a value under a name of the other kind. Stops at a
/// read that fails.
std::optional<Error> find_condition_on_other_kind(
    const machine::Transaction& transaction, const std::function<machine::Outcome(machine::Query)>& read);

/// The error, with the commands to use instead if it is about a name of the other kind.
Error with_remedy(Error error);

}  // namespace pawl::real::cli
