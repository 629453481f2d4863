#include "core/node/group/disk_watch.h"

#include <utility>

namespace pawl::node {

void DiskWatch::writes(Instant now, PersistSeq seq, std::uint64_t bytes) {
  under_way_.push_back({seq, now, bytes});
  unwritten_bytes_ += bytes;
}

std::optional<DiskNews> DiskWatch::persisted(Instant now, PersistSeq seq) {
  if (under_way_.empty() || under_way_.front().seq > seq) return std::nullopt;
  const Duration after = now - stands_since();
  progressed_at_ = now;
  if (after >= limits_.hangs) slow_write_ = {.ended = now, .took = after};
  while (!under_way_.empty() && under_way_.front().seq <= seq) {
    unwritten_bytes_ -= under_way_.front().bytes;
    under_way_.pop_front();
  }
  if (!std::exchange(hangs_, false)) return std::nullopt;
  return DiskNews{.what = DiskNews::What::GoesOn, .after = after};
}

std::optional<DiskNews> DiskWatch::has_room(std::uint64_t bytes) {
  room_bytes_ = bytes;
  const Room before = room_;
  const std::uint64_t enough_again = limits_.room_least_bytes + limits_.room_least_bytes / 4;
  const bool is_full = bytes < (before == Room::None ? enough_again : limits_.room_least_bytes);
  room_ = is_full ? Room::None : bytes < limits_.room_warned_bytes ? Room::Little : Room::Enough;
  if (room_ == before) return std::nullopt;
  DiskNews news{.what = DiskNews::What::HasRoomAgain, .after = {}, .room_bytes = bytes};
  if (room_ == Room::None) news.what = DiskNews::What::IsFull;
  if (room_ == Room::Little && before == Room::Enough) news.what = DiskNews::What::HasLittleRoom;
  return news;
}

std::optional<DiskNews> DiskWatch::look(Instant now) {
  if (hangs_ || under_way_.empty() || now < stands_since() + limits_.hangs) return std::nullopt;
  hangs_ = true;
  return DiskNews{.what = DiskNews::What::Hangs, .after = now - stands_since()};
}

bool DiskWatch::is_unfit(Instant now) const {
  if (room_ == Room::None) return true;
  if (!hangs_) return false;
  return unwritten_bytes_ >= limits_.unwritten_bytes_max / 2 || now >= stands_since() + limits_.patience;
}

Instant DiskWatch::wake_at(Instant now) const {
  if (under_way_.empty()) return kNever;
  const Instant at = stands_since() + (hangs_ ? limits_.patience : limits_.hangs);
  return at > now ? at : kNever;
}

}  // namespace pawl::node
