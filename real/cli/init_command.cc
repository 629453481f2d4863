#include "real/cli/init_command.h"

#include <fmt/format.h>

#include <algorithm>
#include <chrono>
#include <optional>
#include <set>
#include <thread>
#include <utility>
#include <vector>

#include "real/base/clock.h"
#include "real/base/failure.h"
#include "real/cli/discovery.h"
#include "real/cli/member_calls.h"
#include "real/cli/output.h"

namespace pawl::real::cli {
namespace {

constexpr Duration kInitCallTime = seconds(2);
constexpr std::chrono::milliseconds kInitPause{100};

/// One run of the command. A node keeps the order only in memory, so each round repeats it.
class Initialization {
 public:
  Initialization(const Flags& flags, bool is_forced) : flags_(flags), discovery_(flags.endpoints) {
    request_.set_force(is_forced);
  }

  MemberAnswer run() {
    const Instant deadline = read_monotonic() + flags_.timeout;
    for (std::string shown;; std::this_thread::sleep_for(kInitPause)) {
      if (auto answer = round()) return *std::move(answer);
      if (read_monotonic() >= deadline) break;
      if (ordered_.empty() && std::exchange(shown, obstacle_) != obstacle_)
        write_error(fmt::format("pawl: waiting: {}\n", obstacle_));
    }
    if (ordered_.empty())
      return answer_of(flags_.format, kExitUnavailable, "nothing was changed: " + obstacle_);
    return answer_of(
        flags_.format, 2,
        "not done yet: the order was given, but the cluster does not serve; pawl status shows why");
  }

 private:
  std::optional<MemberAnswer> round() {
    std::vector<NodeAnswer> nodes = discovery_.collect(Discovery::Goal::AllMembers, kInitCallTime, {});
    obstacle_ = "no node responds";
    if (!nodes.empty() && !nodes.front().has_answered)
      obstacle_ += fmt::format(" ({}: {})", nodes.front().endpoint, nodes.front().trouble);
    std::erase_if(nodes, [](const NodeAnswer& it) { return !it.has_answered; });
    if (nodes.empty()) return std::nullopt;
    if (std::ranges::none_of(nodes, [](const NodeAnswer& it) { return it.status.awaits_init(); }))
      return conclusion(nodes);
    for (const NodeAnswer& node : nodes)
      if (auto refusal = node.status.awaits_init() ? order(node) : std::nullopt) return refusal;
    return std::nullopt;
  }

  /// Returns a refusal that waiting does not end.
  std::optional<MemberAnswer> order(const NodeAnswer& node) {
    const std::uint64_t id = node.status.node_id();
    v1::InitReply reply;
    const auto taken =
        call_member(node.route_to(id), kInitCallTime, "/pawl.v1.Cluster/Init", request_, reply);
    if (taken) {
      ordered_.insert(id);
      has_founded_ = has_founded_ || node.status.cluster_name().empty();
      administrator_ = reply.administrator();
      return std::nullopt;
    }
    const ErrorCode code = taken.error().code;
    obstacle_ = taken.error().detail;
    const bool is_denied = code == ErrorCode::Unauthenticated || code == ErrorCode::PermissionDenied;
    // Once the cluster has begun, it asks for an administrator whom it may not have logged yet.
    if (code == ErrorCode::InvalidArgument || (is_denied && !has_founded_))
      return answer_of(flags_.format, 1, "refused: " + obstacle_);
    return std::nullopt;
  }

  /// No node waits for the command any more.
  std::optional<MemberAnswer> conclusion(const std::vector<NodeAnswer>& nodes) const {
    if (ordered_.empty()) {
      const v1::StatusReply& status = nodes.front().status;
      return answer_of(
          flags_.format, 1,
          status.cluster_name().empty()
              ? fmt::format("refused: node {} creates no cluster: {}", status.node_id(), status.waiting())
              : fmt::format("refused: cluster {} exists already; nothing was changed",
                            status.cluster_name()));
    }
    const v1::StatusReply* ready = nullptr;
    for (const NodeAnswer& node : nodes) {
      if (!ordered_.contains(node.status.node_id())) continue;
      if (!node.status.ready()) return std::nullopt;
      ready = &node.status;
    }
    if (ready == nullptr) return std::nullopt;
    if (!has_founded_)
      return answer_of(flags_.format, 0, fmt::format("cluster {} serves again", ready->cluster_name()));
    return answer_of(flags_.format, 0,
                     fmt::format("created cluster {}; {}", ready->cluster_name(),
                                 administrator_.empty()
                                     ? "access control is off"
                                     : "access control is on, and its administrator is " + administrator_));
  }

  const Flags& flags_;
  Discovery discovery_;
  v1::InitRequest request_;
  /// The nodes that have taken the order.
  std::set<std::uint64_t> ordered_;
  bool has_founded_ = false;
  std::string administrator_;
  std::string obstacle_;
};

}  // namespace

MemberAnswer run_init(const Flags& flags, bool is_forced) { return Initialization(flags, is_forced).run(); }

}  // namespace pawl::real::cli
