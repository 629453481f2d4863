#pragma once
// Every byte of the database's tables is proved before the database sees one. Also those that no row needs,
// which a later compaction would read; and a table's properties, which RocksDB takes apart before it looks at
// their checksum: Debian's build aborts at some flipped bits there.

#include <rocksdb/status.h>

#include <string>

namespace pawl::real {

/// Of the database in the folder `path`; changes nothing. Errors: a table or the list of them is damaged, or
/// cannot be read. A table that is missing is left to who opens the database.
rocksdb::Status check_tables(const std::string& path);

}  // namespace pawl::real
