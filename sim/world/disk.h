#pragma once
// The simulated disk of one host: what is durable, and the writes that are not yet. Writes become durable
// late and in order, several at once; a crash keeps any prefix of those under way and loses the rest. What it
// holds is a value: it can be wiped, copied and exchanged while its host is down. An image that holds bytes
// may have `crash(const S::Write* under_way, Stream&)`: then the first write that was lost may be there in
// part. One that can be damaged has `bool suffer(Stream&)`, and `bool lose_what_was_cached()` for a write
// that failed and could be read all the same: they find out whether a start would notice, and change nothing.

#include <cstdint>
#include <deque>
#include <map>
#include <optional>
#include <utility>
#include <vector>

#include "sim/base/event_queue.h"
#include "sim/base/strikes.h"
#include "sim/choice/stream.h"
#include "sim/scenario/plan.h"
#include "sim/system/system.h"

namespace pawl::sim {

template <System S>
class Disk {
 public:
  using Image = typename S::Image;

  Disk(const DiskPlan& plan, HostId owner, EventQueue& queue, Stream& choices)
      : plan_(plan), owner_(owner), queue_(&queue), choices_(&choices) {}

  /// Takes a write; plans a DiskDone or DiskLazy event if none is under way. `life` tags the events.
  void write(Write<S>&& write, std::uint64_t life);
  /// At a DiskDone event of this batch: what was under way is durable, and the next write begins. Returns the
  /// number up to which everything is durable; nothing if the disk hangs or fails, or the event is overtaken.
  /// Not after a failure.
  std::optional<std::uint64_t> done(std::uint32_t batch, std::uint64_t life);
  /// At a DiskLazy event: the host writes what nobody waits for, if nothing else is under way.
  void lazy(std::uint64_t life);
  /// Takes a look-up; plans a DiskFinds event. It reads what is durable then, or what is now.
  void look_up(Lookup<S>&& lookup, std::uint64_t life);
  /// At a DiskFinds event.
  std::optional<LookedUp<S>> find(std::uint32_t slot);
  /// The process dies: a chosen prefix of the writes under way is durable, the others never were. Returns how
  /// many were lost.
  std::uint64_t crash();
  /// Only the process dies, and the machine finishes all its writes.
  void write_back() {
    for (; !has_failed_ && !waiting_.empty(); waiting_.pop_front())
      image_.apply(std::move(waiting_.front().content));
    if (!has_failed_) writing_ = 0;
  }
  /// For a system with `unsynced(node)`: what the dying node changed and never asked to have written. The
  /// image's crash() decides how much of it survives.
  template <class Changes>
  void hold_unsynced(Changes&& changes) {
    image_.hold_unsynced(std::forward<Changes>(changes));
  }
  /// Whether the start after the last crash() notices damage.
  bool is_damaged() const { return is_damaged_; }

  const Image& image() const { return image_; }
  /// The folder is another one from now on. Only while the host is down.
  void replace(Image image) { image_ = std::move(image); }
  std::size_t waiting() const { return waiting_.size(); }

  /// Writes take `factor` times as long; what is under way goes on at the new pace if that is quicker.
  void set_slow(std::int64_t factor, std::uint64_t life);
  /// While hung nothing becomes durable; writes that were under way finish after unhang().
  void hang() { ++hung_; }
  void unhang(std::uint64_t life);
  /// A full disk still takes writes for a while, and then none ends until there is room.
  void set_full(bool is_full, std::uint64_t life);
  /// The next write that ends fails (EIO, EROFS), and none is begun after it as long as the process lives.
  void set_failing(bool is_failing) { is_failing_ = is_failing; }
  bool has_failed() const { return has_failed_; }
  /// After a failure: the writes that were waiting are gone, and the disk takes new ones.
  void recover() {
    waiting_.clear();
    writing_ = 0;
    is_failing_ = has_failed_ = false;
  }

 private:
  std::uint64_t leave_writes_behind();
  void begin(std::uint64_t life);
  void plan_end(Duration in, std::uint64_t life) { plan(in, EventKind::DiskDone, ++batch_, life); }
  void go_on(std::uint64_t life);
  Duration draw_latency();
  void plan(Duration in, EventKind kind, std::uint32_t slot, std::uint64_t life) {
    queue_->plan_in(in, kind, static_cast<std::uint8_t>(owner_.value), slot, life);
  }

  DiskPlan plan_;
  HostId owner_;
  EventQueue* queue_;
  Stream* choices_;
  Image image_;
  std::deque<Write<S>> waiting_;
  /// The first so many of `waiting_` are being written; 0: the disk is idle.
  std::size_t writing_ = 0;
  /// Which planned end of a batch counts: the newest.
  std::uint32_t batch_ = 0;
  /// By slot: what is still to be read, and what was read and is still to be told.
  std::vector<std::optional<Lookup<S>>> lookups_;
  std::map<std::uint32_t, std::optional<LookedUp<S>>> found_;
  bool is_lazy_planned_ = false;
  bool finished_while_hung_ = false;
  std::int64_t slow_factor_ = 1;
  std::uint32_t hung_ = 0;
  bool is_full_ = false;
  /// A write found no room.
  bool lacks_room_ = false;
  bool is_failing_ = false;
  bool has_failed_ = false;
  bool is_damaged_ = false;
};

template <System S>
void Disk<S>::write(Write<S>&& write, std::uint64_t life) {
  const bool is_urgent = write.is_urgent;
  waiting_.push_back(std::move(write));
  if (writing_ != 0) return;
  if (is_urgent) {
    begin(life);
  } else if (!is_lazy_planned_) {
    is_lazy_planned_ = true;
    plan(choices_->millis("disk.lazy", plan_.lazy_ms, Quiet::Least), EventKind::DiskLazy, 0, life);
  }
}

template <System S>
void Disk<S>::begin(std::uint64_t life) {
  // One batch takes what is waiting, sometimes only the first of it.
  writing_ = waiting_.size();
  if (writing_ > 1 && choices_->chance("disk.partial", 500'000))
    writing_ = 1 + choices_->choose("disk.batch", writing_, writing_ - 1);
  PAWL_SOMETIMES("disk.many-writes-are-one-batch", writing_ > 1);
  PAWL_SOMETIMES("disk.batch-leaves-writes-behind", writing_ < waiting_.size());
  plan_end(draw_latency(), life);
}

template <System S>
void Disk<S>::set_slow(std::int64_t factor, std::uint64_t life) {
  const bool is_quicker = factor < slow_factor_;
  slow_factor_ = factor;
  PAWL_SOMETIMES("disk.is-quick-again-in-the-middle-of-a-write", is_quicker && writing_ != 0);
  if (is_quicker && writing_ != 0 && !finished_while_hung_) plan_end(draw_latency(), life);
}

template <System S>
Duration Disk<S>::draw_latency() {
  const Duration usual = choices_->micros("disk.sync", plan_.sync_us, Quiet::Least);
  const Duration latency = usual * slow_factor_;
  PAWL_STRIKES("fault.slow-disk-delays-a-write", latency > usual);
  if (!choices_->chance("disk.stall", plan_.stall_ppm)) return latency;
  return latency + choices_->millis("disk.stall_ms", plan_.stall_ms, Quiet::Least);
}

template <System S>
std::optional<std::uint64_t> Disk<S>::done(std::uint32_t batch, std::uint64_t life) {
  if (batch != batch_) return std::nullopt;
  if (is_full_ && choices_->chance("disk.no-room", 100'000)) lacks_room_ = true;
  if (hung_ != 0 || lacks_room_) {
    PAWL_STRIKES("fault.hung-disk-keeps-a-write-waiting", hung_ != 0 && writing_ > 0);
    PAWL_STRIKES("fault.full-disk-keeps-a-write-waiting", lacks_room_ && writing_ > 0);
    finished_while_hung_ = true;
    return std::nullopt;
  }
  has_failed_ = is_failing_;
  if (has_failed_) return std::nullopt;
  std::optional<std::uint64_t> durable;
  for (; writing_ > 0; --writing_) {
    durable = waiting_.front().number;
    image_.apply(std::move(waiting_.front().content));
    waiting_.pop_front();
  }
  bool is_urgent = false;
  for (const Write<S>& write : waiting_) is_urgent = is_urgent || write.is_urgent;
  if (is_urgent) begin(life);
  return durable;
}

template <System S>
void Disk<S>::lazy(std::uint64_t life) {
  is_lazy_planned_ = false;
  if (writing_ != 0 || waiting_.empty()) return;
  PAWL_SOMETIMES("disk.writes-what-nobody-waits-for");
  begin(life);
}

template <System S>
void Disk<S>::look_up(Lookup<S>&& lookup, std::uint64_t life) {
  lookups_.push_back(std::move(lookup));
  const auto slot = static_cast<std::uint32_t>(lookups_.size() - 1);
  if (choices_->chance("disk.reads_at_once", 500'000)) found_.emplace(slot, find(slot));
  plan(draw_latency(), EventKind::DiskFinds, slot, life);
}

template <System S>
std::optional<LookedUp<S>> Disk<S>::find(std::uint32_t slot) {
  if (auto found = found_.extract(slot)) return std::move(found.mapped());
  if constexpr (requires { image_.find(lookups_[slot]->content); }) {
    if (slot >= lookups_.size() || !lookups_[slot]) return std::nullopt;
    LookedUp<S> found{lookups_[slot]->number, image_.find(lookups_[slot]->content)};
    lookups_[slot].reset();
    return found;
  }
  return std::nullopt;
}

template <System S>
void Disk<S>::unhang(std::uint64_t life) {
  if (--hung_ != 0 || !finished_while_hung_) return;
  PAWL_STRIKES("fault.hung-disk-goes-on");
  go_on(life);
}

template <System S>
void Disk<S>::set_full(bool is_full, std::uint64_t life) {
  is_full_ = is_full;
  if (is_full || !std::exchange(lacks_room_, false)) return;
  PAWL_STRIKES("fault.full-disk-has-room-again");
  go_on(life);
}

template <System S>
void Disk<S>::go_on(std::uint64_t life) {
  if (hung_ != 0 || lacks_room_ || !std::exchange(finished_while_hung_, false)) return;
  plan_end(nanoseconds(0), life);
}

/// Returns how many of them are there whole.
template <System S>
std::uint64_t Disk<S>::leave_writes_behind() {
  const bool is_read_only = has_failed_ && choices_->chance("disk.read_only", 250'000);
  const std::uint64_t begun = is_read_only ? 0 : has_failed_ ? writing_ : waiting_.size();
  const std::uint64_t kept = choices_->choose("disk.kept", begun + 1, begun);
  for (std::uint64_t i = 0; i < kept; ++i) image_.apply(std::move(waiting_[i].content));
  const bool is_cut = kept < writing_ && !is_read_only;
  PAWL_SOMETIMES("disk.read-only-disk-keeps-nothing-of-a-write", is_read_only && kept < writing_);
  PAWL_SOMETIMES("disk.failed-write-is-cut-off", has_failed_ && is_cut);
  PAWL_SOMETIMES("disk.failed-write-is-there-whole", has_failed_ && kept == writing_);
  // An image that holds bytes finds out what is left of the write that was under way.
  if constexpr (requires(Write<S>& write) { image_.crash(&write.content, *choices_); }) {
    image_.crash(is_cut ? &waiting_[kept].content : nullptr, *choices_);
  }
  return kept;
}

template <System S>
std::uint64_t Disk<S>::crash() {
  const std::uint64_t kept = leave_writes_behind();
  is_damaged_ = false;
  if constexpr (requires { image_.lose_what_was_cached(); }) {
    if (has_failed_ && kept > 0 && choices_->chance("disk.only_cached", 500'000))
      is_damaged_ = image_.lose_what_was_cached();
  }
  if constexpr (requires { image_.suffer(*choices_); }) {
    if (choices_->chance("disk.damage", plan_.damage_ppm)) is_damaged_ |= image_.suffer(*choices_);
  }
  const std::uint64_t lost = waiting_.size() - kept;
  PAWL_STRIKES("fault.crash-loses-writes", lost > 0);
  PAWL_STRIKES("fault.crash-keeps-writes-that-nobody-was-told-of", kept > 0);
  PAWL_STRIKES("fault.crash-keeps-some-writes-and-loses-others", kept > 0 && lost > 0);
  PAWL_STRIKES("fault.crash-finds-a-hung-disk", finished_while_hung_ && hung_ != 0);
  waiting_.clear();
  lookups_.clear();
  found_.clear();
  writing_ = 0;
  is_lazy_planned_ = false;
  finished_while_hung_ = false;
  lacks_room_ = false;
  has_failed_ = false;
  return lost;
}

}  // namespace pawl::sim
