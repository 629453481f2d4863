#include "core/client/watcher_state.h"

#include <algorithm>
#include <utility>

#include "core/base/check.h"
#include "core/base/marks.h"

namespace pawl::client {

PageLists::Matches WatcherState::select(const Lane& it, const PageLists& page) const {
  PageLists::Matches matches;
  for (std::uint32_t index = 0; index < page.page().size(); ++index) {
    const store::Event& event = *page.page()[index];
    if (position_of(event) >= it.position && is_selected(spec, event)) matches.push_back(index);
  }
  return matches;
}

bool WatcherState::is_withheld(const EventList& list) const {
  return spec.whole_revisions &&
         list.events.back()->event.entry->revision >= lanes.front().reached().revision;
}

void WatcherState::add(EventListPtr list, WatchMemory& memory) {
  if (!list) return;
  memory.hold(stream(), *list);
  buffer_bytes += list->bytes;
  buffer.push_back(std::move(list));
}

void WatcherState::seal(const CursorFormat& cursors) {
  PAWL_CHECK(!sealed);
  std::vector<EventPosition> positions;
  positions.reserve(lanes.size());
  for (const Lane& it : lanes) positions.push_back(it.reached());
  if (spec.whole_revisions) positions.front().ordinal = 0;
  const auto withheld =
      std::ranges::find_if(buffer, [&](const EventListPtr& it) { return is_withheld(*it); });
  PAWL_SOMETIMES("client.watch-withholds-part-of-a-revision", withheld != buffer.end());
  sealed = WatchBatch{.watcher = id,
                      .lists = {buffer.begin(), withheld},
                      .cursor = cursors.write(scope, positions),
                      .complete_revision = std::ranges::min(positions).revision - 1};
  for (const EventListPtr& list : sealed->lists) buffer_bytes -= list->bytes;
  buffer.erase(buffer.begin(), withheld);
  wants_progress = false;
}

void WatcherState::acknowledge(WatchMemory& memory) {
  if (!sent) return;
  memory.release(stream(), *std::exchange(sent, std::nullopt));
  if (!is_inside_revision()) memory.end_overdraft(id);
}

void WatcherState::release_all(WatchMemory& memory) {
  memory.release(stream(), buffer);
  if (sealed) memory.release(stream(), sealed->lists);
  if (sent) memory.release(stream(), *sent);
  memory.end_overdraft(id);
}

}  // namespace pawl::client
