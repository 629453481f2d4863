#pragma once
// A node's durable state: the log, and the rows, a checkpoint of it. Both are opened and read together, and
// then belong to a thread each.

#include <expected>
#include <functional>
#include <optional>
#include <string>
#include <utility>
#include <vector>

#include "core/node/node.h"
#include "real/base/failure.h"
#include "real/disk/folder.h"
#include "real/disk/log_store.h"
#include "real/disk/row_store.h"

namespace pawl::real {

class Store {
 public:
  /// Opens what lies in `folder`, or makes it if the folder is new; then the folder is ready.
  /// `background_failure` as with RowStore::open. Errors: kExitCannotCreate, kExitDisk.
  static std::expected<Store, Failure> open(Folder& folder, std::function<void(Failure)> background_failure);

  /// Everything that is stored, once, checked against itself. Error kExitDisk: something is damaged or
  /// missing.
  std::expected<node::Boot, Failure> boot();

  /// Brings what an earlier version wrote into the form that this one writes; after boot(). Errors as with
  /// open().
  std::expected<void, Failure> make_current(Folder& folder);

  /// What boot() gives of a folder whose node does not run, without changing a byte of it.
  static std::expected<node::Boot, Failure> look(const Folder& folder);

  /// Makes a new folder ready with these rows, all of a state as it stands after entry `last`. Errors as with
  /// open().
  static std::expected<void, Failure> fill(Folder& folder, raft::LogPosition last, ClusterTime time,
                                           std::vector<machine::Row> rows);

  /// Log and rows that hold nothing take the place of those that are there. Error: kExitCannotCreate.
  static std::expected<void, Failure> make_empty(const Folder& folder);

  LogStore& log() { return log_; }
  RowStore& rows() { return rows_; }

 private:
  Store(LogStore log, RowStore rows) : log_(std::move(log)), rows_(std::move(rows)) {}

  /// With what is left to be written of a change that a crash interrupted.
  std::expected<node::Boot, Failure> read(std::optional<DiskWrite>& unfinished);
  static std::expected<std::optional<DiskWrite>, Failure> begin_behind_state(const wire::AppliedMark& applied,
                                                                             raft::Boot& found);

  LogStore log_;
  RowStore rows_;
};

}  // namespace pawl::real
