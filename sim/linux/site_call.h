#pragma once
// What the supervisor tells of a call that is about to change or sync the simulated disk, or to send
// bytes, and how the simulator may interfere with it.

#include <cstdint>
#include <functional>
#include <string>
#include <string_view>
#include <vector>

#include "sim/linux/net/segment.h"

namespace pawl::sim::external {

struct SiteCall {
  std::string_view program{};
  std::string_view call{};
  /// As the program sees it, but relative if it lies in the first mount. A rename has "OLD to NEW". May be
  /// empty.
  std::string path{};
  bool writes_data = false;
  bool adds_name = false;
  /// Of its return addresses, as offsets in their files.
  std::uint64_t stack_hash = 0;
  /// The names of those that have a symbol, innermost first. Slow.
  std::function<std::vector<std::string>()> functions{};
};

/// A write to a TCP connection that the host has made.
struct SiteSend {
  Endpoint sender;
  /// Of the first of `bytes` in the stream.
  std::uint64_t offset = 0;
  /// Of a long write only the start. The call may write fewer.
  std::string bytes;
};

struct SiteAnswer {
  /// The step ends, and the thread makes the call in a later one.
  bool ends_step = false;
  /// The call fails with this errno, as after a fault of the disk; 0: it is made.
  int error = 0;
};

class SiteObserver {
 public:
  virtual ~SiteObserver() = default;
  // Each call is reported only to an observer that watches its kind.
  virtual bool watches_disk() const = 0;
  virtual bool watches_sends() const = 0;
  virtual SiteAnswer before_call(const SiteCall& call) = 0;
  virtual SiteAnswer before_send(const SiteSend& send) = 0;
};

}  // namespace pawl::sim::external
