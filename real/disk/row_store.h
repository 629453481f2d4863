#pragma once
// The rows of all groups in a Backend, each group's with the mark where they stand. They are a checkpoint of
// the log: what changes is gathered, and becomes durable as a whole when it is flushed. After a crash the
// rows are those of some earlier flush(). It belongs to one thread at a time: the one that boots, then the
// row writer's.

#include <chrono>
#include <cstdint>
#include <expected>
#include <functional>
#include <map>
#include <memory>
#include <optional>
#include <set>
#include <span>
#include <string>
#include <string_view>
#include <utility>
#include <vector>

#include "core/machine/stored_state.h"
#include "core/node/effects.h"
#include "core/wire/block_reader.h"
#include "core/wire/request_page.h"
#include "core/wire/row.h"
#include "real/base/failure.h"
#include "real/disk/backend/backend.h"
#include "real/disk/pending_rows.h"

namespace pawl::real {

/// Of one group.
struct StoredRows {
  machine::StoredState state;
  wire::AppliedMark mark;
  /// read_all() keeps it for the store.
  wire::BlockDirectory blocks{};
};

class RowStore {
 public:
  /// Opens the database in the folder `path`. `background_failure` is called, from a thread of the database's
  /// own, when a flush or compaction failed: the node must stop. Errors: kExitCannotCreate, kExitDisk.
  static std::expected<RowStore, Failure> open(const std::string& path, OpenMode mode,
                                               std::function<void(Failure)> background_failure,
                                               StorageKind storage = StorageKind::RocksDb);

  /// All rows by their groups, of which there are so many. Error kExitDisk: something is damaged.
  std::expected<std::vector<StoredRows>, Failure> read_all(std::uint64_t groups);
  /// The same where there is one: its rows into `state`, and where they stand.
  std::expected<wire::AppliedMark, Failure> read(machine::StoredState& state);

  /// From now on read_all() returns large values cold.
  void leave_values_on_disk() { leaves_values_ = true; }
  /// Rows of so many groups will be written; read_all() says so, too.
  void expect_groups(std::uint64_t groups) { group_count_ = groups; }

  RowStore(RowStore&&) = default;
  /// Flushes, as far as it can: a start after an orderly end has less of the log to apply again.
  ~RowStore();

  /// They are durable and can be read when they are flushed.
  void add(const node::RowsWrite& rows, GroupId group = kFirstGroup);
  /// Keeps rows of a state that is not whole yet beside the present ones. Error kExitDisk: this process must
  /// not write again, unless it was room that lacked.
  std::expected<void, Failure> write(const node::StateWrite& state, GroupId group = kFirstGroup);
  /// They are all of the state after entry `last`, where `members` (wire::AppliedMark) belonged to the group,
  /// and the rows from now on; the others are dropped. At a crash both have happened or neither. Errors as
  /// with write().
  std::expected<void, Failure> install(raft::LogPosition last, ClusterTime time, std::string members,
                                       GroupId group = kFirstGroup);

  /// Rows for another member, as node::ReadRows says. Error kExitDisk: something is damaged.
  std::expected<node::RowsRead, Failure> read(const node::ReadRows& wanted);

  /// For reading, from any thread. real/disk/row_keys.h has the keys.
  const Backend& backend() const { return *backend_; }
  const std::string& path() const { return path_; }

  /// What was written is durable. Errors as with write().
  std::expected<void, Failure> flush();
  /// Whether gathering spared the last flush much of its work.
  bool does_gathering_pay() const { return does_gathering_pay_; }

 private:
  RowStore(std::unique_ptr<Backend> backend, std::string path, bool only_looks)
      : backend_(std::move(backend)), path_(std::move(path)), only_looks_(only_looks) {}

  Failure failed(std::string_view verb, const BackendError& error) const;
  /// What is being read for a member: an iterator sees the rows as they were when it was made.
  struct Reading {
    std::unique_ptr<Backend::Snapshot> rows;
    wire::AppliedMark mark;
    std::uint64_t part = 0;
    std::chrono::steady_clock::time_point used_at;
    wire::BlockReader blocks{};
  };
  /// What waits to be written of a group, and where its rows stand with that.
  struct Pending {
    PendingRows rows;
    wire::AppliedMark mark{};
  };
  using BlockUpdates = std::vector<wire::BlockDirectory::Update>;
  bool is_second_range(GroupId group) const { return in_second_range_.contains(group); }
  // row_reading.cc
  std::expected<wire::AppliedMark, Failure> read_first_mark() const;
  std::string middle_of_rows(const wire::AppliedMark& mark) const;
  std::expected<void, Failure> read_rows(std::string_view begin, std::string_view end,
                                         std::span<StoredRows> groups) const;
  /// Adds to `batch` what the rows come to, which lie in the range with that prefix.
  std::expected<void, Failure> put(PendingRows& rows, const std::string& prefix, Backend::Batch& batch) const;
  std::expected<BlockUpdates, Failure> put_versions(GroupId group, Pending& pending, Backend::Batch& batch);
  std::expected<void, Failure> change_page(const std::string& prefix,
                                           std::span<const wire::PageChange> changes,
                                           Backend::Batch& batch) const;
  std::expected<void, Failure> write(Backend::Batch& batch);
  void drop_idle_readings();
  std::expected<void, Failure> write_pending();

  std::unique_ptr<Backend> backend_;
  std::string path_;
  std::uint64_t group_count_ = 1;
  std::map<GroupId, Pending> pending_;
  /// Room for names that these have borrowed.
  std::size_t lent_ = 0;
  /// How many names each group had in the last write.
  std::map<GroupId, std::size_t> names_before_;
  std::set<GroupId> in_second_range_;
  /// As of the last committed batch.
  std::map<GroupId, wire::BlockDirectory> blocks_;
  bool does_gathering_pay_ = false;
  std::uint64_t batches_written_ = 0;
  bool only_looks_ = false;
  bool leaves_values_ = false;
  std::map<std::pair<GroupId, NodeId>, Reading> readings_;
};

}  // namespace pawl::real
