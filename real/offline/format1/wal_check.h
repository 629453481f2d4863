#pragma once
// Format 1 relies on RocksDB's write-ahead log. RocksDB can mistake a corrupt record length for a torn tail,
// and then silently drops the acknowledged writes after it.

#include <expected>
#include <string>

namespace pawl::real::format1 {

/// Fails if the database at `path` has no log, or if a valid batch follows an invalid record.
std::expected<void, std::string> check_wal(const std::string& path);

}  // namespace pawl::real::format1
