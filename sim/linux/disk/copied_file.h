#pragma once
// A file that a host finds on its disk at its first start.

#include <cstdint>
#include <optional>
#include <string>

#include "sim/linux/disk/process_disk.h"

namespace pawl::sim::external {

struct CopiedFile {
  /// Relative to the working directory. A directory comes before what it holds.
  std::string name;
  /// Nothing for a directory.
  std::optional<std::string> content;
  std::uint32_t mode = 0;
  /// Each host gets it with its own $HOST and $INDEX.
  bool is_template = false;
  /// Not empty for a symbolic link, which has no content.
  std::string link_target{};
  FileOwner owner{};
};

}  // namespace pawl::sim::external
