#pragma once
// Keeps the digest of a table's rows, and the changes that the next checkpoint must write.

#include <vector>

#include "core/machine/commit/messages.h"
#include "core/machine/row_changes.h"
#include "core/machine/store/version.h"

namespace pawl::store {

machine::StoreRow row_of(commit::Record record);

class RowTracker {
 public:
  /// To replace a row, remove the old one first.
  void add(machine::StoreRow row);
  void remove(const machine::StoreRow& row);
  /// For a row that is already on disk.
  void restore(const machine::StoreRow& row) { digest_ = digest_.plus(digest_of(row)); }
  /// Takes back the last add().
  void undo_add();

  Digest digest() const { return digest_; }
  void take_changes(machine::RowChanges& changes);

 private:
  /// Identifies a row without building its key: a version by position and space, a record by its key alone.
  struct RowId {
    Position position;
    std::string name;
    auto operator<=>(const RowId&) const = default;
  };
  struct Change {
    RowId id;
    /// Empty for a removal.
    machine::StoreRow row;
  };

  static RowId id_of(const machine::StoreRow& row);

  Digest digest_;
  std::vector<Change> changes_;
};

}  // namespace pawl::store
