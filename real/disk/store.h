#pragma once
// A node's durable state: the log, and the rows, a checkpoint of it. Both are opened and read together, and
// then belong to a thread each.

#include <expected>
#include <functional>
#include <optional>
#include <string>
#include <utility>
#include <vector>

#include "core/node/group/group.h"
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

  /// Everything that is stored, once, by groups, of which there are so many; checked against itself. Error
  /// kExitDisk: something is damaged or missing.
  std::expected<std::vector<node::Boot>, Failure> boot(std::uint64_t groups);
  /// Of a store that holds nothing: it will be of so many groups after all.
  void expect_groups(std::uint64_t groups) {
    log_.expect_groups(groups);
    rows_.expect_groups(groups);
  }

  /// What boot() gives of a folder whose node does not run, without changing a byte of it.
  static std::expected<std::vector<node::Boot>, Failure> look(const Folder& folder, std::uint64_t groups);

  /// All rows of a group as it stands after entry `last`.
  struct State {
    raft::LogPosition last;
    ClusterTime time;
    std::vector<machine::Row> rows;
  };
  /// Returns the bytes of a cold value.
  using LoadValue = std::function<std::expected<Bytes, Failure>(const Bytes&)>;
  /// Makes a new folder ready with these states, by groups. Without `members`, which are by groups too, the
  /// initial members vote. Errors as with open().
  static std::expected<void, Failure> fill(Folder& folder, std::vector<State> states,
                                           const std::vector<raft::Configuration>& members = {},
                                           const LoadValue& load = {});

  /// Log and rows that hold nothing take the place of those that are there. Error: kExitCannotCreate.
  static std::expected<void, Failure> make_empty(const Folder& folder);

  LogStore& log() { return log_; }
  RowStore& rows() { return rows_; }

 private:
  Store(LogStore log, RowStore rows) : log_(std::move(log)), rows_(std::move(rows)) {}

  /// With what is left to be written of a change that a crash interrupted.
  std::expected<std::vector<node::Boot>, Failure> read(std::uint64_t groups,
                                                       std::vector<DiskWrite>& unfinished);
  static std::expected<std::optional<DiskWrite>, Failure> begin_behind_state(const wire::AppliedMark& applied,
                                                                             raft::Boot& found);

  LogStore log_;
  RowStore rows_;
};

}  // namespace pawl::real
