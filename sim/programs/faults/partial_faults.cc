#include "sim/programs/faults/partial_faults.h"

#include <algorithm>
#include <utility>

namespace pawl::sim::external {
namespace {

constexpr std::uint64_t kHeldConnectionsMax = 6;

/// Acknowledgements pass, so the other direction of a connection keeps working.
bool carries_data(const Segment& segment) {
  return segment.kind == Segment::Kind::Data && (!segment.bytes.empty() || segment.is_last);
}

}  // namespace

bool PartialFaults::begin(FaultKind kind, std::uint32_t host, SimTime until, bool follows_signal) {
  if (kind != FaultKind::StopProcess && kind != FaultKind::StopThread && kind != FaultKind::HoldMessages)
    return false;
  Standing& fault = standing_.emplace_back(Standing{kind, host, until});
  if (kind != FaultKind::HoldMessages) return true;
  fault.connections_left = choices_.chance("hold.has_several", 400'000) ? kHeldConnectionsMax : 1;
  fault.takes_next = follows_signal;
  fault.spares_clients =
      server_count_ > 1 && host < server_count_ && choices_.chance("hold.spares_clients", 700'000);
  return true;
}

bool PartialFaults::end(FaultKind kind, std::uint32_t host) {
  // Of two such faults, the one that was to end first is over.
  auto first = standing_.end();
  for (auto fault = standing_.begin(); fault != standing_.end(); ++fault)
    if (fault->kind == kind && fault->host == host &&
        (first == standing_.end() || fault->until < first->until))
      first = fault;
  if (first == standing_.end()) return false;
  standing_.erase(first);
  return true;
}

const PartialFaults::Standing* PartialFaults::find(FaultKind kind, std::uint32_t host) const {
  const auto found =
      std::ranges::find_if(standing_, [&](const Standing& it) { return it.kind == kind && it.host == host; });
  return found == standing_.end() ? nullptr : &*found;
}

bool PartialFaults::stops_processes(std::uint32_t host) const {
  return find(FaultKind::StopProcess, host) != nullptr;
}

std::optional<SimTime> PartialFaults::thread_stop(std::uint32_t host) const {
  const Standing* const fault = find(FaultKind::StopThread, host);
  return fault != nullptr ? std::optional(fault->until) : std::nullopt;
}

bool PartialFaults::holds(std::uint32_t host, const Segment& segment, SimTime now) {
  if (standing_.empty() || !carries_data(segment)) return false;
  const std::uint32_t sender = host_with_ip(segment.sender.local.ip);
  for (Standing& fault : standing_)
    if (fault.connections_left > 0 && (fault.host == host || fault.host == sender) &&
        !(fault.spares_clients && std::max(host, sender) >= server_count_) &&
        !fault.holds.contains(segment.sender.connection))
      fault.holds[segment.sender.connection] = draw_hold(fault, segment, now);
  return now < held_until(segment);
}

/// The first connection is held to the end of the fault, and each other one up to a time of its own.
PartialFaults::Hold PartialFaults::draw_hold(Standing& fault, const Segment& segment, SimTime now) {
  if (!std::exchange(fault.takes_next, false) && choices_.chance("hold.passes_over", 500'000)) return {};
  const bool is_first =
      std::ranges::none_of(fault.holds, [](const auto& each) { return each.second.until > SimTime{}; });
  --fault.connections_left;
  const std::int64_t left_ms = std::max<std::int64_t>(0, (fault.until - now).ns / milliseconds(1).ns);
  Hold hold{is_first ? fault.until : now + choices_.millis("hold.ms", {left_ms / 2, left_ms}, Quiet::Most),
            {}};
  if (choices_.chance("hold.one_way", 500'000)) hold.is_from_initiator = segment.sender.is_initiator;
  return hold;
}

SimTime PartialFaults::held_until(const Segment& segment) const {
  SimTime until;
  for (const Standing& fault : standing_)
    if (const auto hold = fault.holds.find(segment.sender.connection);
        hold != fault.holds.end() &&
        hold->second.is_from_initiator.value_or(segment.sender.is_initiator) == segment.sender.is_initiator)
      until = std::max(until, hold->second.until);
  return until;
}

}  // namespace pawl::sim::external
