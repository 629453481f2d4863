#pragma once
// The oracle every-request-is-answered. It watches the nodes and not the clients, whose timeouts and retries
// would hide a response that is late or missing.

#include <map>
#include <span>
#include <string>
#include <vector>

#include "sim/oracle/findings.h"
#include "sim/pawl/oracle/step_seen.h"
#include "sim/pawl/plan.h"

namespace pawl::sim {

class Responses {
 public:
  Responses(const Plan& plan, Findings& findings);

  void asked(NodeId node, ClientRef client);
  void answered(ClientRef client);
  /// `slow_time` is the sum of the slow steps of the node's process, including this one.
  void stepped(NodeId node, std::span<const GroupStep> groups, Duration slow_time);
  /// A crash breaks the connections, which ends the node's requests.
  void died(NodeId node);
  /// Every node is reachable again. From now on requests have a deadline.
  void faults_ended() { calm_since_ = findings_->now(); }

  /// After the last request: whether every request has its response, and no node counts one as pending.
  bool is_idle() const;
  /// Reports why that is not so.
  void report_busy() const;
  /// How long a request may take once the faults have ended.
  Duration limit() const { return limit_; }

 private:
  struct Pending {
    NodeId node;
    SimTime asked;
  };

  Findings* findings_;
  Duration limit_;
  SimTime calm_since_ = kSimNever;
  /// A slow step is a fault, and may come after all others have ended.
  SimTime slow_until_;
  std::vector<Duration> slow_times_;
  std::map<ClientRef, Pending> pending_;
  /// By node: the sum of its counters of pending requests and their bytes.
  std::vector<std::uint64_t> counted_;
};

}  // namespace pawl::sim
