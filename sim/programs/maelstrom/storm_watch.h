#pragma once
// Notices a node that repeats a message without pause. Its steps end, but simulated time only creeps.

#include <cstdint>
#include <map>
#include <string_view>

#include "core/base/time.h"

namespace pawl::sim::external {

class StormWatch {
 public:
  static constexpr Duration kWindow = milliseconds(100);
  static constexpr std::uint64_t kRepeatsMax = 5'000;

  /// Each request of a client allows some more repeats.
  void note_request() { ++requests_; }
  /// Whether the node has sent this line, with any msg_id, too often within the current window.
  bool is_storm(std::string_view line, Instant now);

 private:
  Instant window_start_;
  std::uint64_t requests_ = 0;
  /// By the hash of the line.
  std::map<std::uint64_t, std::uint64_t> repeats_;
};

}  // namespace pawl::sim::external
