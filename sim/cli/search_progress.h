#pragma once
// How far a search has got, on standard error: a bar on a terminal, and elsewhere a line now and then.

#include <chrono>
#include <cstdint>
#include <mutex>
#include <string>

#include "sim/run/report.h"

namespace pawl::sim {

/// For any thread.
class SearchProgress {
 public:
  /// What the search is doing now.
  void set_words(std::string words);
  /// `share` of the budget is used up, by so many runs.
  void show(double share, std::uint64_t runs);

 private:
  std::mutex mutex_;
  ProgressBar bar_{{100, std::nullopt}};
  std::string words_;
  std::chrono::steady_clock::time_point last_line_ = std::chrono::steady_clock::now();
};

}  // namespace pawl::sim
