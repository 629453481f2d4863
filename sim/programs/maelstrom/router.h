#pragma once
// Numbers the messages of a run, and finds the host or the client to which each goes.

#include <cstdint>
#include <map>
#include <optional>
#include <string>
#include <utility>

#include "sim/programs/workloads/message.h"
#include "sim/run/performance.h"
#include "sim/system/system.h"

namespace pawl::sim::external {

class MessageRouter {
 public:
  /// Neither is set for an answer that no client waits for. As in Maelstrom, that is ignored.
  struct Route {
    std::optional<HostId> host{};
    std::optional<RequestId> request{};
  };

  /// The host of the services follows those of the nodes. `performance` gets the counts of messages.
  MessageRouter(std::uint32_t node_count, Performance& performance)
      : node_count_(node_count), performance_(performance) {}

  /// A client's request has reached a node.
  void on_request(RequestId request, Message& message);
  /// A host sends it. Nothing if its destination is unknown.
  std::optional<Route> route(Message& message);
  std::uint64_t last_id() const { return last_id_; }

 private:
  std::uint32_t node_count_;
  Performance& performance_;
  std::uint64_t last_id_ = 0;
  /// Any node may answer a client, so open requests are found by the client's name and msg_id.
  std::map<std::pair<std::string, std::int64_t>, RequestId> requests_;
};

}  // namespace pawl::sim::external
