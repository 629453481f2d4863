#pragma once
// The oracles that look after every step. They know the nodes only from outside: their effects, their status,
// their disks.

#include <cstdint>
#include <map>
#include <optional>
#include <span>
#include <vector>

#include "core/node/group/group.h"
#include "sim/oracle/findings.h"
#include "sim/pawl/oracle/attention.h"
#include "sim/pawl/oracle/bounds.h"
#include "sim/pawl/oracle/claims_kept.h"
#include "sim/pawl/oracle/election.h"
#include "sim/pawl/oracle/lease_bound.h"
#include "sim/pawl/oracle/lease_grace.h"
#include "sim/pawl/oracle/lease_promises.h"
#include "sim/pawl/oracle/log_book.h"
#include "sim/pawl/oracle/member_changes.h"
#include "sim/pawl/oracle/pipeline_order.h"
#include "sim/pawl/oracle/promises.h"
#include "sim/pawl/oracle/quotas.h"
#include "sim/pawl/oracle/refusal_causes.h"
#include "sim/pawl/oracle/step_seen.h"

namespace pawl::sim {

/// Properties of the run that some guarantees depend on.
struct Assumptions {
  std::int64_t drift_ppm_max = 0;
  bool has_ordered_links = false;
  bool uses_store = false;
  SimTime keeps_leaders_from = kSimNever;
  bool has_archiver = false;
};

class Oracles {
 public:
  /// All of them judge one group. `options` are those of every node.
  Oracles(std::uint32_t nodes, const node::Options& options, const Beginning& beginning, Findings& findings,
          GroupId group = kFirstGroup, Assumptions assumptions = {});

  /// The node starts from its disk. Called before its first step.
  void booted(NodeId node, std::uint64_t life, const node::Group& machine, const DiskImage& image);
  /// A client's request or query comes to the node, and is in its next step.
  void asked(NodeId node, const node::FromClient& input);
  /// Called after every step, before its effects are performed.
  void stepped(const NodeStep& step, std::span<const DiskImage* const> disks);
  /// StoreOracle reports each request that has run, and what happened to locks.
  void executed(const CommittedEntry& entry) {
    leases_.committed(entry);
    grace_.committed(logs_, entry);
    lease_bound_.committed(logs_, entry, leases_);
    if (pipelines_) pipelines_->committed(entry);
  }
  /// Messages leave the node now.
  void leaving(NodeId from, NodeId to, const std::vector<node::PeerMessage>& messages,
               const DiskImage& image);

  /// Who came to lead, and when, in order.
  const std::vector<Election>& elections() const { return elections_; }
  /// The highest term of any node.
  Term newest_term() const;
  const LogBook& logs() const { return logs_; }
  std::uint64_t promise_count() const { return promises_.count(); }
  std::uint64_t digests_compared() const { return digests_compared_; }

 private:
  struct Seen {
    LogIndex applied;
    raft::Status raft;
    /// Not before the first step of a life.
    bool is_judged = false;
  };
  /// What a node holds after it applied an entry.
  struct State {
    Digest digest;
    /// What sequences and locks take of its memory, as it counts.
    std::uint64_t bytes = 0;
    /// It says that it holds nothing.
    bool is_hollow = false;
  };
  static State state_of(const node::Group& machine, const node::Status& status);
  void check_state(NodeId node, LogIndex applied, const State& state);
  void check_applied(const NodeStep& step);
  void check_alarm(const NodeStep& step, const raft::Event& event, std::span<const DiskImage* const> disks);
  bool has_changed(const NodeStep& step);
  void check_change(const NodeStep& step, std::span<const DiskImage* const> disks);
  void check_hybrid_times(const NodeStep& step);
  void check_invariants(const NodeStep& step);

  Findings* findings_;
  LogBook logs_;
  Promises promises_;
  RefusalCauses refusals_;
  Bounds bounds_;
  Quotas quotas_;
  ClaimsKept claims_;
  Attention attention_;
  LeasePromises leases_;
  LeaseGrace grace_;
  LeaseBound lease_bound_;
  MemberChanges member_changes_;
  /// Only where links are ordered.
  std::optional<PipelineOrder> pipelines_;
  std::vector<Election> elections_;
  std::vector<Seen> seen_;
  /// By node: the newest term in which it ran on a folder that was put back.
  std::map<std::uint64_t, Term> old_in_;
  LogIndex begin_;
  std::uint64_t room_least_bytes_;
  SimTime keeps_leaders_from_;
  /// By applied index, from that of the beginning on: the state of the first node that stood there.
  std::vector<std::optional<State>> states_;
  std::uint64_t digests_compared_ = 0;
};

}  // namespace pawl::sim
