#pragma once
// Which requests are routed by key range instead of by hash (docs/internals/ranges.md).

#include <set>
#include <string>
#include <string_view>

#include "core/base/tunable.h"
#include "core/machine/store/operations.h"
#include "core/machine/validate.h"

namespace pawl::ranges {

/// Keeps a directory of the longest keys within one response.
extern const tunable::Limit kRangesMax;

/// The ranged spaces whose keys the request reads or writes.
std::set<std::string> spaces_of(const machine::Request& request);
/// Whether the request writes one key of a ranged space, and needs no other group for an idempotency record
/// or a guard. It goes straight to the key's owner.
bool is_direct_write(const machine::Request& request);
/// Whether a read needs the directory of a ranged space.
bool is_routed(const machine::Query& query);
/// The group in the operation's `group` field, if it has one.
std::optional<GroupId> named_group(const machine::StoreOperation& operation);

/// A group's refusal of keys that it does not own. The coordinator retries with a new directory.
Error moved();
bool is_moved(const machine::Outcome& outcome);

/// The rules for operations on ranged spaces, and for the range operations.
machine::Valid validate(const store::Step& step);
/// The rules that depend on the size of the cluster.
machine::Valid validate_groups(const machine::StoreOperation& operation, std::uint64_t groups);

/// Calls `visit` with the KeyCompare or Step of each condition and step on a ranged space.
void for_each_use(const machine::Transaction& transaction, const auto& visit) {
  for (const machine::Condition& condition : transaction.conditions)
    if (const auto* it = std::get_if<machine::StoreCondition>(&condition);
        it && store::is_ranged(it->compare->space))
      visit(*it->compare);
  for (const machine::Branch branch : machine::kBranches)
    for (const machine::Step& step : steps_of(transaction, branch))
      if (const auto* it = std::get_if<machine::StoreOperation>(&step); it && store::is_ranged(*it))
        visit(*it->step);
}

}  // namespace pawl::ranges
