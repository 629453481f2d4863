#pragma once
// A second thread for the loop, which turns it only while the first is held up.
//
// To hand a small write to the disk thread and its end back costs two wake-ups, a third of a lone request's
// time. So the loop's thread writes by itself. But any write may hang, and the node must go on then: send
// heartbeats, say so, hand over. The loop belongs to whoever holds one mutex; who leaves lets go of it.

#include <atomic>
#include <chrono>
#include <condition_variable>
#include <cstdint>
#include <functional>
#include <mutex>
#include <thread>

namespace pawl::real {

class StandIn {
 public:
  /// It steps in when the owner has been away for between one and two of these.
  static constexpr std::chrono::milliseconds kPatience{4};

  /// Made by the thread that owns the loop. `turn` turns it once, or says false because it is over;
  /// `wake` makes a turn end soon, from any thread.
  StandIn(std::function<bool()> turn, std::function<void()> wake);
  ~StandIn();

  /// Does `errand`, which touches nothing of the loop's. Any number of turns may have been taken meanwhile.
  void leave_for(const std::function<void()>& errand);

 private:
  void watch();
  void step_in(std::uint64_t absence);

  std::function<bool()> turn_;
  std::function<void()> wake_;
  std::mutex loop_;
  std::unique_lock<std::mutex> owned_{loop_};
  /// Counts the owner's goings and comings: odd while it is away.
  std::atomic<std::uint64_t> moves_ = 0;

  std::mutex mutex_;
  std::condition_variable changed_;
  /// Where nobody leaves, nobody looks.
  bool is_asleep_ = true;
  bool is_stopped_ = false;
  std::thread thread_;
};

}  // namespace pawl::real
