#pragma once
// Checks the refusals that say nothing about the data, in one group: each must have its cause, and a node
// that knows the leader must name it or forward the request.

#include <cstdint>
#include <map>
#include <string_view>
#include <vector>

#include "core/node/group/group.h"
#include "sim/oracle/findings.h"
#include "sim/pawl/oracle/step_seen.h"

namespace pawl::sim {

class RefusalCauses {
 public:
  /// `options` are those of every node. Requests on keys meet more limits than this oracle knows, so
  /// `knows_all_limits` is false in runs that have them.
  RefusalCauses(std::uint32_t nodes, const node::Options& options, bool knows_all_limits, Findings& findings)
      : findings_(&findings), options_(options), knows_all_limits_(knows_all_limits), seen_(nodes + 1) {}

  /// A client's attempt comes to the node, and is in its next step.
  void asked(NodeId node, const node::FromClient& input);
  /// The node restarts, so its pending requests get no response.
  void booted(NodeId node, const node::Status& status);
  void stepped(const NodeStep& step);

 private:
  struct Attempt {
    NodeId node;
    node::Ask ask;
    bool forwards = false;
    /// The node's step that takes it up.
    std::uint64_t step = 0;
    /// `steps_` when it arrived.
    std::uint64_t arrived = 0;
  };
  /// What a node showed after its newest step.
  struct Seen {
    std::uint64_t steps = 0;
    Term term;
    NodeId leader;
    std::uint64_t waiting_requests = 0;
    std::uint64_t waiting_bytes = 0;
    std::uint64_t forwarded_bytes = 0;
    std::uint64_t lock_bytes = 0;
    std::uint64_t sequence_bytes = 0;
  };

  /// The last steps, of any node, in which each kind of limit can have been reached.
  struct Shortages {
    std::uint64_t queue_or_disk = 0;
    std::uint64_t locks = 0;
    std::uint64_t sequences = 0;
    /// A transaction across groups can make others wait until they are refused.
    std::uint64_t holds = 0;
  };

  void judge_refusal(const NodeStep& step, const Attempt& attempt, const node::ClientReply& reply);
  void judge_guidance(const NodeStep& step, const Attempt& attempt, const node::ClientReply& reply);
  bool may_be_full(const NodeStep& step) const;
  void note_shortages(const NodeStep& step);
  bool has_met_shortage(const Attempt& attempt) const;
  [[gnu::cold]] void wrong(std::string_view oracle, const Attempt& attempt, const machine::Outcome& outcome,
                           std::string_view why);

  Findings* findings_;
  node::Options options_;
  bool knows_all_limits_;
  /// By the reference of the client that waits.
  std::map<ClientRef, Attempt> waiting_;
  std::vector<Seen> seen_;
  /// Of all nodes together.
  std::uint64_t steps_ = 0;
  Shortages shortages_;
  bool has_any_node_retired_ = false;
};

}  // namespace pawl::sim
