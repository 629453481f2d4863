#pragma once
// Checks every response against one model of the whole cluster.

#include <deque>

#include "sim/pawl/oracle/log_book.h"
#include "sim/pawl/oracle/step_seen.h"
#include "sim/pawl/plan.h"
#include "sim/pawl/store/ephemeral_oracle.h"
#include "sim/pawl/store/key_ages.h"
#include "sim/pawl/store/read_checks.h"
#include "sim/pawl/store/serial_order.h"
#include "sim/pawl/store/told_leases.h"

namespace pawl::sim {

class StoreOracle {
 public:
  StoreOracle(const Plan& plan, Findings& findings)
      : plan_(&plan),
        findings_(&findings),
        ephemeral_(plan, findings),
        key_ages_(plan, findings),
        leases_(findings),
        writes_(plan.options.retention.answer_bytes_max, findings),
        order_(plan.options, plan.beginning, writes_, findings),
        peak_bytes_(plan.options.groups) {}
  StoreOracle(const StoreOracle&) = delete;
  StoreOracle& operator=(const StoreOracle&) = delete;

  /// The node never responds to what it received before.
  void booted(NodeId node);
  void asked(NodeId node, ClientRef client, const node::Ask& ask, node::WhenNotLeader way);
  // For each step of a node, in this order.
  void stepped(NodeId node, WallTime wall, std::span<const GroupStep> groups);
  void committed(GroupId group, const LogBook& logs, const node::Status& status,
                 const SerialOrder::LockObserver& observe);
  void answered(NodeId node, const node::ClientReply& reply);

  /// For what only a client can see.
  void report(std::string_view oracle, const std::string& what) const { findings_->violated(oracle, what); }

  EphemeralOracle& ephemeral() { return ephemeral_; }
  const ToldLeases& leases() const { return leases_; }
  const SerialOrder& order() const { return order_; }
  std::uint64_t responses_checked() const { return responses_checked_; }
  std::uint64_t events_checked() const { return events_checked_; }

 private:
  struct Call {
    NodeId node;
    node::Ask ask;
    SimTime received;
    ReadStart start;
    std::size_t earlier_results = 0;
    bool is_valid = true;
  };
  ReadStart start_of(const machine::Query& query) const;
  std::string check(const Call& call, const machine::Outcome& response);
  std::string check_write(const Call& call, const machine::Outcome& response);
  bool may_exceed_quota(const machine::Request& request) const;
  std::string check_refusal(const machine::Outcome& response) const;
  void check_latency(const Call& call) const;

  const Plan* plan_;
  Findings* findings_;
  EphemeralOracle ephemeral_;
  KeyAges key_ages_;
  ToldLeases leases_;
  WriteChecks writes_;
  SerialOrder order_;
  std::map<ClientRef, Call> calls_;
  /// Each node's transactions across groups whose first Prepare or Probe has not appeared yet.
  std::map<NodeId, std::deque<machine::Request>> uncoordinated_;
  /// The most that each group has counted against the quotas.
  std::vector<std::uint64_t> peak_bytes_;
  std::uint64_t responses_checked_ = 0;
  std::uint64_t events_checked_ = 0;
};

}  // namespace pawl::sim
