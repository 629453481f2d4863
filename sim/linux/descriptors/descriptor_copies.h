#pragma once
// The supervisor's own copies of the descriptors of a process. A call on a copy is far cheaper than one
// inside the program.

#include <sys/types.h>

#include <cstdint>
#include <map>
#include <optional>

#include "sim/linux/base/file_descriptor.h"

namespace pawl::sim::external {

/// Whether the supervisor may keep a new descriptor that only saves time. It needs most of its limit for the
/// sockets and files of all hosts.
bool is_affordable(const FileDescriptor& descriptor);

class DescriptorCopies {
 public:
  explicit DescriptorCopies(pid_t process) : process_(process) {}

  /// Negative if there is none, as when the system refuses pidfd_getfd.
  int of(int descriptor);
  /// Must come before the process closes these descriptors, because a copy keeps its file open.
  void forget(std::uint32_t first, std::uint32_t last);

 private:
  pid_t process_;
  /// A pidfd, made on first use.
  std::optional<FileDescriptor> handle_;
  std::map<int, FileDescriptor> copies_;
};

}  // namespace pawl::sim::external
