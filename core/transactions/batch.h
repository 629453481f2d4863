#pragma once
// Runs several scripts one after another on one optimistic transaction, so that they share its reads and its
// commit. A transaction leaves one version of a key, and watchers must see each script's. So the scripts of a
// batch write different keys; sequences have no versions, and all of them may use the same.

#include <expected>
#include <functional>
#include <span>
#include <vector>

#include "core/transactions/rerun.h"

namespace pawl::transactions {

/// Runs a script on the given transaction. Draft::transaction is all of that, with the earlier scripts' work.
using BatchedScript = std::function<Draft(Optimistic&)>;

/// Returns the results of the first scripts, at least one. The others have changed nothing. `job` describes
/// the first script and has no `run`. With several scripts it has no idempotency key and watches nothing.
std::vector<std::expected<Committed, Error>> run_batch(Rerun job, std::span<const BatchedScript> scripts,
                                                       Backend& backend);

}  // namespace pawl::transactions
