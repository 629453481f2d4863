#include "sim/world/traps.h"

#include "core/base/marks.h"

namespace pawl::sim {

void Traps::set(std::uint32_t fault, const FaultPlan& plan, Stream& choices) {
  draw_point(traps_.emplace_back(Trap{fault, &plan, &choices}));
}

void Traps::draw_point(Trap& trap) const {
  trap.point = trap.plan->points[trap.choices->choose("fault.point", trap.plan->points.size())];
  trap.passes =
      trap.choices->chance("fault.passes", 300'000) ? 1 + trap.choices->choose("fault.passed", 3) : 0;
  trap.until = queue_.now() + trap.choices->millis("fault.waits", trap.plan->every_ms, Quiet::Most);
}

void Traps::before_step() {
  for (Trap& trap : traps_) {
    if (queue_.now() > trap.until) draw_point(trap);
    trap.hits_before_step = marks::t_counts[trap.point];
  }
}

void Traps::after_step(HostId host) {
  std::vector<std::uint32_t> sprung;
  for (Trap& trap : traps_)
    if (marks::t_counts[trap.point] != trap.hits_before_step && trap.passes-- == 0)
      sprung.push_back(trap.fault);
  for (const std::uint32_t fault : sprung) {
    PAWL_SOMETIMES("nemesis.fault-strikes-at-a-coverage-point");
    std::erase_if(traps_, [&](const Trap& it) { return it.fault == fault; });
    spring_(fault, host);
  }
}

}  // namespace pawl::sim
