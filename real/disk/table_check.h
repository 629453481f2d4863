#pragma once
// Every byte of the database's tables is proved before the database sees one. Also those that no row needs,
// which a later compaction would read; and a table's properties, which RocksDB takes apart before it looks at
// their checksum: Debian's build aborts at some flipped bits there.

#include <expected>
#include <string>

#include "real/base/failure.h"

namespace pawl::real {

/// Of the database in the folder `path`; changes nothing. Error kExitDisk: a table is damaged, or cannot be
/// read. What is missing, or wrong with other files, is left to who opens it.
std::expected<void, Failure> check_tables(const std::string& path);

}  // namespace pawl::real
