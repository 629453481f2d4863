#pragma once
// What the disk of a node of pawl holds durably: term and vote, the log, the rows.

#include <algorithm>
#include <cstdint>
#include <deque>
#include <map>
#include <optional>
#include <string>
#include <vector>

#include "core/base/member_id.h"
#include "core/journal/replay.h"
#include "core/node/group/group.h"
#include "sim/pawl/beginning.h"
#include "sim/pawl/wire/stored_versions.h"

namespace pawl::sim {

/// The rows of a write are durable when so many later writes are.
inline constexpr std::uint64_t kRowsLag = 2;

class DiskImage {
 public:
  DiskImage() = default;
  /// What a node has where the cluster begins. `folder`: 0, or the number of a later one.
  explicit DiskImage(const Beginning& beginning, std::uint64_t folder = 0);
  /// Which member the node is with this folder (core/base/member_id.h).
  NodeId member_of(NodeId node) const { return folder_ == 0 ? node : later_member(node, folder_); }

  /// From now on the versions of keys are also stored as bytes. Call it before the first write.
  void store_versions_as_bytes();

  /// It is put back where `newest` is now. False: that one is of another member.
  bool become_old(const DiskImage& newest);
  /// Its member may have promised more since (raft::Options::may_be_old).
  bool is_old() const { return is_old_; }

  /// What it holds of the log is durable now; its rows are some writes later (kRowsLag).
  void apply(node::Persist&& persist);
  /// The host died: rows that were not durable are lost.
  void crash();
  /// Takes the log that the journal recovered after a crash. `torn` was being written; null if nothing was.
  void recover(const journal::StoredLog& found, const raft::LogWrite* torn);
  /// What a node finds here when it starts.
  node::Boot boot() const;
  /// Rows for a member that is behind the log. Part 0 takes a copy of all; the later ones are read from that.
  node::RowsRead find(const node::ReadRows& wanted);

  /// From the durable rows. A deletion counts as soon as it is written, because pawld may flush at any time.
  node::ValuesRead load(const node::ReadValues& wanted) const;

  const raft::HardState& hard() const { return hard_; }
  LogIndex applied() const { return rows_.applied; }
  raft::LogPosition base() const { return base_; }
  LogIndex last() const { return base_.index.plus(log_.size()); }
  /// The term of the entry at `index`, or of the base; Term{0} if neither is here.
  Term term_at(LogIndex index) const;
  const std::deque<raft::Entry>& log() const { return log_; }
  /// Who belongs to the group by the newest entry that says so; nothing: the founders.
  std::optional<raft::Configuration> members() const;
  /// As node::Options::stored_nodes. pawld stores them at once, so they can be newer than the durable rows.
  std::vector<NodeId> stored_nodes() const;
  void note_committed(LogIndex index) { committed_ = std::max(committed_, index); }

 private:
  /// Rows that were written and are not durable: a crash loses them.
  struct WrittenRows {
    PersistSeq seq;
    node::RowsWrite rows;
  };
  struct Rows {
    LogIndex applied;
    ClusterTime applied_time;
    machine::MachineHead head;
    std::map<std::string, machine::Sequence> sequences;
    std::map<machine::LockRowKey, machine::Lock> locks;
    std::map<machine::RootRowKey, machine::Root> roots;
    std::map<machine::StoreRowKey, machine::StoreRow> store;
    std::optional<StoredVersions> version_bytes;
    /// Remembered requests by their order: the usual ones, which come at the end and go near the beginning,
    /// and the others.
    std::deque<machine::RememberedNumbers> numbers;
    std::map<std::uint64_t, machine::RememberedRequest> requests;
    void forget_numbers(std::uint64_t order);
    void apply(const node::RowsWrite& rows);
    void apply(const machine::SequenceView& sequence);
    void apply(const machine::RememberedNumbers& request);
    void apply(const machine::RowChange& change);
    void apply(const pawl::store::VersionChanges& versions);
    /// No rows, in the same form.
    Rows emptied() const;
    template <class Key, class Thing>
    static void apply(const Key& key, const std::optional<machine::Row>& row, std::map<Key, Thing>& to);
    /// In the order in which a disk has them.
    std::vector<machine::Row> in_order() const;
  };
  /// What is being read for somebody.
  struct View {
    LogIndex applied;
    ClusterTime applied_time;
    std::vector<machine::Row> rows;
    std::size_t next = 0;
    std::uint64_t part = 0;
  };
  static View view_of(const Rows& rows) { return {rows.applied, rows.applied_time, rows.in_order()}; }
  Rows newest_rows() const;
  void apply(raft::LogWrite& log);
  void take(const node::StateWrite& state);
  void flush_rows(PersistSeq seq);

  std::uint64_t folder_ = 0;
  bool is_old_ = false;
  raft::HardState hard_;
  raft::LogPosition base_;
  std::optional<raft::Configuration> members_;
  std::deque<raft::Entry> log_;
  std::deque<WrittenRows> written_rows_;
  PersistSeq newest_;
  LogIndex committed_;
  Rows rows_;
  /// A state that is not whole yet; a crash may lose it.
  Rows arriving_;
  std::map<NodeId, View> views_;
};

}  // namespace pawl::sim
