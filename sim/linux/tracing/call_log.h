#pragma once
// A hash of the system calls that the supervisor sees, and on request a line for each. Two runs that differ
// are told apart by them.

#include <cstdint>
#include <string>
#include <vector>

#include "core/base/digest.h"
#include "sim/linux/tracing/thread_table.h"

namespace pawl::sim::external {

class CallLog {
 public:
  void list_calls() { is_listing_ = true; }
  /// The thread is at a call.
  void add(const Thread& thread, std::int64_t now);
  /// Moves what was added since the last call.
  void move_to(ProcessOutput& output);

 private:
  bool is_listing_ = false;
  std::uint64_t count_ = 0;
  Hasher hash_;
  std::vector<std::string> lines_;
};

}  // namespace pawl::sim::external
