#include "sim/pawl/oracle/cost.h"

#include <fmt/format.h>

#include <algorithm>

#include "core/wire/entry_cache.h"
#include "core/wire/frame.h"
#include "sim/pawl/oracle/rules.h"

namespace pawl::sim {

bool Cost::is_limited_by(const Plan& plan) {
  const ServiceLevels& it = plan.service;
  return it.entries_per_100 != 0 || it.messages_per_100 != 0 || it.peer_bytes_per_100 != 0;
}

void Cost::wrote(const node::Persist& persist, const raft::Status& status) {
  if (is_counting() && status.role == raft::Role::Leader) entries_ += persist.log.append.size();
}

void Cost::sent(NodeId from, std::span<const node::PeerMessage> messages) {
  if (!is_counting()) return;
  ++messages_;
  wire::EntryCache cache(kFrameBytesMax);
  for (const std::string& frame : wire::encode_envelopes({ClusterId{1}, from}, messages, cache))
    bytes_ += frame.size();
}

void Cost::answered(const node::ClientReply& reply) {
  if (is_counting() && reply.outcome) ++responses_;
}

void Cost::judge() const {
  const auto check = [&](std::string_view what, std::uint64_t spent, std::uint64_t limit) {
    if (limit != 0 && spent > limit)
      findings_->violated(oracle::kCost,
                          fmt::format("100 responses cost {} {}; the limit is {}", spent, what, limit),
                          std::string(what));
  };
  check("log entries", entries(), plan_->service.entries_per_100);
  check("messages", messages(), plan_->service.messages_per_100);
  check("bytes between nodes", bytes(), plan_->service.peer_bytes_per_100);
}

bool Cost::is_counting() const {
  const SimTime begin = SimTime{} + plan_->span.warmup;
  return findings_->now() >= begin && findings_->now() < begin + plan_->span.faults;
}

std::uint64_t Cost::per_100(std::uint64_t count) const {
  return count * 100 / std::max<std::uint64_t>(responses_, 1);
}

}  // namespace pawl::sim
