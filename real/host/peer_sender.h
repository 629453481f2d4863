#pragma once
// Encodes a node's messages and hands them to the connections, some of them later (thrift.h,
// large_replies.h). Belongs to the loop's thread.

#include <vector>

#include "core/node/node.h"
#include "core/wire/entry_cache.h"
#include "core/wire/frame.h"
#include "real/base/log.h"
#include "real/host/large_replies.h"
#include "real/host/mail.h"
#include "real/host/thrift.h"

namespace pawl::real {

class PeerSender {
 public:
  PeerSender(const wire::FrameOrigin& origin, const node::Node& node, wire::EntryCache& cache, const Log& log)
      : origin_(origin), node_(node), cache_(cache), log_(log) {}

  /// Large responses that cannot leave by `expiry` are dropped.
  void send(std::vector<node::Envelope>& envelopes, Mail& mail, Instant now, Instant expiry);
  void send_due(Mail& mail, Instant now);
  /// Does not look at the node, so it may run during a step.
  void send_pulse(const node::Pulse& pulse, NodeId to, Mail& mail);
  Instant wake_at(Instant now) const;
  bool has_responses() const { return !large_replies_.empty(); }

 private:
  void encode(const std::vector<node::Envelope>& envelopes, Mail& mail, Instant now);

  wire::FrameOrigin origin_;
  const node::Node& node_;
  wire::EntryCache& cache_;
  Log log_;
  Thrift thrift_;
  LargeReplies large_replies_;
};

}  // namespace pawl::real
