#pragma once
// From the records of one group in their order to what they leave behind: term and vote, and the log after
// its base.

#include <cstdint>
#include <expected>
#include <optional>
#include <string>
#include <utility>
#include <vector>

#include "core/journal/record.h"
#include "core/raft/entry.h"

namespace pawl::journal {

/// An entry as its leader encoded it (core/wire/entry.h).
struct StoredEntry {
  raft::LogPosition position;
  std::string bytes;
  bool operator==(const StoredEntry&) const = default;
};

struct StoredLog {
  raft::HardState hard;
  /// The position before the first entry.
  raft::LogPosition base;
  /// Who belonged to the group there, as bytes; empty: those with whom it began.
  std::string members{};
  std::vector<StoredEntry> entries;
  bool operator==(const StoredLog&) const = default;
};

class Replay {
 public:
  /// The records may begin anywhere: entries before the first one were dropped. Error: no journal of ours
  /// goes on like this.
  std::expected<void, std::string> take(const Record& record);

  /// The highest index up to which the log is known.
  LogIndex last() const { return last_.value_or(log_.base.index); }

  /// The log without what lies at or before its base. Error: something is missing.
  std::expected<StoredLog, std::string> finish();
  /// All that the records have said, however incomplete.
  StoredLog take_unchecked() && { return std::move(log_); }

 private:
  std::expected<void, std::string> take_entry(const Record& record);
  std::expected<void, std::string> truncate(LogIndex from);

  StoredLog log_;
  /// Unknown until the first entry or truncation.
  std::optional<LogIndex> last_;
};

}  // namespace pawl::journal
