#pragma once
// The oracle bounded-cost: the log entries, messages and bytes that a run without faults spends for each
// successful response, between its warm-up and its end.

#include <span>
#include <vector>

#include "core/node/effects.h"
#include "sim/oracle/findings.h"
#include "sim/pawl/oracle/step_seen.h"
#include "sim/pawl/plan.h"

namespace pawl::sim {

class Cost {
 public:
  static bool is_limited_by(const Plan& plan);

  Cost(const Plan& plan, Findings& findings) : plan_(&plan), findings_(&findings) {}

  void wrote(const node::Persist& persist, const raft::Status& status);
  void sent(NodeId from, std::span<const node::PeerMessage> messages);
  void answered(const node::ClientReply& reply);
  void judge() const;

  // For each 100 successful responses.
  std::uint64_t entries() const { return per_100(entries_); }
  std::uint64_t messages() const { return per_100(messages_); }
  std::uint64_t bytes() const { return per_100(bytes_); }

 private:
  bool is_counting() const;
  std::uint64_t per_100(std::uint64_t count) const;

  const Plan* plan_;
  Findings* findings_;
  std::uint64_t responses_ = 0;
  std::uint64_t entries_ = 0;
  std::uint64_t messages_ = 0;
  std::uint64_t bytes_ = 0;
};

}  // namespace pawl::sim
