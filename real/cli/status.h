#pragma once
// `pawl status`: how each node stands, as it says itself.

#include <grpcpp/channel.h>

#include <compare>
#include <memory>
#include <string>
#include <vector>

#include "core/base/time.h"
#include "core/wire/pawl.pb.h"
#include "real/cli/flags.h"

namespace pawl::real::cli {

/// Where to send a call, and which member is to serve it; 0 for whichever node receives it.
struct Route {
  std::string endpoint;
  std::uint64_t member = 0;
  /// The "ip:port" of one node, if the endpoint's host name stands for several.
  std::string target{};

  auto operator<=>(const Route&) const = default;
};

/// What one node said, or why it said nothing.
struct NodeAnswer {
  std::string endpoint;
  bool has_answered = false;
  v1::StatusReply status;
  std::string trouble;
  /// See Route.
  std::string target{};

  /// Through the node that was asked.
  Route route_to(std::uint64_t member) const { return {endpoint, member, target}; }
};

/// Calls fail if the channel does not connect within `patience`.
std::shared_ptr<grpc::Channel> open_route(const Route& route, Duration patience);

std::vector<NodeAnswer> ask_status(const std::vector<Route>& routes, Duration timeout,
                                   const v1::StatusRequest& request);
/// Asks all nodes of all endpoints at once and waits at most `timeout`.
std::vector<NodeAnswer> ask_status(const std::vector<std::string>& endpoints, Duration timeout,
                                   const v1::StatusRequest& request = {});

/// Who leads: the node that says so of itself in the highest term; 0 if none does.
std::uint64_t leader_of(const std::vector<NodeAnswer>& answers);

std::string render_status(Format format, const std::vector<NodeAnswer>& answers);

}  // namespace pawl::real::cli
