#include "checker/listings.h"

#include <fmt/format.h>

#include <algorithm>
#include <set>
#include <utility>

namespace pawl::checker {
namespace {

constexpr std::string_view kMark = "listings";  // begins the key of a group's listings

}  // namespace

void Listings::Spans::add(const Operation& operation, std::uint32_t index) {
  by_begin_.push_back({.begin = operation.call, .end = operation.ret, .operation = index});
}

// Each place gets the best of all up to it.
void Listings::Spans::prepare() {
  by_end_ = by_begin_;
  std::ranges::sort(by_end_, {}, &Span::end);
  std::ranges::sort(by_begin_, {}, &Span::begin);
  for (std::size_t i = 1; i < by_end_.size(); ++i) {
    if (by_end_[i - 1].begin > by_end_[i].begin) {
      by_end_[i].begin = by_end_[i - 1].begin;
      by_end_[i].operation = by_end_[i - 1].operation;
    }
    if (by_begin_[i - 1].end > by_begin_[i].end) {
      by_begin_[i].end = by_begin_[i - 1].end;
      by_begin_[i].operation = by_begin_[i - 1].operation;
    }
  }
}

const Listings::Span* Listings::Spans::last_begun_of_ended(EventNumber before) const {
  const auto end = std::ranges::lower_bound(by_end_, before, {}, &Span::end);
  return end == by_end_.begin() ? nullptr : &*(end - 1);
}

const Listings::Span* Listings::Spans::last_ended_of_begun(EventNumber before) const {
  const auto end = std::ranges::lower_bound(by_begin_, before, {}, &Span::begin);
  return end == by_begin_.begin() ? nullptr : &*(end - 1);
}

Listings::Listings(const History& history) : history_(history) {
  for (std::uint32_t i = 0; i < history.operations.size(); ++i) {
    const Operation& operation = history.operations[i];
    if (operation.f != f::List && !operation.key.is_nil()) note(names_[operation.key], operation, i);
  }
  for (auto& [key, name] : names_) {
    name.key = key;
    for (Spans* spans : {&name.shown, &name.makers, &name.deletes, &name.possible_deletes}) spans->prepare();
  }
}

void Listings::note(Name& name, const Operation& operation, std::uint32_t index) {
  if (operation.outcome == Outcome::Fail) return;
  const Value& group = operation.witness->group;
  if (name.group.is_nil()) name.group = group;
  if (!group.is_nil() && group != name.group) name.has_moved = true;
  const bool is_ok = operation.outcome == Outcome::Ok;
  if (operation.f == f::Delete) {
    if (is_ok) name.deletes.add(operation, index);
    name.possible_deletes.add(operation, index);
    return;
  }
  if (operation.f == f::Create) name.is_created = true;
  const bool is_read = operation.f == f::Read || operation.f == f::Get;
  if (!is_read) name.makers.add(operation, index);
  // An answer under a key may be that of an earlier life.
  if (is_ok && operation.witness->idem.is_nil() && (!is_read || !operation.result.is_nil()))
    name.shown.add(operation, index);
}

void Listings::set_keys(History& history) {
  for (Operation& operation : history.operations) {
    if (operation.f == f::List)
      operation.key = Value::list({Value::of(std::string(kMark)), operation.witness->group});
  }
}

bool Listings::are_listings(const History& history, Members members) {
  return !members.empty() && history.operations[members.front()].f == f::List;
}

// It was there before the listing began, and nobody can have taken it away until that ended.
std::string Listings::missing(const Name& name, const Operation& listing,
                              std::vector<std::uint32_t>& shown_by) const {
  const Span* const shown = name.shown.last_begun_of_ended(listing.call);
  if (!shown) return {};
  const Span* const deleted = name.possible_deletes.last_ended_of_begun(listing.ret);
  if (deleted && deleted->end > shown->begin) return {};
  shown_by = {shown->operation};
  return fmt::format("a listing omits {}, which existed throughout the call", to_edn(name.key));
}

std::string Listings::listed(const Name& name, const Value& group, const Operation& listing,
                             std::vector<std::uint32_t>& shown_by) const {
  if (!name.has_moved && !name.group.is_nil() && name.group != group)
    return fmt::format("a listing of group {} contains {}, which belongs to group {}", to_edn(group),
                       to_edn(name.key), to_edn(name.group));
  const Span* const made = name.makers.last_ended_of_begun(listing.ret);
  if (!made && name.is_created)
    return fmt::format("a listing contains {}, which had not been created yet", to_edn(name.key));
  const Span* const deleted = name.deletes.last_begun_of_ended(listing.call);
  if (!deleted || (made && made->end > deleted->begin)) return {};
  shown_by = {deleted->operation};
  return fmt::format("a listing contains {}, which had been deleted", to_edn(name.key));
}

PartResult Listings::judge(Members listings) const {
  PartResult part;
  part.decided_by = "listings";
  part.verdict = Verdict::Linearizable;
  for (const std::uint32_t index : listings) {
    const Operation& listing = history_.operations[index];
    if (listing.outcome != Outcome::Ok) continue;
    const Value& group = listing.witness->group;
    std::set<Value, Order> shown;
    if (listing.result.items()) shown.insert(listing.result.items()->begin(), listing.result.items()->end());
    for (const auto& [key, name] : names_) {
      const bool is_here = !name.has_moved && name.group == group;
      std::vector<std::uint32_t> shown_by;
      std::string why = shown.contains(key) ? listed(name, group, listing, shown_by)
                        : is_here           ? missing(name, listing, shown_by)
                                            : std::string();
      if (why.empty()) continue;
      part.verdict = Verdict::NotLinearizable;
      part.reason = std::move(why);
      part.core = std::move(shown_by);
      part.core.push_back(index);
      std::ranges::sort(part.core);
      return part;
    }
  }
  return part;
}

}  // namespace pawl::checker
