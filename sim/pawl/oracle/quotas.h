#pragma once
// Judges that sequences and locks take no more memory than they may: who leads takes nothing new once they
// have reached their quota. What the nodes count of it is held against each other (Oracles::check_state),
// since whoever starts again counts anew.

#include <cstdint>
#include <set>
#include <string>
#include <string_view>
#include <vector>

#include "core/machine/operation.h"
#include "core/machine/quota.h"
#include "sim/oracle/findings.h"
#include "sim/pawl/oracle/step_seen.h"

namespace pawl::sim {

/// Whether the request may add a sequence, or a claim on a lock.
bool may_add_sequence(const machine::Operation& operation);
bool may_add_claim(const machine::Operation& operation);

/// Whether it makes the data larger for certain. A request with an idempotency key may be a retry.
bool is_growing_set(const machine::Request& request, const machine::StateMachine& state);

class Quotas {
 public:
  /// `quota` is that of every node. If nodes evict values, it does not limit those that can stay on disk.
  Quotas(std::uint32_t nodes, const machine::Quota& quota, Findings& findings, bool evicts = false)
      : quota_(quota), evicts_(evicts), findings_(&findings), applied_(nodes + 1) {}

  void booted(NodeId node, LogIndex applied) { applied_[node.value] = applied; }
  void stepped(const NodeStep& step);

 private:
  std::uint64_t resident_bytes(const NodeStep& step) const;
  void look_at(const NodeStep& step, const machine::Request& request);
  void object(const NodeStep& step, std::string_view what, std::uint64_t is, std::uint64_t most) const;

  machine::Quota quota_;
  bool evicts_;
  Findings* findings_;
  /// Of each node after its newest step.
  std::vector<LogIndex> applied_;
  /// Under which such requests were written: who asks again for an answer is let in whatever room there is.
  std::set<std::string> keys_;
};

}  // namespace pawl::sim
