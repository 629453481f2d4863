#pragma once
// Where the database's list of tables, its manifest, ends is known from a second place. RocksDB takes one
// that is cut off, or whose last record says a wrong length, for one that a crash has torn, and goes back to
// an earlier flush. So after each flush an empty file beside it says by its name which manifest counts, how
// long it is, and the checksum of so many bytes: SEAL-5-337-2864434397. A name needs no room on a full disk,
// and changes at once or not at all. What lies behind the sealed bytes may be torn; nobody relies on it.

#include <rocksdb/db.h>

#include <string>

namespace pawl::real {

/// Seals what is durable of the manifest of `database`. What an earlier seal covers is not read again, so no
/// damage is ever sealed in. Errors: those of the disk.
rocksdb::Status seal_manifest(rocksdb::DB& database);

/// Of the database in the folder `path`; changes nothing. Errors: Corruption, or those of the disk.
rocksdb::Status check_seal(const std::string& path);

}  // namespace pawl::real
