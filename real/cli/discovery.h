#pragma once
// Collects the status of members, starting from the configured endpoints. Other members are asked through a
// node that responded, and failing that at their advertised addresses.

#include <cstdint>
#include <map>
#include <string>
#include <utility>
#include <vector>

#include "real/cli/status.h"

namespace pawl::real::cli {

class Discovery {
 public:
  enum class Goal : std::uint8_t { Leader, AllMembers };

  explicit Discovery(std::vector<std::string> endpoints) : endpoints_(std::move(endpoints)) {}

  /// `timeout` applies to each of up to three rounds. To reach a node again, use a Route with its answer's
  /// endpoint and its ID.
  std::vector<NodeAnswer> collect(Goal goal, Duration timeout, const v1::StatusRequest& request);

 private:
  void learn_addresses(const std::vector<NodeAnswer>& answers);
  std::vector<Route> direct_routes(const std::vector<NodeAnswer>& answers) const;

  std::vector<std::string> endpoints_;
  /// From the first endpoint that named its cluster. An advertised address can lead to another cluster.
  std::string cluster_;
  /// By member ID. Kept between calls, because a command may remove the only configured node.
  std::map<std::uint64_t, std::string> advertised_;
};

/// The status of a follower whose leader is connected to it but is not among `answers`; null if there is
/// none.
const v1::StatusReply* follower_of_unreachable_leader(const std::vector<NodeAnswer>& answers);

}  // namespace pawl::real::cli
