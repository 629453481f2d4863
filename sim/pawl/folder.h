#pragma once
// The data folder of a node of pawl: what its disk holds of each group. One write goes to all of them.

#include <cstdint>
#include <deque>
#include <optional>
#include <span>
#include <utility>
#include <variant>
#include <vector>

#include "core/node/node.h"
#include "sim/pawl/disk_image.h"
#include "sim/pawl/log_files.h"

namespace pawl::sim {

/// A node's write, and what its host stores beside it.
struct HostWrite : node::NodeWrite {
  /// Of the first group. It determines DiskImage::stored_nodes().
  LogIndex committed{};
};

using DiskLookup = std::variant<node::ReadRows, node::ReadValues>;

class Folder {
 public:
  Folder() : groups_(1) {}
  /// By group.
  explicit Folder(std::vector<DiskImage> groups) : groups_(std::move(groups)) {}
  Folder(const Folder&) = default;
  Folder(Folder&&) = default;
  /// The images stay where they are: oracles point to them, also while their host is down.
  Folder& operator=(Folder other);

  /// From now on the logs of all groups are also written to one journal, which crashes tear and restarts
  /// recover. Call it before the first write. `idle_groups` (LogFiles::take_in_idle_groups) needs a single
  /// group.
  void create_journal(std::uint64_t idle_groups = 0);
  /// As DiskImage, of all groups.
  void store_versions_as_bytes() {
    for (DiskImage& image : groups_) image.store_versions_as_bytes();
  }
  const std::optional<LogFiles>& log_files() const { return files_; }

  const DiskImage& of(GroupId group) const { return groups_[group.value]; }
  std::span<const DiskImage> groups() const { return groups_; }

  // As DiskImage, of all groups.
  NodeId member_of(NodeId node) const { return groups_.front().member_of(node); }
  bool become_old(const Folder& newest);
  bool is_old() const { return groups_.front().is_old(); }
  void apply(node::NodeWrite&& write);
  void apply(HostWrite&& write);
  /// Of the write that was under way any parts are there.
  void crash(const node::NodeWrite* under_way, Stream& choices);
  bool suffer(Stream& choices) const { return files_ && files_->suffer(choices); }
  bool lose_what_was_cached() const { return files_ && files_->lose_what_was_cached(); }
  std::vector<node::Boot> boot() const;
  node::RowsRead find(const node::ReadRows& wanted);
  /// Returns RowsRead or ValuesRead.
  node::Input find(const DiskLookup& wanted);

 private:
  void keep_some_parts(const node::NodeWrite& under_way, Stream& choices);
  bool carry_forward();
  void tear(const node::NodeWrite& under_way, std::uint64_t torn);

  std::vector<DiskImage> groups_;
  std::optional<LogFiles> files_;
};

/// A disk holds rows durably some writes after those that they came with (kRowsLag), and its host says so.
class RowsUnderWay {
 public:
  void note(const node::NodeWrite& write);
  /// All writes up to this one are durable.
  void tell(PersistSeq durable, std::vector<node::Input>& inputs);

 private:
  std::deque<std::pair<PersistSeq, node::RowsPersisted>> rows_;
};

/// Whether the member with this folder votes or stands by among three voters or more, by a configuration that
/// is committed and that it has. If all do, most of the others have all that any one has.
bool holds_its_seat(NodeId member, const DiskImage& folder, const raft::Raft& leader);

/// Null: the group has no part in it.
const node::Persist* part_of(GroupId group, const node::NodeWrite& write);

}  // namespace pawl::sim
