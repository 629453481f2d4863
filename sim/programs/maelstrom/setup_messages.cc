#include "sim/programs/maelstrom/setup_messages.h"

#include <algorithm>

#include "sim/programs/base/json.h"

namespace pawl::sim::external {
namespace {

/// `low` is less than `high`.
bool are_neighbours(std::string_view topology, std::uint32_t low, std::uint32_t high,
                    std::uint32_t node_count) {
  if (topology == "total") return true;
  if (topology == "line") return high == low + 1;
  if (topology.starts_with("tree")) {
    const std::uint32_t children = topology == "tree" ? 2 : static_cast<std::uint32_t>(topology.back() - '0');
    return (high - 1) / children == low;
  }
  std::uint32_t side = 1;
  while (side * side < node_count) ++side;
  return high == low + side || (high == low + 1 && high % side != 0);
}

}  // namespace

Message init_message(std::uint32_t node, std::uint32_t node_count) {
  Json names = Json::array();
  for (std::uint32_t each = 0; each < node_count; ++each) names.push_back(node_name(each));
  return make_message(std::string(kSetupClient), node_name(node),
                      {{"type", "init"}, {"msg_id", 1}, {"node_id", node_name(node)}, {"node_ids", names}});
}

Message topology_message(std::string_view topology, std::uint32_t node, std::uint32_t node_count) {
  Json neighbours = Json::object();
  for (std::uint32_t one = 0; one < node_count; ++one) {
    Json& list = neighbours[node_name(one)] = Json::array();
    for (std::uint32_t other = 0; other < node_count; ++other)
      if (one != other && are_neighbours(topology, std::min(one, other), std::max(one, other), node_count))
        list.push_back(node_name(other));
  }
  return make_message(std::string(kSetupClient), node_name(node),
                      {{"type", "topology"}, {"msg_id", 2}, {"topology", neighbours}});
}

}  // namespace pawl::sim::external
