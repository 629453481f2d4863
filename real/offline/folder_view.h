#pragma once
// What lies in the data folder of a node that does not run, read without changing a byte of it.

#include <cstdint>
#include <expected>
#include <string>
#include <vector>

#include "core/recovery/survivor.h"
#include "real/base/failure.h"
#include "real/disk/folder.h"
#include "real/disk/folder_marks.h"
#include "real/disk/members_file.h"

namespace pawl::real {

using GroupView = recovery::GroupCopy;

struct FolderView {
  Identity identity;
  KnownCluster known;
  /// Which member of its cluster it is (core/base/member_id.h).
  NodeId member;
  /// By their numbers.
  std::vector<GroupView> groups;
  Provenance provenance = Provenance::Original;
  /// Where the large values of `groups` are, which are cold (directory_values.h).
  std::string rows_path;
  /// What was used of a damaged directory; empty if it is sound.
  std::string salvaged{};
};

enum class OnDamage : std::uint8_t { Fail, Salvage };

/// Reads and checks everything. Errors: kExitData if it is no data folder or nothing began in it, kExitDisk
/// if something is damaged or its node was outvoted, kExitTryLater if its node runs.
std::expected<FolderView, Failure> look_into(const std::string& path, OnDamage on_damage = OnDamage::Fail);

/// Those that get the log, for people: "1, 2, 4".
std::string holders_text(const raft::Configuration& members);

}  // namespace pawl::real
