#include "sim/pawl/store/listing_checks.h"

#include <fmt/format.h>

#include <algorithm>
#include <tuple>
#include <vector>

namespace pawl::sim {
namespace {

std::pair<std::string, std::uint64_t> position_of(const machine::Sequence& it) { return {it.name, 0}; }
std::pair<std::string, std::uint64_t> position_of(const machine::ListedClaim& it) {
  return {it.lock.name, it.lock.token};
}

template <class Page, class Item, class List>
std::string check_groups(const model::ClusterState& state, List list, std::uint64_t first, const Page& page,
                         std::vector<Item> Page::* items) {
  const std::vector<Item>& given = page.*items;
  const auto position = [](const Item& it) { return position_of(it); };
  if (!std::ranges::is_sorted(given, {}, position)) return "the page is out of order";
  if (given.size() > list.limit || (page.more && given.size() < list.limit))
    return "the page has the wrong length";
  list.limit = UINT64_MAX;
  for (GroupId group; group.value < state.keys.group_count(); group = group.next()) {
    const auto part_of = [&](std::vector<Item> all) {
      std::erase_if(all, [&](const Item& it) {
        return state.keys.group_of({"", position(it).first}) != group ||
               (page.more && position(it) > position(given.back()));
      });
      return all;
    };
    const std::vector<Item> part = part_of(given);
    bool was_true = false;
    for (std::uint64_t serial = first; serial <= state.serial() && !was_true; ++serial)
      was_true = part == part_of(std::get<Page>(*model::StateView{state, serial, {}}.read(list)).*items);
    if (!was_true) return fmt::format("the part of group {} was never true during the request", group.value);
  }
  return {};
}

}  // namespace

std::string check_listing(const model::ClusterState& state, const machine::SequenceList& list,
                          std::uint64_t first, const machine::Listed& page) {
  return check_groups(state, list, first, page, &machine::Listed::sequences);
}

std::string check_listing(const model::ClusterState& state, const machine::LockList& list,
                          std::uint64_t first, const machine::LocksListed& page) {
  return check_groups(state, list, first, page, &machine::LocksListed::claims);
}

}  // namespace pawl::sim
