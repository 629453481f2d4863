#pragma once
// The leader's side of a ReadRound: gives followers their read indexes, and has the voters confirm its term.

#include <list>
#include <span>

#include "core/node/group/step_context.h"

namespace pawl::node {

/// Any member's response to a leader.
void answer_term_check(const raft::Raft& raft, NodeId from, const TermCheck& check, ReadMail& mail);
/// False if the request needs a read barrier, and so a step of the group.
bool answer_index_request(const raft::Raft& raft, NodeId from, const IndexRequest& request, ClusterTime time,
                          ReadMail& mail);

class ReadIndexes {
 public:
  /// For a request that answer_index_request() has not answered.
  void begin(NodeId from, const IndexRequest& request, StepContext& ctx);
  /// Call after the step's last barrier has begun.
  static void ask_voters(StepContext& ctx);
  /// Also refuses the requests of a term that this node no longer leads.
  void respond(std::span<const raft::ReadReady> ready, StepContext& ctx);

  bool has_waiting() const { return !waiting_.empty(); }

 private:
  struct Waiting {
    raft::ReadTicket ticket;
    NodeId from;
    IndexRequest request;
  };

  /// In the order of their tickets.
  std::list<Waiting> waiting_;
};

}  // namespace pawl::node
