#pragma once
// The requests that a leader has admitted: writes wait for their entry, queries for their read barrier.

#include <cstdint>
#include <utility>
#include <vector>

#include "core/node/group/ephemeral_queue.h"
#include "core/node/group/query_responder.h"
#include "core/node/group/step_context.h"
#include "core/node/group/waiting.h"

namespace pawl::node {

class PendingRequests {
 public:
  /// Sets the term in which the following requests are admitted.
  void set_term(Term term) { term_ = term; }
  void add(WaitingEntry entry) { waiting_.add(std::move(entry)); }
  void add(WaitingReads reads) { waiting_.add(std::move(reads)); }
  EphemeralQueue& ephemeral() { return ephemeral_; }

  void on_applied(const raft::Entry& entry, std::vector<machine::Outcome>& outcomes, StepContext& ctx);
  void on_reads_ready(const std::vector<raft::ReadReady>& ready, QueryResponder& queries,
                      const Leases& leases, StepContext& ctx);
  void fail_if_leadership_lost(StepContext& ctx);

  bool has_entries() const { return waiting_.has_entries(); }
  bool has_reads() const { return waiting_.has_reads(); }
  std::uint64_t count() const { return waiting_.count() + ephemeral_.count(); }
  std::uint64_t bytes() const { return waiting_.bytes() + ephemeral_.bytes(); }

 private:
  Waiting waiting_;
  EphemeralQueue ephemeral_;
  Term term_;
};

}  // namespace pawl::node
