#pragma once
// Shows on standard error how far a campaign has got, also while its first run is still under way. A terminal
// gets a bar. A log gets a line after two seconds, and then ever more rarely.

#include <condition_variable>
#include <cstdint>
#include <mutex>
#include <string>
#include <thread>

#include "sim/run/report.h"

namespace pawl::sim {

/// It has a thread, so no worker may be forked while it exists.
class CampaignProgress {
 public:
  explicit CampaignProgress(Extent extent);

  /// These two are as in ProgressBar.
  void show(std::uint64_t done, const std::string& words);
  void clear();
  /// Prints a line at once. May be called on any thread.
  void tell(const std::string& news);

 private:
  void repeat(const std::stop_token& stop);

  std::mutex mutex_;
  std::condition_variable_any wake_;
  Extent extent_;
  ProgressBar bar_;
  std::uint64_t done_ = 0;
  /// It is empty while others print.
  std::string words_;
  std::jthread repeater_;
};

}  // namespace pawl::sim
