#include "sim/base/event_queue.h"

#include <array>
#include <cstddef>

#include <algorithm>

#include "core/base/check.h"

namespace pawl::sim {

const char* name_of(EventKind kind) {
  static constexpr std::array kNames{
      "deliver",         "hang-up",       "turn",         "wake",         "disk-done",
      "disk-lazy",       "disk-finds",    "start",        "resume",       "request-arrives",
      "give-up-arrives", "reply-arrives", "client-timer", "fault-begins", "fault-ends",
      "phase",           "gone"};
  static_assert(kNames.size() == static_cast<std::size_t>(EventKind::Gone) + 1);
  return kNames[static_cast<std::size_t>(kind)];
}

void EventQueue::plan(SimTime at, EventKind kind, std::uint8_t node, std::uint32_t slot, std::uint64_t tag) {
  constexpr Duration kSoon = milliseconds(8);
  at = std::max(at, now_);
  if (at - now_ > kSoon || soon_count_ == soon_.size()) {
    heap_.emplace_back();
    return rise(heap_.size() - 1, {at, order_++, tag, slot, kind, node});
  }
  Event* place = &soon_[soon_count_++];
  for (; place != soon_.data() && place[-1].at <= at; --place) *place = place[-1];
  *place = {at, order_++, tag, slot, kind, node};
}

Event EventQueue::pop() {
  if (soon_count_ == 0 || (!heap_.empty() && is_before(heap_.front(), soon_[soon_count_ - 1])))
    return pop_from_heap();
  const Event first = soon_[--soon_count_];
  now_ = first.at;
  return first;
}

Event EventQueue::pop_from_heap() {
  PAWL_CHECK(!heap_.empty());
  const Event first = heap_.front();
  const Event last = heap_.back();
  heap_.pop_back();
  now_ = first.at;
  if (heap_.empty()) return first;
  // The hole goes down to the lowest level, where the last event came from and most likely belongs.
  std::size_t hole = 0;
  for (std::size_t child = first_child(hole); child < heap_.size(); child = first_child(hole)) {
    if (child + 4 <= heap_.size()) {
      const std::size_t left = child + (is_before(heap_[child + 1], heap_[child]) ? 1U : 0U);
      const std::size_t right = child + (is_before(heap_[child + 3], heap_[child + 2]) ? 3U : 2U);
      child = is_before(heap_[right], heap_[left]) ? right : left;
    } else {
      for (std::size_t other = child + 1; other < heap_.size(); ++other)
        if (is_before(heap_[other], heap_[child])) child = other;
    }
    heap_[hole] = heap_[child];
    hole = child;
  }
  rise(hole, last);
  return first;
}

void EventQueue::rise(std::size_t hole, const Event& event) {
  while (hole > 0) {
    const std::size_t parent = (hole - 1) / 4;
    if (!is_before(event, heap_[parent])) break;
    heap_[hole] = heap_[parent];
    hole = parent;
  }
  heap_[hole] = event;
}

}  // namespace pawl::sim
