#pragma once
// Which group a name belongs to, as docs/sharding.md tells it to who writes a client, and apart from the
// core's own way.

#include <cstdint>
#include <optional>
#include <string_view>

#include "core/base/ids.h"
#include "core/node/ask.h"

namespace pawl::sim::model {

std::string_view root_of(std::string_view name);
GroupId group_of_root(std::string_view root, std::uint64_t groups);
GroupId group_of_name(std::string_view name, std::uint64_t groups);
/// None: its names have several roots, or it lists names that may have.
std::optional<GroupId> group_of(const node::Ask& ask, std::uint64_t groups);

}  // namespace pawl::sim::model
