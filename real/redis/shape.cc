#include "real/redis/shape.h"

#include <algorithm>

#include "core/base/check.h"
#include "core/base/overloaded.h"

namespace pawl::real::resp {
namespace {

void add_field(std::string& out, std::string_view name, std::int64_t value) {
  add_bulk(out, name);
  add_integer(out, value);
}

void add_limit(std::string& out, std::string_view name, const std::optional<std::int64_t>& limit,
               Protocol protocol) {
  add_bulk(out, name);
  if (limit) {
    add_integer(out, *limit);
  } else {
    add_nil(out, protocol);
  }
}

void add_range(std::string& out, const machine::Reserved& range, Protocol protocol) {
  add_map(out, 5, protocol);
  add_field(out, "first", range.first);
  add_field(out, "last", range.last);
  add_field(out, "count", range.count);
  add_field(out, "increment", range.increment);
  add_field(out, "revision", static_cast<std::int64_t>(range.revision));
}

void add_details(std::string& out, const machine::Sequence& sequence, Protocol protocol) {
  add_map(out, 10, protocol);
  add_bulk(out, "name");
  add_bulk(out, sequence.name);
  add_field(out, "current", sequence.current);
  add_field(out, "revision", static_cast<std::int64_t>(sequence.revision));
  add_field(out, "initial", sequence.parameters.initial);
  add_field(out, "increment", sequence.parameters.increment);
  add_limit(out, "min", sequence.parameters.min, protocol);
  add_limit(out, "max", sequence.parameters.max, protocol);
  add_field(out, "cycle", sequence.parameters.cycle ? 1 : 0);
  add_field(out, "incarnation", static_cast<std::int64_t>(sequence.incarnation));
  add_field(out, "clock", sequence.parameters.follows_clock ? 1 : 0);
}

void add_lock_fields(std::string& out, const machine::Lock& lock) {
  add_field(out, "token", static_cast<std::int64_t>(lock.token));
  add_bulk(out, "owner");
  add_bulk(out, lock.owner);
  add_field(out, "lease-ms", lock.lease.ns / milliseconds(1).ns);
  add_field(out, "slots", static_cast<std::int64_t>(lock.holders_max));
  add_bulk(out, "session");
  add_bulk(out, lock.session ? lock.session->lock + ":" + std::to_string(lock.session->token) : "");
}

void add_lock(std::string& out, const machine::Locked& locked, Protocol protocol) {
  add_map(out, 6, protocol);
  add_lock_fields(out, locked.lock);
  add_field(out, "left-ms", locked.left.ns / milliseconds(1).ns);
}

void add_claims(std::string& out, const machine::LocksListed& page, Protocol protocol) {
  add_array(out, 2);
  add_array(out, page.more ? 2 : 0);
  if (page.more) {
    const machine::Lock& last = page.claims.back().lock;
    add_bulk(out, last.name);
    add_integer(out, static_cast<std::int64_t>(last.token));
  }
  add_array(out, page.claims.size());
  for (const machine::ListedClaim& claim : page.claims) {
    add_map(out, 7, protocol);
    add_bulk(out, "name");
    add_bulk(out, claim.lock.name);
    add_field(out, "holds", claim.holds ? 1 : 0);
    add_lock_fields(out, claim.lock);
  }
}

void add_page(std::string& out, const machine::Listed& page, bool has_values) {
  add_array(out, 2);
  add_bulk(out, page.more && !page.sequences.empty() ? page.sequences.back().name : "");
  add_array(out, page.sequences.size() * (has_values ? 2 : 1));
  for (const machine::Sequence& sequence : page.sequences) {
    add_bulk(out, sequence.name);
    if (has_values) add_integer(out, sequence.current);
  }
}

/// The answer as the alternative that its shape promises: the node answers each ask with its own kind.
template <class Kind>
const Kind& as(const machine::Answer& answer) {
  const Kind* kind = std::get_if<Kind>(&answer);
  PAWL_CHECK(kind != nullptr);
  return *kind;
}

std::int64_t token_of(const machine::Answer& answer) {
  if (const auto* in_line = std::get_if<machine::InLine>(&answer))
    return static_cast<std::int64_t>(in_line->token);
  return static_cast<std::int64_t>(as<machine::Locked>(answer).lock.token);
}

std::int64_t time_left(const machine::Locked& locked) {
  return locked.left == Duration{} ? -1 : locked.left.ns / milliseconds(1).ns;
}

/// What shapes say that know an answer to "there is none"; false: it is an error.
bool add_missing(std::string& out, Shape shape, Protocol protocol) {
  switch (shape) {
    case Shape::LockOrNil: add_nil(out, protocol); return true;
    case Shape::TimeLeft: add_integer(out, -2); return true;
    default: return false;
  }
}

machine::Outcome outcome_of(const machine::StepAnswer& answer) {
  return std::visit(Overloaded{[](const machine::Missing&) -> machine::Outcome {
                                 return std::unexpected(Error{ErrorCode::NotFound, "no such sequence"});
                               },
                               [](const auto& it) -> machine::Outcome { return it; }},
                    answer);
}

}  // namespace

void add_outcome(std::string& out, Shape shape, const machine::Outcome& outcome, Protocol protocol) {
  if (!outcome) {
    const bool is_missing = outcome.error().code == ErrorCode::NotFound;
    if (shape == Shape::GoesOn && outcome.error().code == ErrorCode::Fenced) return add_integer(out, 0);
    if (!is_missing || !add_missing(out, shape, protocol)) add_error(out, outcome.error());
    return;
  }
  switch (shape) {
    case Shape::LastNumber: add_integer(out, as<machine::Reserved>(*outcome).last); break;
    case Shape::Range: add_range(out, as<machine::Reserved>(*outcome), protocol); break;
    case Shape::IsNew: add_integer(out, as<machine::Created>(*outcome).is_new ? 1 : 0); break;
    case Shape::Gone: add_simple(out, "OK"); break;
    case Shape::Details: add_details(out, as<machine::Found>(*outcome).sequence, protocol); break;
    case Shape::Page:
    case Shape::PageOfValues:
      add_page(out, as<machine::Listed>(*outcome), shape == Shape::PageOfValues);
      break;
    case Shape::Claims: add_claims(out, as<machine::LocksListed>(*outcome), protocol); break;
    case Shape::TimeLeft: add_integer(out, time_left(as<machine::Locked>(*outcome))); break;
    case Shape::GoesOn: add_integer(out, 1); break;
    case Shape::Token: add_integer(out, token_of(*outcome)); break;
    case Shape::IsHeld: add_integer(out, std::holds_alternative<machine::Locked>(*outcome) ? 1 : 0); break;
    case Shape::LockOrNil: add_lock(out, as<machine::Locked>(*outcome), protocol); break;
  }
}

void add_joined(std::string& out, Join join, std::span<const std::string> parts) {
  if (join != Join::Each) {
    const auto error =
        std::ranges::find_if(parts, [](const std::string& part) { return part.starts_with('-'); });
    if (error != parts.end()) {
      out += *error;
      return;
    }
  }
  if (join == Join::Array) add_array(out, parts.size());
  for (const std::string& part : parts) out += part;
}

void add_step_answers(std::string& out, Shape shape, Join join, std::span<const machine::StepAnswer> answers,
                      Protocol protocol) {
  if (join == Join::Last || (answers.size() == 1 && join == Join::Each))
    return add_outcome(out, shape, outcome_of(answers.back()), protocol);
  std::vector<std::string> parts;
  for (const machine::StepAnswer& answer : answers)
    add_outcome(parts.emplace_back(), shape, outcome_of(answer), protocol);
  add_joined(out, join, parts);
}

}  // namespace pawl::real::resp
