#pragma once
// What a starting node does about a data directory that may be an old copy (real/disk/folder_marks.h).

#include <expected>

#include "core/raft/raft.h"
#include "real/base/failure.h"
#include "real/base/log.h"
#include "real/disk/folder.h"
#include "real/disk/folder_marks.h"
#include "real/disk/members_file.h"
#include "real/options/config.h"

namespace pawl::real {

/// Whether the node must check with the other members before it votes. Call it before the store is opened.
/// Errors: kExitData if the only member's directory is a copy, kExitCannotCreate.
std::expected<bool, Failure> check_for_restore(const Folder& folder, Provenance provenance,
                                               const KnownCluster& known, Confirm confirm, const Log& log);

/// The same error for the only voter of a cluster with learners, which takes the log to recognise.
std::expected<void, Failure> check_restored_voter(const Folder& folder, Provenance provenance,
                                                  const raft::Options& options,
                                                  const raft::Boot& first_group);

}  // namespace pawl::real
