#include "tests/etcd_sim/watch_check.h"

#include <google/protobuf/util/message_differencer.h>

#include <algorithm>

#include "core/base/marks.h"

namespace pawl::etcd_sim {

std::vector<pb::Event> WatchCheck::events_until(const Watch& watch, std::int64_t revision) const {
  std::vector<pb::Event> events = history_.events(watch.complete + 1, revision);
  std::erase_if(events, [&](const pb::Event& it) {
    const auto filter =
        it.type() == pb::Event::PUT ? pb::WatchCreateRequest::NOPUT : pb::WatchCreateRequest::NODELETE;
    return !selects(watch.request, it.kv().key()) || std::ranges::count(watch.request.filters(), filter) > 0;
  });
  if (!watch.request.prev_kv())
    for (pb::Event& event : events) event.clear_prev_kv();
  return events;
}

/// A client resumes all its watches after this revision.
std::string WatchCheck::check_progress(std::int64_t revision) const {
  for (const auto& [id, watch] : watches_) {
    if (!watch.is_created) continue;
    PAWL_SOMETIMES("etcd.progress-is-reported");
    if (!events_until(watch, revision).empty()) return "progress is reported before an event";
    if (watch.newest_event > revision) return "progress is reported behind an event";
  }
  return {};
}

std::string WatchCheck::check(const pb::WatchResponse& response) {
  const std::int64_t revision = response.header().revision();
  if (revision > history_.revision()) return "its revision is in the future";
  if (response.watch_id() == -1) return check_progress(revision);
  const auto found = watches_.find(response.watch_id());
  if (found == watches_.end()) return "there is no such watch";
  Watch& watch = found->second;
  if (response.canceled()) {
    PAWL_SOMETIMES("etcd.watch-is-compacted", response.compact_revision() != 0);
    if (response.compact_revision() == 0 && !canceled_.contains(response.watch_id()))
      return "nobody canceled it";
    const bool is_justified = response.compact_revision() == 0 ||
                              (watch.complete < response.compact_revision() &&
                               response.compact_revision() <= history_.compacted_revision() + 1);
    watches_.erase(found);
    return is_justified ? "" : "its events are not compacted";
  }
  if (response.created()) {
    watch.is_created = true;
    watch.complete = watch.request.start_revision() == 0 ? revision : watch.request.start_revision() - 1;
    return revision < watch.revision_at_request ? "its revision is stale" : "";
  }
  PAWL_SOMETIMES("etcd.events-arrive", !response.events().empty());
  const auto is_same = [](const pb::Event& a, const pb::Event& b) {
    return google::protobuf::util::MessageDifferencer::Equals(a, b);
  };
  if (!std::ranges::equal(events_until(watch, revision), response.events(), is_same))
    return "the history has other events";
  watch.complete = std::max(watch.complete, revision);
  if (!response.events().empty()) watch.newest_event = response.events().rbegin()->kv().mod_revision();
  return {};
}

}  // namespace pawl::etcd_sim
