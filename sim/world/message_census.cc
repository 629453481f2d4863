#include "sim/world/message_census.h"

#include <algorithm>
#include <bit>
#include <limits>

namespace pawl::sim {

MessageCensus::Step MessageCensus::count(HostId host, std::span<const SentMessage> messages) {
  Step step;
  for (const SentMessage& message : messages) {
    const TypeSet bit = set_of(message.type);
    if (bit == 0) continue;
    Type& type = types_[static_cast<std::size_t>(std::countr_zero(bit))];
    type.is_between_nodes = type.is_between_nodes || message.is_between_nodes;
    if ((step.sent & bit) == 0) ++type.steps;
    step.sent |= bit;
  }
  auto& recent = recent_[host.value];
  step.fresh = step.sent;
  for (const TypeSet earlier : recent) step.fresh &= ~earlier;
  std::shift_right(recent.begin(), recent.end(), 1);
  recent.front() = step.sent;
  return step;
}

MessageCensus::TypeSet MessageCensus::set_of(std::string_view name) {
  const auto place = static_cast<std::size_t>(std::ranges::find(types_, name, &Type::name) - types_.begin());
  if (place == std::numeric_limits<TypeSet>::digits) return 0;
  if (place == types_.size()) types_.push_back({std::string(name)});
  return TypeSet{1} << place;
}

}  // namespace pawl::sim
