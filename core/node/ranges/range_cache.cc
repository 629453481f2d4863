#include "core/node/ranges/range_cache.h"

#include <algorithm>

#include "core/machine/commit/footprint.h"

namespace pawl::node {
namespace {

Pieces<store::KeyRange> owners_of(const store::KeyRange& keys, const Directory& directory) {
  auto range = std::prev(std::ranges::upper_bound(*directory, keys.start, {}, &store::RangeInfo::start));
  Pieces<store::KeyRange> pieces{{GroupId{*range->group}, keys}};
  while (++range != directory->end() && keys.contains(range->start)) {
    if (pieces.back().first.value == *range->group) continue;
    pieces.back().second.end = range->start;
    pieces.push_back({GroupId{*range->group}, {range->start, keys.end}});
  }
  return pieces;
}

void narrow_to(const store::KeyRange& keys, auto& request) {
  if constexpr (requires { request.end; }) {
    request.start = keys.start;
    request.end = keys.end;
  }
}

}  // namespace

GroupId home_of_space(std::string_view space, std::uint64_t groups) {
  return commit::group_of_name(space, groups);
}

machine::StoreOperation directory_request(const std::string& space, std::uint64_t as_of) {
  return store::operation({store::ListRangesRequest{.space = space, .as_of = as_of, .omit_sizes = true}});
}

std::expected<Directory, Error> read_directory(const machine::Outcome& outcome, GroupId home,
                                               std::uint64_t groups) {
  if (!outcome) return std::unexpected(outcome.error());
  std::vector<store::RangeInfo> all = store::reply_as<store::ListRangesReply>(*outcome)->ranges;
  bool is_valid = !all.empty();
  std::string_view start;
  for (store::RangeInfo& range : all) {
    range.group = range.group.value_or(static_cast<std::uint32_t>(home.value));
    is_valid = is_valid && range.start == start && *range.group < groups &&
               (&range == &all.back() ? range.end.empty() : range.end > start);
    start = range.end;
  }
  if (!is_valid)
    return std::unexpected(
        Error{ErrorCode::NotLeader, "the space's home group sent an invalid list of ranges"});
  return std::make_shared<const std::vector<store::RangeInfo>>(std::move(all));
}

Pieces<machine::StoreOperation> pieces_of(const machine::StoreOperation& operation,
                                          const Directory& directory) {
  const auto owners = owners_of(store::range_of(*operation.step), directory);
  if (owners.size() == 1) return {{owners.front().first, operation}};
  Pieces<machine::StoreOperation> pieces;
  for (const auto& owner : owners) {
    store::Step step = *operation.step;
    std::visit([&](auto& request) { narrow_to(owner.second, request); }, step.value);
    pieces.emplace_back(owner.first, store::operation(std::move(step)));
  }
  return pieces;
}

Pieces<machine::StoreCondition> pieces_of(const machine::StoreCondition& condition,
                                          const Directory& directory) {
  Pieces<machine::StoreCondition> pieces;
  for (const auto& [group, keys] : owners_of(store::range_of(*condition.compare), directory)) {
    store::KeyCompare compare = *condition.compare;
    if (compare.key.empty()) narrow_to(keys, compare);
    pieces.emplace_back(group, store::condition(std::move(compare)));
  }
  return pieces;
}

Directory RangeCache::find(std::string_view space, std::uint64_t groups) const {
  if (const auto found = directories_.find(space); found != directories_.end()) return found->second;
  const store::RangeInfo whole{.group = static_cast<std::uint32_t>(home_of_space(space, groups).value)};
  return std::make_shared<const std::vector<store::RangeInfo>>(1, whole);
}

}  // namespace pawl::node
