#pragma once
// Checks that the responses on one connection never go back: each shows at least what the earlier ones on the
// same partition key showed. It judges plain reads and writes of single keys, by where the versions that they
// name stand in the model's serial order.

#include <cstdint>
#include <map>
#include <set>
#include <string>
#include <tuple>

#include "core/node/effects.h"
#include "sim/oracle/findings.h"
#include "sim/pawl/store/key_history.h"

namespace pawl::sim {

class ReplyOrder {
 public:
  explicit ReplyOrder(Findings& findings) : findings_(&findings) {}

  /// A restart closes the node's connections.
  void booted(NodeId node);
  void asked(NodeId node, const node::FromClient& input);
  /// `keys` has every write that the response can show.
  void answered(const node::ClientReply& reply, const model::KeyHistory& keys);

 private:
  /// A node, a connection and a partition key.
  using PipelineId = std::tuple<NodeId, node::ConnectionId, std::string>;

  struct Pipeline {
    /// The arrival numbers of the requests without a response.
    std::set<std::uint64_t> reads{};
    std::set<std::uint64_t> writes{};
    /// The latest places in the serial order that responses have shown.
    std::uint64_t shown_by_reads = 0;
    std::uint64_t shown_by_writes = 0;
  };

  struct Call {
    PipelineId pipeline;
    model::KeyName key;
    std::uint64_t arrival = 0;
  };

  void report(const Call& call, const node::ClientReply& reply, const char* fault) const;

  Findings* findings_;
  std::uint64_t arrivals_ = 0;
  std::map<ClientRef, Call> calls_;
  std::map<PipelineId, Pipeline> pipelines_;
};

}  // namespace pawl::sim
