#pragma once
// Runs the checks of this directory on the steps of all nodes. Reports are checked in every step. Copies,
// hashes and orders cost more, so they are sampled, and only in runs with Plan::forks. Nothing here draws a
// choice.

#include <cstdint>
#include <map>
#include <string>
#include <string_view>
#include <utility>
#include <vector>

#include "sim/pawl/audit/reports.h"
#include "sim/pawl/system.h"

namespace pawl::sim {

class NodeAudit {
 public:
  NodeAudit(const Plan& plan, Findings& findings)
      : plan_(&plan), findings_(&findings), reports_(plan.hosts) {}

  void booted(HostId host, const PawlNode& node);
  void stepped(const StepSeen<Pawl>& step);
  void asked(const node::Ask& ask);

 private:
  void read_messages(const StepSeen<Pawl>& step);
  void check_timer(const StepSeen<Pawl>& step, GroupId id);
  void check_divergence(const StepSeen<Pawl>& step, GroupId id);
  void check_orders(const StepSeen<Pawl>& step);
  /// Ignores an empty `fault`.
  void report(std::string_view oracle, HostId host, GroupId group, const std::string& fault) const;

  const Plan* plan_;
  Findings* findings_;
  /// By host and group.
  std::vector<std::vector<GroupReports>> reports_;
  /// The highest index for which each host has sent a digest, in any of its lives.
  std::map<std::pair<HostId, GroupId>, LogIndex> digests_sent_;
  /// The latest membership whose orders were checked.
  raft::Configuration members_;
  // For sampling.
  std::uint64_t memberships_ = 0;
  std::uint64_t timer_weight_ = 0;
  std::uint64_t digests_ = 0;
  std::uint64_t asks_ = 0;
};

}  // namespace pawl::sim
