#pragma once
// Checks that the writes which a node accepts for forwarding take effect in their order of arrival, or not at
// all. A Redis pipeline relies on this. It holds only on links that keep messages in order, as TCP does.
// A large write waits for the links, so only the requests of its own connection must stay behind it.

#include <cstdint>
#include <map>
#include <optional>
#include <set>
#include <string>
#include <tuple>

#include "core/node/effects.h"
#include "sim/oracle/findings.h"
#include "sim/pawl/oracle/committed_entry.h"

namespace pawl::sim {

class PipelineOrder {
 public:
  explicit PipelineOrder(Findings& findings) : findings_(&findings) {}

  /// A restart closes the node's connections, so it starts a new pipeline.
  void booted(NodeId node) { ++boots_[node]; }
  void asked(NodeId node, const node::FromClient& input);
  void answered(const node::ClientReply& reply);
  void committed(const CommittedEntry& entry);

 private:
  struct Pipeline {
    NodeId node;
    std::uint64_t boot = 0;
    /// Without one, the pipeline is all that the node has received.
    node::ConnectionId connection = node::kNoPipeline;
    auto operator<=>(const Pipeline&) const = default;
  };
  struct Position {
    Pipeline pipeline;
    std::uint64_t arrival = 0;
    /// It is large, or its connection has had a large write.
    bool may_wait = false;
  };
  struct Done {
    std::uint64_t arrival = 0;
    LogIndex index;
  };
  /// Arrival numbers of a claim's release and of its latest successful renewal.
  struct ClaimUse {
    std::uint64_t released = UINT64_MAX;
    std::uint64_t renewed = 0;
  };

  /// Returns the pipelines within which the request keeps its place.
  static std::vector<Pipeline> pipelines_of(const Position& position);
  void check_order(const CommittedEntry& entry, std::size_t at, const Pipeline& pipeline,
                   std::uint64_t arrival);
  void note_use(const Pipeline& pipeline, const std::string& lock, std::uint64_t token, ClaimUse use);

  Findings* findings_;
  std::map<NodeId, std::uint64_t> boots_;
  std::uint64_t arrivals_ = 0;
  /// Requests are recognised in the log by their idempotency key. Empty if the key was sent more than once.
  std::map<std::string, std::optional<Position>> by_key_;
  /// Renewals without a key may succeed without an entry, so only their responses show them.
  std::map<ClientRef, Position> renewals_;
  std::map<Pipeline, Done> latest_;
  std::set<Pipeline> with_large_writes_;
  std::map<std::tuple<Pipeline, std::string, std::uint64_t>, ClaimUse> claims_;
};

}  // namespace pawl::sim
