#pragma once
// Writes the data directory that `pawld recover` and `pawld restore` create.

#include "real/offline/recovery.h"

namespace pawl::real {

/// Moves the rows into the data directory of a new cluster. This node is its only voter at first, and
/// admits the other `members` when they start with empty directories. If `into` exists, the files get its
/// owner. `source` is the name of the cluster that the rows come from.
std::expected<void, Failure> write_recovered(Recovered& recovered, const std::string& into, Identity identity,
                                             const AddressBook& members, const std::string& source,
                                             const pawl::identity::Succession& succession,
                                             backup::ValueSpill& values);

}  // namespace pawl::real
