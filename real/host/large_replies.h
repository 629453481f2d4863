#pragma once
// Responses with large values, on their way to the nodes that forwarded the requests. A few kilobytes of
// reads can ask for gigabytes. While a response waits here it shares its values with the table; it is encoded
// only when its connection has room. To the core, this is a slow network.

#include <cstddef>
#include <deque>
#include <functional>
#include <map>
#include <vector>

#include "core/node/effects.h"

namespace pawl::real {

class LargeReplies {
 public:
  /// Takes out the large responses beyond the first megabyte. Nobody waits for them after `deadline`.
  void take_from(node::Envelope& envelope, Instant deadline);
  /// The responses that fit now, given the unsent bytes of each connection.
  std::vector<node::Envelope> take_due(Instant now, const std::function<std::size_t(NodeId)>& unsent_bytes);
  bool empty() const { return waiting_.empty(); }

 private:
  struct Reply {
    GroupId group;
    node::PeerMessage message;
    std::size_t bytes = 0;
    Instant deadline;
  };

  std::map<NodeId, std::deque<Reply>> waiting_;
};

}  // namespace pawl::real
