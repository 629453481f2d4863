#pragma once
// Moves a new process into a mount namespace of its own, whose root is a container's.

#include <string>
#include <vector>

#include "sim/linux/process.h"

namespace pawl::sim::external {

/// It is made before the fork, because the child must not allocate.
class ContainerEntry {
 public:
  ContainerEntry(const ContainerView& container, const Program& program);

  /// In the child. False, with errno, if the kernel refuses.
  bool enter();
  /// After enter(): the program's path, found in the container's PATH.
  const char* find_program() const;

 private:
  bool copy_sources();

  const ContainerView& container_;
  /// Both in the order of the mounts.
  std::vector<std::string> sources_;
  std::vector<int> copies_;
  std::vector<std::string> program_paths_;
};

}  // namespace pawl::sim::external
