#pragma once
// Runs several scripts one after another on one optimistic transaction, so that they share its reads and its
// commit. Each sees the writes of those before it, whichever names it uses.
//
// Watchers must see each script's version of a key under a revision of its own. A batch within one group
// starts a new revision for each script that writes. Any other batch has a single revision, so its scripts
// write different keys; sequences have no versions, and all of them may use the same.

#include <cstdint>
#include <expected>
#include <functional>
#include <span>
#include <string>
#include <vector>

#include "core/transactions/rerun.h"

namespace pawl::transactions {

struct BatchedScript {
  /// Runs the script on the given transaction, and reads through the given backend. It leaves
  /// Draft::transaction empty. The last argument is true if no script is before it in that transaction.
  std::function<Draft(Optimistic&, Backend&, bool)> run;
  /// The keys that it has declared. They are hints; it may use any.
  std::vector<std::string> keys{};
};

/// Returns the results of the first scripts, at least one. The others have changed nothing. `job` describes
/// the first script and has no `run`. With several scripts it has no idempotency key and watches nothing, and
/// Committed::timestamp is that of the first revision.
///
/// If the commit is refused, it commits ever smaller parts until it has found the script that is at fault.
std::vector<std::expected<Committed, Error>> run_batch(Rerun job, std::span<const BatchedScript> scripts,
                                                       std::uint64_t groups, Backend& backend);

}  // namespace pawl::transactions
