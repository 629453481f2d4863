// A node that stands still says nothing, not even that it leads no more. The others know it long before an
// attempt has had its time: so while an answer is late they are asked who leads, by a query that changes
// nothing.

#include <algorithm>
#include <utility>
#include <variant>

#include "core/client/client.h"
#include "core/client/verdict.h"
#include "core/machine/roots.h"

namespace pawl::client {
namespace {

/// A node keeps those until it has news; and a listing may be of all groups.
bool may_take_long(const machine::Query& query) {
  return machine::may_wait(query) || machine::is_listing(query);
}

}  // namespace

/// When the others are to be asked because of this call.
Instant Client::look_out_at(const CallState& call) const {
  if (options_.look_out_after == Duration{} || !call.current || options_.endpoints.size() < 2) return kNever;
  const auto* query = std::get_if<machine::Query>(&call.content);
  if (query != nullptr && may_take_long(*query)) return kNever;
  const Instant late = call.current->sent_at + options_.look_out_after;
  return look_out_ ? std::max(late, look_out_->sent_at + options_.look_out_after) : late;
}

void Client::look_out(Now now) {
  const auto late =
      std::ranges::find_if(calls_, [&](const auto& it) { return look_out_at(it.second) <= now.monotonic; });
  if (late == calls_.end()) return;
  const CallState& call = late->second;
  const NodeId silent = call.current->endpoint;
  last_attempt_ = last_attempt_.next();
  look_out_ = {.id = last_attempt_,
               .asked = next_in_turn(silent),
               .silent = silent,
               .slot = call.slot,
               .sent_at = now.monotonic};
  const auto name = std::visit([](const auto& it) { return machine::first_name(it); }, call.content);
  actions_.emplace_back(Send{look_out_->asked, late->first, last_attempt_,
                             machine::Query{machine::SequenceGet{std::string(name)}},
                             options_.look_out_after});
}

void Client::hear_look_out(Now now, const Reply& reply, Choices& choices) {
  // The probe reads a sequence, but the name may be that of a key.
  const bool is_served =
      reply.outcome || judge(machine::Query{}, reply.outcome.error().code) == Verdict::Final;
  const std::optional<NodeId> leader = is_served ? reply.leader.value_or(look_out_->asked) : reply.leader;
  const NodeId silent = look_out_->silent;
  if (!leader || *leader == silent ||
      std::ranges::find(options_.endpoints, *leader) == options_.endpoints.end())
    return;
  leaders_[group_of_slot(look_out_->slot, groups_)] = *leader;
  for (auto at = calls_.begin(); at != calls_.end();) {
    const Place place = at++;
    const CallState& call = place->second;
    if (call.current && call.current->endpoint == silent && is_repeatable(call.content))
      give_up_attempt(now, place, choices);
  }
}

}  // namespace pawl::client
