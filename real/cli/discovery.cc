#include "real/cli/discovery.h"

#include <algorithm>

#include "real/grpc/credentials.h"

namespace pawl::real::cli {
namespace {

bool has_responded(const std::vector<NodeAnswer>& answers, std::uint64_t member) {
  return std::ranges::any_of(
      answers, [&](const NodeAnswer& it) { return it.has_answered && it.status.node_id() == member; });
}

std::vector<Route> relayed_routes(const std::vector<NodeAnswer>& answers, Discovery::Goal goal) {
  std::vector<Route> routes;
  for (const NodeAnswer& answer : answers) {
    for (const v1::Member& member : answer.status.members()) {
      const bool is_wanted = goal == Discovery::Goal::AllMembers || member.id() == answer.status.leader_id();
      if (is_wanted && member.connected() && !has_responded(answers, member.id()) &&
          std::ranges::count(routes, member.id(), &Route::member) == 0)
        routes.push_back(answer.route_to(member.id()));
    }
  }
  return routes;
}

}  // namespace

std::vector<NodeAnswer> Discovery::collect(Goal goal, Duration timeout, const v1::StatusRequest& request) {
  std::vector<NodeAnswer> answers = ask_status(endpoints_, timeout, request);
  learn_addresses(answers);
  const auto extend = [&](const std::vector<Route>& routes) {
    if (routes.empty() || (goal == Goal::Leader && leader_of(answers) != 0)) return;
    for (NodeAnswer& answer : ask_status(routes, timeout, request)) {
      const std::string& cluster = answer.status.cluster_name();
      // A member that is being rebuilt names no cluster yet. A release that cannot relay responds for itself.
      if (answer.has_answered && (cluster == cluster_ || cluster.empty() || cluster_.empty()) &&
          !has_responded(answers, answer.status.node_id()))
        answers.push_back(std::move(answer));
    }
    learn_addresses(answers);
  };
  extend(relayed_routes(answers, goal));
  extend(direct_routes(answers));
  return answers;
}

void Discovery::learn_addresses(const std::vector<NodeAnswer>& answers) {
  for (const NodeAnswer& answer : answers) {
    if (cluster_.empty()) cluster_ = answer.status.cluster_name();
    if (answer.status.cluster_name() != cluster_) continue;
    for (const v1::Member& member : answer.status.members())
      if (!member.grpc_address().empty()) advertised_[member.id()] = member.grpc_address();
  }
}

std::vector<Route> Discovery::direct_routes(const std::vector<NodeAnswer>& answers) const {
  std::vector<Route> routes;
  for (const auto& [member, address] : advertised_)
    if (!has_responded(answers, member) && std::ranges::count(endpoints_, address) == 0 &&
        api::check_login({address}))
      routes.push_back({address});
  return routes;
}

const v1::StatusReply* follower_of_unreachable_leader(const std::vector<NodeAnswer>& answers) {
  for (const NodeAnswer& answer : answers)
    for (const v1::Member& member : answer.status.members())
      if (member.id() == answer.status.leader_id() && member.connected() &&
          !has_responded(answers, member.id()))
        return &answer.status;
  return nullptr;
}

}  // namespace pawl::real::cli
