#include "sim/pawl/audit/watch_audit.h"

#include <algorithm>
#include <tuple>

#include "core/base/marks.h"

namespace pawl::sim {

void AuditedWatchHub::add(client::WatchId id, const client::WatchSpec& spec, Instant now) {
  const std::uint64_t lanes = client::watched_groups(spec, groups_).size();
  std::uint64_t all = lanes;
  for (const auto& [other, watcher] : watchers_) all += watcher.lanes;
  PAWL_SOMETIMES("client.watch-is-one-too-many", all > options_.lanes_max);
  if (all > options_.lanes_max)
    excess_.insert(id);
  else
    watchers_.emplace(id, Watcher{lanes, spec.shared_stream});
  added_at_ = std::min(added_at_, now);
  hub_.add(id, spec, now);
}

void AuditedWatchHub::remove(client::WatchId id) {
  watchers_.erase(id);
  hub_.remove(id);
}

void AuditedWatchHub::acknowledge(client::WatchId id) {
  if (const auto found = watchers_.find(id); found != watchers_.end() && found->second.unread_events) {
    found->second.unread_events.reset();
    if (found->second.stream != client::WatchId{}) reading_.insert(found->second.stream);
  }
  hub_.acknowledge(id);
}

void AuditedWatchHub::request_progress(client::WatchId id) {
  if (const auto found = watchers_.find(id); found != watchers_.end()) found->second.wants_progress = true;
  hub_.request_progress(id);
}

void AuditedWatchHub::polled(client::PollId id, const machine::Outcome& outcome, Instant now) {
  const Instant sent_at = polls_.extract(id).mapped();
  if (!outcome) errors_.insert(outcome.error().code);
  has_had_trouble_ = has_had_trouble_ || !outcome || now - sent_at >= options_.unavailable_timeout;
  hub_.polled(id, outcome, now);
}

client::WatchOutput AuditedWatchHub::take(Instant now) {
  for (const client::WatchId stream : std::exchange(reading_, {})) read_at_[stream] = now;
  client::WatchOutput output = hub_.take(now);
  const Instant since = std::min(now, std::exchange(added_at_, kNever));
  for (const client::WatchPoll& poll : output.polls)
    if (!polls_.emplace(poll.id, since).second) report_("two polls share an ID");
  for (const auto& [id, sent_at] : polls_)
    has_had_trouble_ = has_had_trouble_ || now - sent_at >= options_.unavailable_timeout;
  for (const client::WatchBatch& batch : output.batches) check(batch, now);
  for (const client::WatchEnd& end : output.ends) check(end, now);
  check_state(now);
  return output;
}

void AuditedWatchHub::shut_down(Instant now) {
  errors_.insert(ErrorCode::ShuttingDown);
  hub_.end_all({ErrorCode::ShuttingDown, "the node shuts down"});
  for (const auto& [id, watcher] : watchers_) acknowledge(id);
  std::ignore = take(now);
  if (!watchers_.empty()) report_("a watch outlives the shutdown of its node");
}

void AuditedWatchHub::check(const client::WatchBatch& batch, Instant now) {
  const auto found = watchers_.find(batch.watcher);
  if (found == watchers_.end()) return report_("a watch that has ended or was one too many gets a batch");
  Watcher& watcher = found->second;
  if (watcher.unread_events) report_("a watch gets a batch before it has read the previous one");
  if (!watcher.sent_at && !batch.lists.empty()) report_("the first batch of a watch has events");
  watcher = {.lanes = watcher.lanes,
             .stream = watcher.stream,
             .sent_at = now,
             .unread_events = batch.events().size()};
}

void AuditedWatchHub::check(const client::WatchEnd& end, Instant now) {
  // With the hub's memory used up, it waits no longer than this for a reader.
  constexpr Duration kUnreadTimeoutWhenFull = seconds(2);
  const ErrorCode code = end.error.code;
  if (excess_.erase(end.watcher) != 0 && code == ErrorCode::Overloaded) return;
  const auto found = watchers_.extract(end.watcher);
  if (!found) return report_("a watch ends twice");
  const Watcher& watcher = found.mapped();
  const bool is_unread =
      watcher.unread_events && watcher.sent_at &&
      unread_time(watcher, now) >= std::min(options_.unread_timeout, kUnreadTimeoutWhenFull);
  PAWL_SOMETIMES("client.watch-ends-unread", is_unread);
  if (watcher.unread_events && !is_unread) report_("a watch ends before it has read its last batch");
  const bool has_cause = code == ErrorCode::Overloaded ? is_unread
                         : code == ErrorCode::NotLeader
                             ? has_had_trouble_ && now - began_ >= options_.unavailable_timeout
                             : errors_.contains(code) && certainty(code) != Certainty::MayHaveHappened;
  if (!has_cause) report_("a watch ends without a cause: " + end.error.detail);
}

Duration AuditedWatchHub::unread_time(const Watcher& watcher, Instant now) const {
  const auto stream = read_at_.find(watcher.stream);
  return now - std::max(*watcher.sent_at, stream == read_at_.end() ? Instant{} : stream->second);
}

/// The hub looks at its watchers once in each progress interval, so it may be that much late.
void AuditedWatchHub::check_state(Instant now) const {
  constexpr std::uint64_t kEventBytesMin = 256;
  const Duration interval = options_.progress_interval;
  std::uint64_t unread_events = 0;
  for (const auto& [id, watcher] : watchers_) {
    if (!watcher.sent_at) continue;
    const Duration idle = now - *watcher.sent_at;
    // Watchers may share their events.
    unread_events = std::max(unread_events, watcher.unread_events.value_or(0));
    if (watcher.unread_events && unread_time(watcher, now) > options_.unread_timeout + interval)
      report_("a watch that nobody reads does not end");
    if (!watcher.unread_events && (watcher.wants_progress || idle > interval * 2))
      report_("an idle watch gets no report of progress");
  }
  if (!excess_.empty()) report_("a watch beyond the limit is not refused");
  if (hub_.watcher_count() != watchers_.size()) report_("the hub miscounts its watches");
  if (hub_.held_bytes() < unread_events * kEventBytesMin || hub_.held_bytes() > UINT32_MAX ||
      (watchers_.empty() && hub_.held_bytes() != 0))
    report_("the hub miscounts the bytes that it holds");
  if (hub_.wake_at() <= now || (!watchers_.empty() && hub_.wake_at() > now + interval))
    report_("the hub's timer is in the past, or too late");
}

}  // namespace pawl::sim
