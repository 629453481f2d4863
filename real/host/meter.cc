#include "real/host/meter.h"

#include <variant>

namespace pawl::real {

void Meter::happened(const node::Event& event, Instant now) {
  if (const auto* applied = std::get_if<node::Applied>(&event)) applied_ += applied->requests;
  const auto* inner = std::get_if<raft::Event>(&event);
  const auto* change = inner == nullptr ? nullptr : std::get_if<raft::RoleChanged>(inner);
  if (change == nullptr) return;
  const bool has_leader = change->leader != kNobody;
  if (has_leader) ++leaders_;
  if (has_leader_ && !has_leader) without_leader_since_ = now;
  has_leader_ = has_leader;
}

}  // namespace pawl::real
