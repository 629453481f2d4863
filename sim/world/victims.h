#pragma once
// The hosts as the nemesis sees them: what can be done to them, and just enough of what they are to aim at.

#include <cstdint>
#include <span>
#include <string_view>

#include "core/base/time.h"
#include "sim/base/event_queue.h"
#include "sim/system/system.h"

namespace pawl::sim {

/// A death sentence: the process dies between two effects of the first step that `aim` fits.
struct Doom {
  Aim aim = kAimNow;
  /// Then it starts again.
  Duration down;
  /// It dies then at the latest.
  SimTime until;
  /// Only the process dies. The machine keeps its power, and so what the process wrote without a sync.
  bool spares_machine = false;
};

/// A message of a system that has `type_of(message)`.
struct SentMessage {
  std::string_view type;
  /// Network faults can strike it: it is neither for a client nor reliable.
  bool is_between_nodes = true;
};

class StepObserver {
 public:
  virtual ~StepObserver() = default;
  virtual void before_step() = 0;
  /// The effects of the step have not been performed yet.
  virtual void after_step(HostId host) = 0;
  /// Only if messages have types: a step of a host that faults may strike is about to send these, and has.
  virtual void before_sending(HostId, std::span<const SentMessage>) {}
  virtual void after_sending(HostId) {}
};

class Victims {
 public:
  virtual ~Victims() = default;

  void observe_steps(StepObserver& observer) { step_observer_ = &observer; }

  virtual std::uint32_t size() const = 0;
  /// The hosts that partitions separate: those of size(), and the client hosts that follow them.
  virtual std::uint32_t network_size() const { return size(); }
  virtual bool is_up(HostId host) const = 0;
  virtual bool is_paused(HostId host) const = 0;
  /// Counts the starts.
  virtual std::uint64_t life(HostId host) const = 0;
  virtual bool is_doomed(HostId host) const = 0;
  /// Whoever leads the newest epoch; kNoHost if nobody does.
  virtual HostId leader() const = 0;

  virtual void start(HostId host) = 0;
  /// Dies now; starts again after `down`, or, if that is below zero, when somebody starts it.
  virtual void kill(HostId host, Duration down) = 0;
  virtual void doom(HostId host, const Doom& doom) = 0;
  /// It need not die.
  virtual void pardon(HostId host) = 0;
  virtual void pause(HostId host, Duration lasts) = 0;
  virtual void resume(HostId host) = 0;
  virtual void leave(HostId host) = 0;
  virtual void jump_clock(HostId host, Duration by) = 0;
  virtual void slow_disk(HostId host, std::int64_t factor) = 0;
  virtual void hang_disk(HostId host) = 0;
  virtual void unhang_disk(HostId host) = 0;
  /// While it is failing the next write that ends fails, and the node is told to leave.
  virtual void set_failing(HostId host, bool is_failing) = 0;
  /// Whether a write of this life has failed.
  virtual bool has_failed(HostId host) const = 0;
  /// So many bytes are left on the disk; the host is told. Of 0 no write is sure to end.
  virtual void set_room(HostId host, std::uint64_t bytes) = 0;
  /// The process dies, its folder is lost, and after `down` it starts with an empty one. False: nothing
  /// happened, because the system does not promise to bear that now.
  virtual bool lose_folder(HostId host, Duration down) = 0;
  /// Keeps a copy of what its disk holds now, in the place of an earlier one.
  virtual void copy_folder(HostId host) = 0;
  /// As lose_folder(), but it finds that copy.
  virtual bool put_back_folder(HostId host, Duration down) = 0;
  /// Both are up. `to` dies, and starts after `down` with a copy of what the disk of `from` holds now. False:
  /// nothing happened, for the system has spare hosts (S::is_spare), and `to` is none.
  virtual bool clone_folder(HostId from, HostId to, Duration down) = 0;
  /// Both are up, die, and start after `down` with each other's folder. False: one is spare, or has
  /// not got its own folder back yet.
  virtual bool swap_folders(HostId one, HostId other, Duration down) = 0;

 protected:
  /// Null if there is none.
  StepObserver* step_observer() const { return step_observer_; }

 private:
  StepObserver* step_observer_ = nullptr;
};

}  // namespace pawl::sim
