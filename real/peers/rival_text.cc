#include "real/peers/rival_text.h"

#include <fmt/format.h>
#include <fmt/ranges.h>

#include <algorithm>
#include <vector>

#include "core/base/plural.h"
#include "core/machine/sequences/sequence.h"
#include "core/recovery/lost_writes.h"

namespace pawl::real {
namespace {

std::string issued_text(const recovery::Issued& issued, WallTime now) {
  std::vector<std::string> parts;
  if (issued.grants_locks) parts.push_back(fmt::format("fencing tokens up to {}", issued.highest_token));
  if (issued.running_sequences != 0)
    parts.push_back(
        fmt::format("values of {} (see this node's log)", quantity(issued.running_sequences, "sequence")));
  if (parts.empty())
    return "The restored cluster has issued no fencing token and no sequence value; keys that were written "
           "to it are only in its own data directories";
  parts.push_back(fmt::format("key revisions up to {}", issued.highest_revision));
  // Without an epoch, a recovery continues from the clock.
  const std::uint64_t highest = std::max(issued.highest_token, issued.highest_revision);
  const bool is_ahead = std::cmp_greater(highest, machine::microsecond_of(now + seconds(5)));
  return fmt::format(
      "The restored cluster may have issued {}. If you keep the other cluster, it must continue above those: "
      "stop its nodes and run `pawld recover --stale{} --into NEW-DIR --members LIST DIR...` on their data "
      "directories, which raises its tokens and suspends its sequences and locks",
      fmt::join(parts, ", "),
      is_ahead ? fmt::format(" --epoch {}", (highest >> recovery::kEpochShift) + 1) : "");
}

}  // namespace

std::string yield_text(const std::vector<NodeId>& running, const identity::KnownCluster& known,
                       const recovery::Issued& issued, WallTime now) {
  if (!known.replaced_by.empty())
    return fmt::format(
        "this cluster was replaced by cluster {}, which was restored from its data and has taken over. This "
        "node's data directory is intact. To fail back, restore a backup of that cluster here. To discard "
        "that "
        "cluster instead, stop it for good, and run `pawld recover --stale` on the directories here, or "
        "`pawl "
        "init --force` if it has issued no number",
        known.replaced_by);
  std::vector<std::uint64_t> nodes;
  nodes.reserve(running.size());
  for (const NodeId node : running) nodes.push_back(node.value);
  std::string cause;
  if (running.empty())
    cause = fmt::format(
        "this node was restored, and has yielded to cluster {}, which is silent now but may have "
        "newer writes",
        known.yielded_to);
  else if (known.yielded_to == known.source)
    cause = fmt::format(
        "this node was restored from cluster {}, which still runs on nodes {} and has lost no write",
        known.source, fmt::join(nodes, ", "));
  else
    cause = fmt::format("this node was restored, and cluster {} runs on nodes {} at its members' addresses",
                        known.yielded_to, fmt::join(nodes, ", "));
  return fmt::format(
      "{}. To keep that cluster, stop this node and start it with an empty data directory. To keep the "
      "restored one, do that with the other cluster's nodes, and then run `pawl init --force`. {}",
      cause, issued_text(issued, now));
}

}  // namespace pawl::real
