#pragma once
// A damaged folder becomes a new one, which its cluster takes in as it does any that was lost
// (core/node/group/readmission.cc). Nothing is removed: what was there lies in DIR/damaged, a data folder
// itself.
//
//   DIR/damaged.next/why        the folder is given up: each start goes on from here, and none serves from it
//   DIR/damaged.next/identity   members, log and rows lie beside it; those in DIR are made anew
//   DIR/damaged                 done

#include <expected>
#include <string>

#include "real/base/failure.h"
#include "real/disk/folder.h"

namespace pawl::real {

/// Why this folder must not be given up, as the end of a sentence; empty: it may be.
std::string obstacle_to_renewal(const Folder& folder);

/// From now on nothing in it counts. Error: kExitCannotCreate.
std::expected<void, Failure> give_up(const Folder& folder, const std::string& why);

/// Before anything else is read of the folder. True: it was given up, and is empty now, with a new
/// incarnation that knows its cluster and can found none. Errors: kExitCannotCreate, kExitData.
std::expected<bool, Failure> renew_if_given_up(const Folder& folder);

}  // namespace pawl::real
