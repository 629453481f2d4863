#pragma once
// Reads DIR/db, the RocksDB database that holds everything in format 1. Today's decoders accept its values.
//
//   "l" index (8 bytes, big-endian)   a log entry        "mbase"      the position before the first entry
//   "r" row key                       a row              "mapplied"   the index and cluster time of the rows

#include <expected>
#include <string>
#include <vector>

#include "core/machine/row.h"
#include "core/raft/entry.h"
#include "core/wire/row.h"

namespace pawl::real::format1 {

struct Database {
  /// In key order: the head, the idempotency records from the oldest on, and the sequences.
  std::vector<machine::Row> rows;
  wire::AppliedMark applied;
  /// Consecutive entries up to `last`, including all after `applied`.
  std::vector<raft::Entry> log;
  raft::LogPosition last;
};

/// Verifies what it reads, and writes nothing.
std::expected<Database, std::string> read_database(const std::string& path);

}  // namespace pawl::real::format1
