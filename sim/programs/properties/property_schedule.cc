#include "sim/programs/properties/property_schedule.h"

#include <fmt/format.h>

#include <algorithm>
#include <utility>

#include "core/base/check.h"

namespace pawl::sim::external {
namespace {

using PropertyKind = StatedProperty::Kind;

/// A fault may leave an evaluation waiting for ever.
constexpr Duration kEvaluationTime = seconds(10);
constexpr std::int64_t kOutageSlowdown = 5;

}  // namespace

PropertySchedule::PropertySchedule(std::span<const StatedProperty> properties, Duration usual_limit,
                                   SimTime now)
    : usual_limit_(usual_limit) {
  for (const StatedProperty& property : properties)
    entries_.push_back(
        {&property, property.kind == PropertyKind::Eventually ? kSimNever : now + property.interval});
}

void PropertySchedule::begin_last_evaluations(SimTime now) {
  if (drivers_ended_ != kSimNever) return;
  drivers_ended_ = now;
  for (Entry& entry : entries_)
    if (entry.property->kind == PropertyKind::Eventually) entry.due = entry.last_from = now;
  begin_last_of_others(now);
}

/// The work that `eventually` waits for may break them.
void PropertySchedule::begin_last_of_others(SimTime now) {
  const auto is_awaited = [](const Entry& entry) {
    return entry.property->kind == PropertyKind::Eventually && !entry.has_verdict;
  };
  if (drivers_ended_ == kSimNever || std::ranges::any_of(entries_, is_awaited)) return;
  for (Entry& entry : entries_)
    if (entry.last_from == kSimNever) entry.due = entry.last_from = now;
}

SimTime PropertySchedule::deadline_of(const Entry& entry) const {
  return entry.last_from == kSimNever ? kSimNever
                                      : entry.last_from + entry.property->time_limit.value_or(usual_limit_);
}

const StatedProperty* PropertySchedule::begin_evaluation(SimTime now, bool is_in_outage) {
  if (current_ != nullptr || now < next_time()) return nullptr;
  current_ = &*std::ranges::min_element(
      entries_, {}, [](const Entry& entry) { return entry.has_verdict ? kSimNever : entry.due; });
  began_ = now;
  is_in_outage_ = is_in_outage;
  give_up_at_ = now + kEvaluationTime;
  // A command may be slow. A query that hangs has a connection from the time of the faults.
  if (current_->last_from != kSimNever && !current_->property->command.empty())
    give_up_at_ = std::max(give_up_at_, deadline_of(*current_));
  return current_->property;
}

std::optional<PropertySchedule::Verdict::Kind> PropertySchedule::judge(const Entry& entry,
                                                                       Evaluation::Result result,
                                                                       SimTime calm_since) const {
  using enum Evaluation::Result;
  using enum Verdict::Kind;
  const PropertyKind kind = entry.property->kind;
  const bool is_last = began_ >= entry.last_from;
  const bool is_late = began_ >= deadline_of(entry);
  if (result == Holds) return kind != PropertyKind::Always || is_last ? std::optional(Held) : std::nullopt;
  const bool is_query = entry.property->command.empty();
  if (kind == PropertyKind::Sometimes && (!is_query || result == DoesNotHold))
    return is_last ? std::optional(NotReached) : std::nullopt;
  // The test itself may be wrong.
  if (is_query ? result != DoesNotHold : !entry.has_answered)
    return is_late ? std::optional(Unknown) : std::nullopt;
  // A success in the same calm period shows that no earlier fault explains the failure.
  const bool is_unexplained = result != TimedOut && entry.held_at >= calm_since;
  const bool is_final =
      is_late || (kind == PropertyKind::Always && (result == DoesNotHold || is_unexplained));
  return is_final ? std::optional(Broken) : std::nullopt;
}

std::optional<PropertySchedule::Verdict> PropertySchedule::end_evaluation(const Evaluation& evaluation,
                                                                          SimTime now, SimTime calm_since) {
  PAWL_CHECK(current_ != nullptr);
  Entry& entry = *std::exchange(current_, nullptr);
  entry.has_answered = entry.has_answered || evaluation.is_answer();
  if (evaluation.result == Evaluation::Result::Holds) entry.held_at = began_;
  const auto kind = judge(entry, evaluation.result, calm_since);
  if (!kind) {
    Duration pause = entry.property->interval * (is_in_outage_ ? kOutageSlowdown : 1);
    // A long wait costs few evaluations.
    if (drivers_ended_ != kSimNever) pause = std::max(pause, nanoseconds((now - drivers_ended_).ns / 4));
    entry.due = began_ < entry.last_from && entry.last_from != kSimNever
                    ? now
                    : std::min(now + pause, deadline_of(entry));
    return std::nullopt;
  }
  entry.has_verdict = true;
  begin_last_of_others(now);
  const bool has_waited = *kind != Verdict::Kind::Held && began_ >= deadline_of(entry);
  const std::int64_t waited_ms = has_waited ? (now - drivers_ended_).ns / milliseconds(1).ns : 0;
  return Verdict{entry.property, *kind,
                 (has_waited ? fmt::format(" {} ms after the drivers have ended", waited_ms) : "") +
                     (evaluation.evidence.empty() ? "" : ": " + evaluation.evidence)};
}

SimTime PropertySchedule::next_time() const {
  if (current_ != nullptr) return give_up_at_;
  SimTime next = kSimNever;
  for (const Entry& entry : entries_)
    if (!entry.has_verdict) next = std::min(next, entry.due);
  return next;
}

bool PropertySchedule::is_complete() const { return std::ranges::all_of(entries_, &Entry::has_verdict); }

}  // namespace pawl::sim::external
