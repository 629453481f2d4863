#pragma once
// The leader's admission for one step: checks each request, batches writes into entries and puts all queries
// behind one read barrier. It lives only for that step.

#include <cstdint>
#include <vector>

#include "core/machine/store/needed_values.h"
#include "core/node/group/backlog.h"
#include "core/node/group/disk_watch.h"
#include "core/node/group/leases.h"
#include "core/node/group/pending_requests.h"
#include "core/node/group/step_context.h"

namespace pawl::node {

class Proposer {
 public:
  Proposer(PendingRequests& pending, Leases& leases, const DiskWatch& disk, const Backlog& backlog)
      : pending_(pending), leases_(leases), disk_(disk), backlog_(backlog) {}

  /// Admits or refuses each of the step's arrivals. Call once.
  void admit(StepContext& ctx);

 private:
  /// The writes of the next entry.
  struct Draft {
    machine::RequestBatch requests;
    std::vector<Waiter> waiters;
    std::uint64_t bytes = 0;
    store::NeededValues needed;
  };

  void add_query(WaitingQuery query, StepContext& ctx);
  void add_write(Arrival& arrival, StepContext& ctx);
  void add_ephemeral(Arrival& arrival, StepContext& ctx);
  /// True if the write was refused.
  bool refuse_for_limits(const Arrival& arrival, std::uint64_t bytes, StepContext& ctx) const;
  bool refuse_for_disk_quota(const Arrival& arrival, StepContext& ctx) const;
  bool reserve_values(const Arrival& arrival, StepContext& ctx);
  void propose(StepContext& ctx);
  void begin_read(StepContext& ctx);
  std::uint64_t count_waiting() const;

  PendingRequests& pending_;
  Leases& leases_;
  const DiskWatch& disk_;
  const Backlog& backlog_;
  Draft draft_;
  std::vector<WaitingQuery> queries_;
  std::uint64_t ephemeral_calls_ = 0;
};

}  // namespace pawl::node
