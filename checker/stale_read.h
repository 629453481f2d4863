#pragma once
// Recognises a stale read or a lost write in the counterexample of a register, whichever procedure found it.

#include "checker/check.h"

namespace pawl::checker {

/// Rewrites the reason of a violation if its counterexample contains a read that is certainly stale, or ends
/// with a failed cas that missed a write.
void name_stale_read(const History& history, Members members, const CheckOptions& options, PartResult& part);

}  // namespace pawl::checker
