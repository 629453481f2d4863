#pragma once
// The partition keys that a request touches, and therefore which groups it needs. Below feature level 3 these
// claims are also what it holds and waits for; from then on, spans.h says that.

#include <cstdint>
#include <optional>
#include <string_view>
#include <vector>

#include "core/base/feature_level.h"
#include "core/machine/commit/messages.h"

namespace pawl::commit {

using Claims = std::vector<Claim>;

Claims claims_of(const machine::Request& request);
/// Empty for a read that no prepared transaction can affect.
Claims claims_of(const machine::Query& query);
Claims claims_of(const Prepare& prepare);
/// What deleting one key on expiry needs.
Claim claim_for_expiry(std::string_view space, std::string_view key);

GroupId group_of_name(std::string_view name, std::uint64_t groups);
/// None if it needs several groups, or the directory of a ranged space.
std::optional<GroupId> group_of(const machine::Request& request, std::uint64_t groups);
std::optional<GroupId> group_of(const machine::Query& query, std::uint64_t groups);

FeatureLevel required_level(const machine::Request& request);
FeatureLevel required_level(const machine::Query& query);

}  // namespace pawl::commit
