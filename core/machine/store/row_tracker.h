#pragma once
// Keeps the digest of a table's rows, and the changes that the next checkpoint must write.

#include <map>
#include <string>
#include <string_view>

#include "core/machine/commit/messages.h"
#include "core/machine/row_changes.h"
#include "core/machine/store/version.h"

namespace pawl::store {

machine::StoreRow row_of(commit::Record record);
machine::StoreRowKey version_row_key(std::string_view space, Position position);

class RowTracker {
 public:
  /// These two take records. To replace one, remove the old one first.
  void add(machine::StoreRow row);
  void remove(const machine::StoreRow& row);
  void add(const std::string& space, VersionPtr version);
  /// Takes linear time, also where the versions precede those that were added before.
  void add(const std::string& space, std::vector<VersionPtr> versions);
  void remove(const std::string& space, const Version& version);
  /// For a row that is already on disk.
  void restore(const machine::StoreRow& row) { digest_ = digest_.plus(digest_of(row)); }

  Digest digest() const { return digest_; }
  void take_changes(machine::RowChanges& changes);

 private:
  struct RecordChange {
    /// Whether the last checkpoint has a row under this key.
    bool was_stored = false;
    /// Null after a removal.
    std::shared_ptr<const commit::Record> record{};
  };

  VersionChanges& versions_of(const std::string& space);

  Digest digest_;
  std::map<machine::StoreRowKey, RecordChange> records_;
  std::map<std::string, VersionChanges> versions_;
};

}  // namespace pawl::store
