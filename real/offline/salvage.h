#pragma once
// Reads the intact part of a data directory whose journal or checkpoint is damaged, without changing it.

#include <cstdint>
#include <expected>
#include <string>
#include <vector>

#include "core/node/group/group.h"
#include "real/base/failure.h"
#include "real/disk/folder.h"

namespace pawl::real {

struct SalvagedStore {
  /// As Store::look() returns them.
  std::vector<node::Boot> groups;
  /// What was used and what is lost, for the operator.
  std::string summary;
};

/// A group gets its checkpoint and the intact entries that continue it. Without a checkpoint, the journal
/// must have every group from its first entry on. Error kExitDisk: that yields nothing.
std::expected<SalvagedStore, Failure> salvage_store(const Folder& folder, std::uint64_t group_count);

}  // namespace pawl::real
