#pragma once
// Recognises a stale read in the counterexample of a register, whichever procedure found it.

#include "checker/check.h"

namespace pawl::checker {

/// Rewrites the reason of a violation if its counterexample contains a read that is certainly stale.
void name_stale_read(const History& history, Members members, const CheckOptions& options, PartResult& part);

}  // namespace pawl::checker
