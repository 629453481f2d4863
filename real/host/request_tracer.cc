#include "real/host/request_tracer.h"

#include <algorithm>
#include <utility>

#include "real/base/clock.h"
#include "real/host/request_summary.h"

namespace pawl::real {

void RequestTracer::begin(std::size_t slot, Origin origin, const node::Ask& ask, Instant arrived_at) {
  if (slot >= traces_.size()) traces_.resize(slot + 1);
  Trace& trace = traces_[slot];
  const RequestSummary summary = summarize(ask);
  trace.label.command = origin.command.empty() ? origin.caller->command : origin.command;
  trace.label.caller = std::move(origin.caller);
  trace.label.is_large = summary.is_large;
  trace.label.operation = summary.operation;
  trace.label.space.assign(summary.space.substr(0, RequestLabel::kNameBytesMax));
  trace.label.name.assign(summary.name.substr(0, RequestLabel::kNameBytesMax));
  trace.waits = summary.waits;
  trace.arrived_at = arrived_at;
  trace.admitted_at = kNever;
  trace.deletions.clear();
  if (const auto* request = std::get_if<machine::Request>(&ask))
    deletions_.find_in(*request, trace.deletions);
  activity_.count_request(trace.label, origin.count, arrived_at);
}

void RequestTracer::admit(std::size_t slot, Instant now) {
  if (!has_trace(slot)) return;
  Trace& trace = traces_[slot];
  trace.admitted_at = now;
  trace.step_time = meter_.steps().sum();
  trace.disk_time = meter_.disk_time(now);
}

void RequestTracer::end(std::size_t slot, const machine::Outcome& outcome, Instant now) {
  if (!has_trace(slot)) return;
  Trace& trace = traces_[slot];
  if (!trace.deletions.empty())
    deletions_.write(trace.deletions, *trace.label.caller, outcome, trace.arrived_at, now);
  if (!trace.waits && activity_.is_slow(now - trace.arrived_at)) {
    trace.label.is_large = trace.label.is_large || (outcome && has_deleted_many(*outcome));
    activity_.add_slow_request({.answered_at = read_wall(),
                                .label = trace.label,
                                .outcome = outcome ? "ok" : name(outcome.error().code),
                                .times = times_of(trace, now)});
  }
  trace.label.caller.reset();
}

/// Computing and writing overlap. Such time counts as computing.
StageTimes RequestTracer::times_of(const Trace& trace, Instant now) const {
  const Instant admitted_at = std::clamp(trace.admitted_at, trace.arrived_at, now);
  const Duration rest = now - admitted_at;
  const Duration computing = std::min(rest, meter_.steps().sum() - trace.step_time);
  const Duration disk = std::clamp(meter_.disk_time(now) - trace.disk_time, Duration{}, rest - computing);
  return {.queued = admitted_at - trace.arrived_at,
          .computing = computing,
          .disk = disk,
          .waiting = rest - computing - disk};
}

}  // namespace pawl::real
