#pragma once
// Compacts the space without a client's request. Nodes need no coordination: a repeated compaction is
// refused.

#include <deque>

#include "real/edges/etcd/context.h"
#include "real/edges/etcd/settings.h"

namespace pawl::real::etcd {

class AutoCompaction {
 public:
  void set_retention(const HistoryRetention& retention) { retention_ = retention; }
  bool is_due(Instant now) const;
  /// One at a time.
  Task<Status> run(Backend& backend);

 private:
  /// The space had reached the revision by then.
  struct Sample {
    Instant at;
    std::uint64_t revision = 0;
  };

  /// 0 if all history must stay.
  std::uint64_t oldest_needed(const Sample& latest);

  HistoryRetention retention_;
  std::deque<Sample> samples_;
  Instant ran_at_;
};

}  // namespace pawl::real::etcd
