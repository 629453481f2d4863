#pragma once
// Applies the end of a format 1 log exactly as the release that wrote it would.

#include <expected>
#include <string>

#include "real/disk/store.h"
#include "real/offline/format1/database.h"

namespace pawl::real::format1 {

/// The state after the last entry, committed or not. Fails if the rows do not form a valid state.
std::expected<Store::State, std::string> final_state(Database database);

}  // namespace pawl::real::format1
