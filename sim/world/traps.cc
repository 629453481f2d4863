#include "sim/world/traps.h"

#include <algorithm>
#include <bit>
#include <utility>

#include "core/base/marks.h"

namespace pawl::sim {

void Traps::set(std::uint32_t fault, const FaultPlan& plan, Stream& choices) {
  draw_point(traps_.emplace_back(Trap{fault, &plan, &choices}));
}

void Traps::draw_point(Trap& trap) {
  if (trap.plan->points.empty()) {
    trap.types = draw_types(trap);
    trap.needs_fresh_type = trap.choices->chance("fault.fresh_type", 500'000);
  } else {
    trap.point = trap.plan->points[trap.choices->choose("fault.point", trap.plan->points.size())];
  }
  trap.passes =
      trap.choices->chance("fault.passes", 300'000) ? 1 + trap.choices->choose("fault.passed", 3) : 0;
  trap.until = queue_.now() + trap.choices->millis("fault.waits", trap.plan->every_ms, Quiet::Most);
}

/// Empty if no suitable type has been seen yet.
MessageCensus::TypeSet Traps::draw_types(const Trap& trap) {
  const std::vector<std::string>& names = trap.plan->message_types;
  const std::string& name = names[trap.choices->choose("fault.point", names.size())];
  if (name != kAnyMessageType) return census_.set_of(name);
  const std::vector<MessageCensus::Type>& types = census_.types();
  // Half of the traps ignore answers to clients, whose many types would crowd out the protocol's.
  const bool needs_peer =
      trap.plan->kind == FaultKind::HoldMessages || !trap.choices->chance("fault.at_answers", 500'000);
  std::vector<std::size_t> places;
  for (std::size_t place = 0; place < types.size(); ++place)
    if (types[place].is_between_nodes || !needs_peer) places.push_back(place);
  if (places.empty()) return 0;
  // Rare types, such as those of an election, are likelier: they mark the steps that random faults miss.
  std::ranges::sort(places, {}, [&](std::size_t place) { return std::pair(types[place].steps, place); });
  const std::int64_t rank = trap.choices->lesser("fault.type", {0, std::ssize(places) - 1}, Quiet::Least);
  return MessageCensus::TypeSet{1} << places[static_cast<std::size_t>(rank)];
}

void Traps::before_step() {
  for (Trap& trap : traps_) {
    if (queue_.now() > trap.until) draw_point(trap);
    if (!trap.plan->points.empty()) trap.hits_before_step = marks::t_counts[trap.point];
  }
}

void Traps::after_step(HostId host) {
  std::vector<std::uint32_t> sprung;
  for (Trap& trap : traps_)
    if (!trap.plan->points.empty() && marks::t_counts[trap.point] != trap.hits_before_step &&
        trap.passes-- == 0)
      sprung.push_back(trap.fault);
  for (const std::uint32_t fault : sprung) {
    PAWL_SOMETIMES("nemesis.fault-strikes-at-a-coverage-point");
    std::erase_if(traps_, [&](const Trap& it) { return it.fault == fault; });
    spring_(fault, {host});
  }
}

void Traps::before_sending(HostId host, std::span<const SentMessage> messages) {
  const MessageCensus::Step step = census_.count(host, messages);
  for (Trap& trap : traps_) {
    const MessageCensus::TypeSet hit = trap.types & (trap.needs_fresh_type ? step.fresh : step.sent);
    if (hit == 0 || trap.caught.host != kNoHost || trap.passes-- != 0) continue;
    const std::string& type = census_.types()[static_cast<std::size_t>(std::countr_zero(hit))].name;
    const bool must_be_before = trap.plan->kind == FaultKind::HoldMessages;
    trap.caught = {host, type, !must_be_before && !trap.choices->chance("fault.before_sending", 500'000)};
  }
  spring_caught(host, false);
}

void Traps::after_sending(HostId host) { spring_caught(host, true); }

void Traps::spring_caught(HostId host, bool is_after_sending) {
  const auto is_due = [&](const Trap& trap) {
    return trap.caught.host == host && trap.caught.is_after_sending == is_after_sending;
  };
  // A fault may make hosts take steps, which change the traps.
  for (auto due = std::ranges::find_if(traps_, is_due); due != traps_.end();
       due = std::ranges::find_if(traps_, is_due)) {
    const Trap trap = std::move(*due);
    traps_.erase(due);
    spring_(trap.fault, trap.caught);
  }
}

}  // namespace pawl::sim
