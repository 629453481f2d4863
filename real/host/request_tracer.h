#pragma once
// Follows clients' requests from their arrival to their response, for Activity and DeletionLog. Belongs to
// the loop's thread.

#include <cstdint>
#include <vector>

#include "real/host/activity.h"
#include "real/host/deletion_log.h"
#include "real/host/meter.h"
#include "real/host/waiters.h"

namespace pawl::real {

class RequestTracer {
 public:
  RequestTracer(const Meter& meter, Activity& activity, DeletionLog& deletions)
      : meter_(meter), activity_(activity), deletions_(deletions) {}

  /// `slot` is a small number that no other pending request has.
  void begin(std::size_t slot, Origin origin, const node::Ask& ask, Instant arrived_at);
  /// The node takes it up.
  void admit(std::size_t slot, Instant now);
  void end(std::size_t slot, const machine::Outcome& outcome, Instant now);
  /// No request is pending.
  void free_memory() { std::vector<Trace>().swap(traces_); }

 private:
  struct Trace {
    /// Without a caller, the slot has no trace.
    RequestLabel label;
    bool waits = false;
    Instant arrived_at;
    Instant admitted_at;
    /// The meter's totals at the admission.
    Duration step_time;
    Duration disk_time;
    std::vector<Deletion> deletions;
  };

  bool has_trace(std::size_t slot) const { return slot < traces_.size() && traces_[slot].label.caller; }
  StageTimes times_of(const Trace& trace, Instant now) const;

  const Meter& meter_;
  Activity& activity_;
  DeletionLog& deletions_;
  /// By slot. A trace keeps its memory for the next request.
  std::vector<Trace> traces_;
};

}  // namespace pawl::real
