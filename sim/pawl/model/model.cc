#include "sim/pawl/model/model.h"

#include "core/base/check.h"
#include "sim/pawl/model/replays.h"
#include "sim/pawl/model/texts.h"

namespace pawl::sim::model {

bool is_valid(const machine::Request& request, const machine::RequestLimits& limits) {
  const bool only_goes_on = std::holds_alternative<machine::LockRenew>(request.operation) ||
                            std::holds_alternative<machine::LockRelease>(request.operation);
  if (request.guard && only_goes_on) return false;
  if (request.guard && !is_name(request.guard->lock, limits.name_bytes_max)) return false;
  return (!request.key || Answered::is_valid(*request.key, limits)) &&
         (Locks::is_one(request.operation)
              ? Locks::is_valid(request.operation, request.guard.has_value(), limits)
              : Sequences::is_valid(request.operation, limits));
}

bool is_valid(const machine::Query& query, const machine::RequestLimits& limits) {
  if (Locks::is_one(query)) return Locks::is_valid(query, limits);
  return Sequences::is_valid(query, limits);
}

bool is_same(const machine::Outcome& a, const machine::Outcome& b) {
  if (a.has_value() != b.has_value()) return false;
  if (!a)
    return a.error().code == b.error().code && a.error().revision == b.error().revision &&
           a.error().took_else == b.error().took_else;
  // How long a lock goes on is the leader's to say.
  const auto* locked = std::get_if<machine::Locked>(&*a);
  const auto* other = std::get_if<machine::Locked>(&*b);
  return locked != nullptr && other != nullptr ? locked->lock == other->lock : *a == *b;
}

std::vector<machine::Outcome> Model::apply(const Moment& said, std::span<const machine::Request> requests) {
  Moment moment = said;
  moment.wall = std::max(calendar_, said.wall);
  if (!said.is_one_clock) calendar_ = moment.wall;
  PAWL_CHECK(moment.group == group_);
  PAWL_CHECK(moment.index > applied_);
  applied_ = moment.index;
  answered_.begin_entry(moment, requests.size());
  locks_.begin_entry(moment, requests.size());
  std::vector<machine::Outcome> outcomes;
  outcomes.reserve(requests.size());
  forget_empty_roots();
  for (const machine::Request& request : requests) {
    outcomes.push_back(apply_one(moment, request));
    forget_empty_roots();
  }
  return outcomes;
}

void Model::forget_empty_roots() {
  for (const auto& gone : {sequences_.names().take_gone(), locks_.names().take_gone()}) {
    for (const std::string& name : gone) {
      const std::string_view root = root_of(name);
      if (!sequences_.names().has_root(root) && !locks_.names().has_root(root)) counters_.forget(root);
    }
  }
}

machine::Outcome Model::apply_one(const Moment& moment, const machine::Request& request) {
  if (request.key)
    if (const auto known = answered_.known(moment, request))
      return replayed(request.operation, *known, sequences_);
  const bool is_fenced = request.guard && !locks_.holds(moment, *request.guard);
  machine::Outcome outcome = std::unexpected(Error{ErrorCode::Fenced, {}});
  if (!is_fenced) outcome = change(moment, request);
  counters_.end_request();
  // What may be done by a copy that comes later must be known to have been refused.
  const bool is_for_ever = is_fenced && !locks_.may_hold(*request.guard) &&
                           request.guard->token <= counters_.newest(request.guard->lock);
  if (request.key && !is_for_ever) answered_.remember(moment, request, outcome, counters_);
  return outcome;
}

machine::Outcome Model::change(const Moment& moment, const machine::Request& request) {
  if (Locks::is_one(request.operation))
    return locks_.apply(moment, request.operation, request.guard, counters_);
  return sequences_.apply(moment, request.operation, counters_);
}

machine::Outcome Model::query(const machine::Query& query, LogIndex at) const {
  if (Locks::is_one(query)) return locks_.query(query, at);
  return sequences_.query(query, at);
}

void Model::keep_from(LogIndex oldest) {
  sequences_.keep_from(oldest);
  locks_.keep_from(oldest);
}

}  // namespace pawl::sim::model
