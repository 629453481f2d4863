#pragma once
// The versions that one space gained and lost since a checkpoint. They are most of the rows of a busy store,
// so they travel by position, without a key or a row each.

#include <string>
#include <vector>

#include "core/machine/store/version.h"

namespace pawl::store {

struct VersionChanges {
  struct Added {
    Position position;
    /// Null if it was removed again; normalize() drops such elements.
    VersionPtr version;
  };

  std::string space;
  /// Ordered by position.
  std::vector<Added> added{};
  /// Versions of earlier checkpoints. A position in both lists is removed first.
  std::vector<Position> removed{};

  void add(Added version);
  /// Adds versions that are ordered by position.
  void merge(std::vector<Added> versions);
  /// A version that was added here is freed, and never reaches the disk.
  void remove(Position position);
  /// Continues with the changes of a later checkpoint.
  void append(const VersionChanges& later);
  /// Afterwards no added version is null, and the removals are ordered too.
  void normalize();
};

}  // namespace pawl::store
