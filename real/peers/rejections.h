#pragma once
// Notices a peer whose messages this node rejects again and again. One rejection can be an accident on the
// network. Repeated ones mean that something never gets through, such as a snapshot that is sent anew each
// time.

#include <cstdint>
#include <map>
#include <string>
#include <string_view>
#include <vector>

#include "core/base/time.h"
#include "real/host/edge.h"

namespace pawl::real {

class Rejections {
 public:
  void add(NodeId peer, std::string_view reason, Instant now);
  /// The peers with at least three rejections in a row, for as long as another one is to be expected.
  std::vector<RejectedPeer> repeated(Instant now) const;

 private:
  struct Series {
    std::uint64_t count = 0;
    std::string reason;
    Instant last_at;
    /// Between the last two.
    Duration interval;
  };

  std::map<NodeId, Series> series_;
};

}  // namespace pawl::real
