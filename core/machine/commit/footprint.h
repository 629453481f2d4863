#pragma once
// The partition keys that a request touches, and therefore which groups it needs. spans.h says what it holds
// and waits for.

#include <cstdint>
#include <optional>
#include <string_view>
#include <vector>

#include "core/machine/commit/messages.h"

namespace pawl::commit {

using Claims = std::vector<Claim>;

Claims claims_of(const machine::Request& request);
/// Empty for a read that no prepared transaction can affect.
Claims claims_of(const machine::Query& query);
Claims claims_of(const Prepare& prepare);

GroupId group_of_name(std::string_view name, std::uint64_t groups);
/// None if it needs several groups, or the directory of a ranged space.
std::optional<GroupId> group_of(const machine::Request& request, std::uint64_t groups);
std::optional<GroupId> group_of(const machine::Query& query, std::uint64_t groups);

}  // namespace pawl::commit
