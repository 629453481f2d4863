#include "sim/pawl/oracle/routing.h"

#include <fmt/format.h>

#include <algorithm>
#include <string>
#include <utility>

#include "sim/pawl/oracle/rules.h"
#include "sim/pawl/render.h"
#include "sim/pawl/store/lock_model.h"
#include "sim/pawl/store/roots.h"
#include "sim/pawl/store/validity.h"

namespace pawl::sim {
namespace {

bool is_refusal(const machine::Outcome& part) { return !part; }

std::pair<std::string, std::uint64_t> place_in_page(const machine::Sequence& it) { return {it.name, 0}; }
std::pair<std::string, std::uint64_t> place_in_page(const machine::ListedClaim& it) {
  return {it.lock.name, it.lock.token};
}

/// The first `limit` of all that the parts show.
template <class Page, class Item>
Page first_of_all(const std::vector<machine::Outcome>& parts, std::vector<Item> Page::* items,
                  std::uint64_t limit) {
  Page page;
  std::map<std::pair<std::string, std::uint64_t>, Item> all;
  for (const machine::Outcome& part : parts) {
    const auto* shown = std::get_if<Page>(&*part);
    if (shown == nullptr) continue;
    page.more = page.more || shown->more;
    for (const Item& item : shown->*items) all.emplace(place_in_page(item), item);
  }
  page.more = page.more || all.size() > limit;
  for (const auto& [place, item] : all)
    if ((page.*items).size() < limit) (page.*items).push_back(item);
  return page;
}

machine::Answer page_of(const machine::Query& query, const std::vector<machine::Outcome>& parts) {
  if (const auto* list = std::get_if<machine::SequenceList>(&query))
    return first_of_all(parts, &machine::Listed::sequences, list->limit);
  return first_of_all(parts, &machine::LocksListed::claims, std::get<machine::LockList>(query).limit);
}

bool is_same_outcome(const machine::Outcome& a, const machine::Outcome& b) {
  if (a.has_value() != b.has_value()) return false;
  return a ? *a == *b : a.error().code == b.error().code;
}

}  // namespace

void Routing::booted(NodeId node) {
  std::erase_if(calls_, [&](const auto& it) { return it.second.node == node; });
}

void Routing::asked(NodeId node, ClientRef client, const node::Ask& ask) {
  if (!model::is_without_keys(ask)) return;
  const std::optional<GroupId> group = model::group_of(ask, groups_);
  const auto* request = std::get_if<machine::Request>(&ask);
  if (!group && request != nullptr && !model::Locks::is_one(request->operation)) return;
  calls_.insert_or_assign(client, Call{.node = node, .ask = ask, .group = group});
}

void Routing::given(GroupId group, const node::FromClient& input) {
  const auto found = calls_.find(input.client);
  if (found == calls_.end()) return;
  Call& call = found->second;
  const bool is_meant = call.group ? call.group == group : std::holds_alternative<machine::Query>(call.ask);
  if (!is_meant) wrong(call, fmt::format("was wrongly routed to group {}", group.value));
  if (!call.asked.insert(group).second) wrong(call, "was routed to the same group twice");
  if (input.content != call.ask) wrong(call, "was altered during routing");
}

void Routing::answered_by(GroupId group, const node::ClientReply& reply) {
  const auto found = calls_.find(reply.client);
  if (found == calls_.end() || !found->second.asked.contains(group)) return;
  found->second.parts.push_back(reply.outcome);
}

void Routing::answered(const node::ClientReply& reply) {
  const auto found = calls_.extract(reply.client);
  if (found.empty()) return;
  const Call& call = found.mapped();
  if (!is_complete(call)) return wrong(call, "got a response before its groups had responded");
  if (call.group) {
    if (!is_same_outcome(call.parts.front(), reply.outcome))
      wrong(call, "got a response that differs from its group's");
  } else if (std::holds_alternative<machine::Query>(call.ask)) {
    judge_page(call, reply.outcome);
  } else if (reply.outcome || reply.outcome.error().code != ErrorCode::InvalidArgument) {
    wrong(call, "spans several partition keys but was not refused");
  }
}

void Routing::stepped(NodeId node) {
  for (auto& [client, call] : calls_) {
    if (call.node != node) continue;
    if (std::exchange(call.is_overdue, is_complete(call)) && call.is_overdue)
      return wrong(call, "got no response although all its groups have responded");
    if (call.asked.empty()) return wrong(call, "was not routed to any group");
    if (call.asked.size() - call.parts.size() > listing_width_)
      return wrong(call, "is pending in more groups than the limit allows");
  }
}

bool Routing::is_complete(const Call& call) const {
  if (call.parts.size() < call.asked.size()) return false;
  if (call.group) return !call.parts.empty();
  if (std::holds_alternative<machine::Request>(call.ask)) return true;
  return call.parts.size() == groups_ || std::ranges::any_of(call.parts, is_refusal);
}

void Routing::judge_page(const Call& call, const machine::Outcome& outcome) const {
  const auto refusal = std::ranges::find_if(call.parts, is_refusal);
  if (refusal != call.parts.end()) {
    if (!is_same_outcome(*refusal, outcome))
      wrong(call, "did not get the error that one of its groups returned");
    return;
  }
  if (!is_same_outcome(page_of(std::get<machine::Query>(call.ask), call.parts), outcome))
    wrong(call, "got a page that is not the ordered merge of all groups");
}

void Routing::wrong(const Call& call, std::string_view what) const {
  findings_->violated(oracle::kRouting,
                      fmt::format("node {}: {} {}", call.node.value, to_text(call.ask), what),
                      std::string(what));
}

}  // namespace pawl::sim
