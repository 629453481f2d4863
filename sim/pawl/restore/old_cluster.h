#pragma once
// Watches the simulated cluster on behalf of those who back it up, take its disks, or check what they made of
// them.

#include <cstdint>
#include <map>
#include <memory>
#include <optional>
#include <vector>

#include "core/recovery/log_capture.h"
#include "sim/pawl/folder.h"
#include "sim/pawl/plan.h"

namespace pawl::sim {

class SerialOrder;

class OldCluster {
 public:
  /// One group of a backup, from one host.
  struct Capture {
    HostId host;
    std::vector<machine::Row> rows;
    recovery::LogCapture log;
    /// None while it runs.
    std::optional<bool> has_succeeded{};
  };

  /// A running node, and the time of its last step.
  struct Serving {
    const node::Node* node = nullptr;
    Now now;
  };

  static bool is_needed_by(const Plan& plan);
  explicit OldCluster(const Plan& plan) : hosts_(plan.hosts + 1), serials_(plan.options.groups) {}

  void booted(HostId host, const Folder& folder) { hosts_[host.value] = {&folder, true}; }
  void died(HostId host);
  /// `now` is what the node's clocks showed, and `true_wall` what they should have.
  void stepped(HostId host, const node::Node& node, Now now, WallTime true_wall, const SerialOrder& order);

  bool is_up(HostId host) const { return hosts_[host.value].is_up; }
  std::optional<Serving> serving(HostId host) const { return hosts_[host.value].serving; }
  /// The most by which a node's wall clock has been ahead.
  Duration clock_lead() const { return clock_lead_; }
  const Folder& folder(HostId host) const { return *hosts_[host.value].folder; }
  /// Pins the host's checkpoint of the group, and collects its log for as long as the result is kept.
  std::shared_ptr<Capture> capture(std::uint64_t backup_id, HostId host, GroupId group);
  /// A place in the serial order up to which the group has applied every request once its log has this index.
  std::uint64_t serial_at(GroupId group, LogIndex index) const;
  /// A place in the serial order before which the group has applied that index.
  std::uint64_t serial_from(GroupId group, LogIndex index) const;

  void count_restore() { ++restores_; }
  std::uint64_t restores() const { return restores_; }

 private:
  struct Host {
    const Folder* folder = nullptr;
    bool is_up = false;
    std::optional<Serving> serving{};
  };

  std::vector<Host> hosts_;
  std::vector<std::weak_ptr<Capture>> captures_;
  /// By group.
  std::vector<std::map<LogIndex, std::uint64_t>> serials_;
  std::uint64_t last_serial_ = 0;
  Duration clock_lead_;
  std::uint64_t restores_ = 0;
};

/// To the model, a backup's barrier is an ordinary transaction.
node::Ask as_modelled(const node::Ask& ask);

/// The durable rows, in the order of their keys.
node::RowsRead checkpoint_of(DiskImage image);

}  // namespace pawl::sim
