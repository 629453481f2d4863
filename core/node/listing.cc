#include "core/node/listing.h"

#include <algorithm>
#include <iterator>
#include <tuple>
#include <variant>
#include <vector>

#include "core/base/marks.h"

namespace pawl::node {
namespace {

/// Keeps the first `limit` of both in `page`. True if some were left out.
template <class Item, class Key>
bool merge_pages(std::vector<Item>& page, std::vector<Item>& part, std::uint64_t limit, const Key& key_of) {
  std::vector<Item> both;
  both.reserve(page.size() + part.size());
  std::merge(std::move_iterator(page.begin()), std::move_iterator(page.end()),
             std::move_iterator(part.begin()), std::move_iterator(part.end()), std::back_inserter(both),
             [&](const Item& a, const Item& b) { return key_of(a) < key_of(b); });
  const bool is_cut = both.size() > limit;
  PAWL_SOMETIMES("node.pages-of-groups-are-more-than-a-page", is_cut);
  if (is_cut) both.resize(limit);
  page = std::move(both);
  return is_cut;
}

/// A part of which there is more is a whole page, so nothing that it leaves out belongs on this one.
void merge_answers(const machine::Query& query, machine::Answer& page, machine::Answer& part) {
  if (const auto* list = std::get_if<machine::SequenceList>(&query)) {
    auto& [sequences, more] = std::get<machine::Listed>(page);
    auto& added = std::get<machine::Listed>(part);
    const auto key_of = [](const machine::Sequence& it) { return std::tie(it.name); };
    more = merge_pages(sequences, added.sequences, list->limit, key_of) || more || added.more;
  } else {
    auto& [claims, more] = std::get<machine::LocksListed>(page);
    auto& added = std::get<machine::LocksListed>(part);
    const auto key_of = [](const machine::ListedClaim& it) { return std::tie(it.lock.name, it.lock.token); };
    more = merge_pages(claims, added.claims, std::get<machine::LockList>(query).limit, key_of) || more ||
           added.more;
  }
}

}  // namespace

std::optional<GroupId> Listing::take_next() {
  if (!has_more_to_ask() || asked_ >= answered_ + width_) return std::nullopt;
  return GroupId{asked_++};
}

void Listing::add(machine::Outcome&& part) {
  ++answered_;
  if (merged_ && !*merged_) return;
  PAWL_SOMETIMES("node.listing-fails-in-a-later-group", merged_ && !part);
  if (merged_ && part) return merge_answers(query_, **merged_, *part);
  merged_ = std::move(part);
}

std::optional<machine::Outcome> Listing::take_outcome() {
  if (answered_ < asked_ || has_more_to_ask()) return std::nullopt;
  return std::move(merged_);
}

}  // namespace pawl::node
