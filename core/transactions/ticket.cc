#include "core/transactions/ticket.h"

#include <algorithm>
#include <map>
#include <utility>

#include "core/base/check.h"
#include "core/machine/commit/footprint.h"
#include "core/machine/commit/probe.h"
#include "core/machine/requests/request_key.h"
#include "core/machine/store/operations.h"

namespace pawl::transactions {
namespace {

/// None if the name can be in any group.
std::optional<GroupId> only_group_of(const auto& step_or_condition, std::uint64_t group_count) {
  const std::string& name =
      std::visit([](const auto& it) -> const std::string& { return it.name; }, step_or_condition);
  if (name.empty() || store::is_ranged(machine::root_of(name))) return std::nullopt;
  return commit::group_of_name(name, group_count);
}

}  // namespace

std::vector<machine::Request> Ticket::next_turn(std::span<const machine::Condition> reads,
                                                std::uint64_t group_count, std::uint64_t fresh_id,
                                                std::uint32_t duration_ms) {
  PAWL_CHECK(groups.empty());
  owner = fresh_id | 1U;
  const commit::Pin empty{.owner = owner,
                          .duration_ms = duration_ms,
                          .age = age,
                          .reads = machine::Transaction{},
                          .covers_all = conflicts > 0};
  conflicts = std::max(conflicts, conflicts + 1);
  std::map<GroupId, commit::Pin> pins;
  for (const machine::Condition& read : reads) {
    const std::optional<GroupId> only = only_group_of(read, group_count);
    const std::uint64_t end = only ? only->value + 1 : group_count;
    for (GroupId group = only.value_or(kFirstGroup); group.value < end; group = group.next())
      pins.try_emplace(group, empty).first->second.reads->conditions.push_back(read);
  }
  std::vector<machine::Request> requests;
  requests.reserve(pins.size());
  for (auto& [group, pin] : pins) requests.push_back(commit::request(group, {std::move(pin)}));
  return requests;
}

void Ticket::requested(const machine::Request& pin) {
  groups.insert(std::get<machine::CommitOperation>(pin.operation).group);
}

void Ticket::committed(const machine::Transaction& transaction, std::uint64_t group_count) {
  for (const machine::Step& step : transaction.steps)
    if (const auto group = only_group_of(step, group_count); group && !commit::can_probe(step))
      groups.erase(*group);
}

std::vector<machine::Request> Ticket::end_turn(std::uint64_t group_count) {
  std::vector<machine::Request> requests;
  for (const GroupId group : std::exchange(groups, {}))
    if (group.value < group_count)
      requests.push_back(commit::request(group, {commit::Abandon{.owner = owner}}));
  owner = 0;
  return requests;
}

std::uint64_t age_at(WallTime now) {
  return static_cast<std::uint64_t>(std::max<std::int64_t>(now.ns / microseconds(1).ns, 1));
}

}  // namespace pawl::transactions
