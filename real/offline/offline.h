#pragma once
// What pawld does with the data folders of nodes that do not run:
//
//   pawld inspect [--format json] FOLDER
//   pawld recover --into NEW [--stale] [--skip COUNT] [--epoch N] FOLDER...
//   pawld restore --into NEW [--skip COUNT] [--epoch N] FILE
//   pawld migrate FOLDER...
//   pawld migrate --into NEW (--alone | --members LIST) FOLDER...

#include <optional>
#include <span>

#include "real/base/failure.h"

namespace pawl::real {

/// Does it and says how it ended, with exit code 0 and the answer if it went well. None if the first word is
/// no such command.
std::optional<Failure> run_offline(std::span<const char* const> words);

}  // namespace pawl::real
