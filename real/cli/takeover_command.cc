#include "real/cli/takeover_command.h"

#include <fmt/format.h>
#include <fmt/ranges.h>

#include <algorithm>
#include <chrono>
#include <optional>
#include <thread>

#include "real/base/clock.h"
#include "real/base/failure.h"
#include "real/cli/discovery.h"
#include "real/cli/member_calls.h"

namespace pawl::real::cli {
namespace {

constexpr Duration kTakeoverCallTime = seconds(2);
/// The node asks the old nodes for three seconds, whatever --timeout says.
constexpr Duration kTakeoverTimeMin = seconds(10);
/// Old nodes that run respond within this time.
constexpr Duration kTakeoverResponseTime = seconds(2);
constexpr std::chrono::milliseconds kTakeoverPause{500};

/// A node that serves, and always the same one, because only that node knows how long it has asked.
std::optional<Route> takeover_route(Discovery& discovery) {
  std::optional<Route> route;
  for (const NodeAnswer& node : discovery.collect(Discovery::Goal::AllMembers, kTakeoverCallTime, {}))
    if (node.has_answered && node.status.waiting().empty() &&
        (!route || node.status.node_id() < route->member))
      route = node.route_to(node.status.node_id());
  return route;
}

std::string takeover_result(const Route& route) {
  v1::StatusReply status;
  for (const Instant until = read_monotonic() + kTakeoverResponseTime;;
       std::this_thread::sleep_for(kTakeoverPause)) {
    if (!call_member(route, kTakeoverCallTime, "/pawl.v1.Cluster/Status", v1::StatusRequest(), status))
      return "the old cluster is declared replaced; pawl health shows whether its nodes know that";
    if (!status.awaits_takeover()) return "the old cluster is replaced, and none of its nodes serves";
    if (read_monotonic() >= until)
      return fmt::format("the old cluster is declared replaced; this cluster keeps calling {} to tell them",
                         fmt::join(status.untold_addresses(), ", "));
  }
}

}  // namespace

MemberAnswer run_takeover(const Flags& flags, const MemberCommand& command) {
  v1::TakeOverRequest request;
  for (const std::string& address : command.old_addresses) request.add_addresses(address);
  request.set_force(command.is_forced);
  request.set_forget(command.forgets);
  Discovery discovery(flags.endpoints);
  std::string obstacle = "no node that serves responds";
  for (const Instant deadline = read_monotonic() + std::max(flags.timeout, kTakeoverTimeMin);
       read_monotonic() < deadline; std::this_thread::sleep_for(kTakeoverPause)) {
    const std::optional<Route> route = takeover_route(discovery);
    if (!route) continue;
    v1::TakeOverReply reply;
    const auto taken = call_member(*route, kTakeoverCallTime, "/pawl.v1.Cluster/TakeOver", request, reply);
    if (taken)
      return answer_of(flags.format, 0,
                       command.forgets ? "the old nodes count as gone for good" : takeover_result(*route));
    obstacle = taken.error().detail;
    const ErrorCode code = taken.error().code;
    if (code == ErrorCode::InvalidArgument || code == ErrorCode::Unauthenticated ||
        code == ErrorCode::PermissionDenied || code == ErrorCode::Unsupported)
      return answer_of(flags.format, 1, "refused: " + obstacle);
  }
  return answer_of(flags.format, kExitUnavailable, "not done: " + obstacle);
}

std::string takeover_warning(const v1::StatusReply& status) {
  if (!status.awaits_takeover()) return {};
  constexpr const char* kIfGone = "if they are gone for good, run `pawl takeover --forget`";
  if (status.untold_addresses().empty())
    return fmt::format(
        "this cluster was restored, and the old nodes would serve again if they returned: run `pawl "
        "takeover` "
        "with their peer addresses; {}",
        kIfGone);
  return fmt::format("this cluster was restored, and the old nodes at {} have not been told: {}; {}",
                     fmt::join(status.untold_addresses(), ", "),
                     status.takeover_declared() ? "it keeps calling them" : "run `pawl takeover`", kIfGone);
}

}  // namespace pawl::real::cli
