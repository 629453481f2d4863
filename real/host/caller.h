#pragma once
// The client behind a request.

#include <atomic>
#include <memory>
#include <string>
#include <string_view>

#include "core/node/ask.h"

namespace pawl::real {

struct Caller {
  /// "IP:PORT"
  std::string address;
  /// Empty while access control is off.
  std::string user;
  node::ConnectionId pipeline = node::kNoPipeline;
  /// As in RequestLabel, for a caller that stands for one call.
  std::string_view command{};
};
/// Null for the node's own requests.
using CallerPtr = std::shared_ptr<const Caller>;

/// For a connection or stream whose requests keep their order. Two that get the same ID only wait for each
/// other more than necessary.
inline node::ConnectionId new_pipeline() {
  static std::atomic<node::ConnectionId> count = 0;
  return node::kNoPipeline + 1 + count++ % (node::kMixesReadsAndWrites / 2);
}

}  // namespace pawl::real
