#pragma once
// Reads several names at one instant without writing to any log. It reads their revisions, then their values.
// If nothing changed, the values all held between the two rounds; otherwise a transaction reads them.
// One change is invisible: a sequence that is both created and removed by SEQ.DELETE between the rounds.

#include "core/machine/operation.h"
#include "real/edges/resp/continuation.h"

namespace pawl::real::resp {

/// Whether the request is only a list of key reads, and short enough to submit them in one turn.
bool can_read_twice(const machine::Request& request);

/// Requires can_read_twice(). `single.then` gets the outcome that the request would have had.
void read_twice(Asks& asks, Single single, machine::Request request);

}  // namespace pawl::real::resp
