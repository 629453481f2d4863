#pragma once
// The room that is left where the data folder lies, watched on a thread of its own. Some of it is put by in a
// file: when a write finds nothing else, that file goes, so that what was admitted still fits, rows can be
// flushed, and the log behind them be dropped.

#include <chrono>
#include <condition_variable>
#include <cstdint>
#include <expected>
#include <functional>
#include <mutex>
#include <string>
#include <thread>

#include "real/base/failure.h"

namespace pawl::real {

class Room {
 public:
  /// Who found no room tries again after this.
  static constexpr std::chrono::milliseconds kTryAgain{100};

  /// Puts the reserve by, or gives it to this start if nothing else is left. `exit_code`: kExitDisk for a
  /// folder that was used before, which needs less. Error: there is too little; nothing was changed.
  static std::expected<void, Failure> prepare(const std::string& folder, int exit_code);

  /// `told` is called on this thread: so many bytes can still be written, those put by included. An empty
  /// `folder` means that there is no disk to watch.
  Room(std::string folder, std::function<void(std::uint64_t)> told);
  ~Room();
  Room(const Room&) = delete;
  Room& operator=(const Room&) = delete;

  /// A write found no room: what was put by is given to it. Any thread.
  void found_none();

 private:
  void run();

  std::string folder_;
  std::function<void(std::uint64_t)> told_;
  std::mutex mutex_;
  std::condition_variable changed_;
  bool is_news_ = false;
  bool is_stopped_ = false;
  std::thread thread_;
};

}  // namespace pawl::real
