#pragma once
// Reports how much of its pooled limits (core/node/pools.h) a node uses.

#include <vector>

#include "core/node/node.h"
#include "real/base/log.h"
#include "real/host/edge.h"

namespace pawl::real {

std::vector<Fill> limit_usage(const node::Node& node, const node::Options& options);

/// Warns, at most once a minute, while idempotency records are evicted before their retention time is over.
class RetentionWatch {
 public:
  void check(const node::Node& node, Duration retention, Instant now, const Log& log);

 private:
  Instant check_at_;
  std::uint64_t evictions_ = 0;
};

}  // namespace pawl::real
