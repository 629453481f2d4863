#include "sim/pawl/oracle/responses.h"

#include <fmt/format.h>

#include <algorithm>
#include <utility>

#include "sim/pawl/oracle/rules.h"

namespace pawl::sim {

/// A request may wait for elections, for the recovery of a hold, for its own timeout, and as a long poll.
Responses::Responses(const Plan& plan, Findings& findings)
    : findings_(&findings),
      limit_(plan.options.raft.election_timeout * 4 + plan.options.forward_timeout * 4 +
             plan.options.await_max),
      slow_times_(plan.hosts + 1),
      counted_(plan.hosts + 1) {}

void Responses::asked(NodeId node, ClientRef client) { pending_[client] = {node, findings_->now()}; }

void Responses::answered(ClientRef client) {
  const auto found = pending_.extract(client);
  if (!found || calm_since_ == kSimNever) return;
  const Duration taken = findings_->now() - std::max({found.mapped().asked, calm_since_, slow_until_});
  if (taken > limit_)
    findings_->violated(
        oracle::kResponse,
        fmt::format("node {} took {} ms without faults to respond to request {}; the limit is {} ms",
                    found.mapped().node.value, taken.ns / 1'000'000, client.value, limit_.ns / 1'000'000),
        "late");
}

void Responses::stepped(NodeId node, std::span<const GroupStep> groups, Duration slow_time) {
  if (const Duration step = slow_time - std::exchange(slow_times_[node.value], slow_time); step > Duration{})
    slow_until_ = std::max(slow_until_, findings_->now() + step);
  std::uint64_t sum = 0;
  for (const GroupStep& it : groups)
    sum += it.status.waiting_requests + it.status.waiting_bytes + it.status.forwarded_waiting +
           it.status.forwarded_bytes;
  counted_[node.value] = sum;
}

void Responses::died(NodeId node) {
  std::erase_if(pending_, [&](const auto& it) { return it.second.node == node; });
  counted_[node.value] = 0;
  slow_times_[node.value] = {};
}

bool Responses::is_idle() const { return pending_.empty() && std::ranges::max(counted_) == 0; }

void Responses::report_busy() const {
  if (!pending_.empty()) {
    const auto& [client, it] = *pending_.begin();
    return findings_->violated(oracle::kResponse,
                               fmt::format("node {} never responded to request {}, which arrived at {} ms",
                                           it.node.value, client.value, it.asked.ns / 1'000'000),
                               "missing");
  }
  findings_->violated(oracle::kAccounting,
                      fmt::format("node {} still counts pending requests, although all have their response",
                                  std::ranges::max_element(counted_) - counted_.begin()),
                      "pending");
}

}  // namespace pawl::sim
