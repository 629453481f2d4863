#pragma once
// Collects the files of several mounts in one tree, each mount at its own place.

#include <map>
#include <memory>
#include <string>
#include <vector>

#include "sim/linux/disk/copied_file.h"

namespace pawl::sim::external {

/// Places are absolute paths. Members throw CannotSimulate if one leads through a file or a link.
class VolumeFiles {
 public:
  /// Replaces what is at the place. The first file is that at the place itself.
  void add(const std::string& place, std::vector<CopiedFile> content);
  /// Adds an empty file or directory unless the place has one.
  void require(const std::string& place, bool is_file);
  /// A directory comes before what it contains.
  std::shared_ptr<const std::vector<CopiedFile>> take();

 private:
  std::map<std::string, CopiedFile> files_;
};

}  // namespace pawl::sim::external
