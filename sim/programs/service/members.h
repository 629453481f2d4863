#pragma once
// Which servers belong to the cluster. Hosts are given by their indexes.

#include <cstdint>
#include <span>
#include <utility>
#include <vector>

#include "sim/programs/plan/cluster.h"

namespace pawl::sim::external {

/// A server only moves forward among these.
enum class Membership : std::uint8_t {
  /// It first starts once an action has added it.
  Awaited,
  Member,
  /// A live action is removing it. It may exit, but the cluster may still need it for that.
  Leaving,
  /// It may exit, and is not started again.
  Removed,
  /// That live action is complete, so the server is stopped; or a Compose service has finished.
  Gone,
};

class Members {
 public:
  Members(const Cluster& cluster, std::span<const PlannedAction> actions);

  Membership of(std::size_t host) const { return hosts_[host].membership; }
  bool is_member(std::size_t host) const { return of(host) == Membership::Member; }
  /// What the server must do after the faults.
  MemberDuty duty_of(std::uint32_t server) const { return hosts_[server].duty; }
  /// Whether the server has not come, has gone, or is only a client.
  bool is_absent(std::uint32_t server) const;
  /// How often servers have joined or left by an action.
  std::uint32_t change_count() const { return change_count_; }

  void set(std::span<const std::uint32_t> servers, Membership membership);
  void count_change() { ++change_count_; }
  /// The server has test commands and opens no port, so faults spare it as they do a driver.
  void set_only_client(std::uint32_t server) { hosts_[server].is_only_client = true; }
  /// Whether set() has been given a server since the last call.
  bool take_news() { return std::exchange(has_news_, false); }

 private:
  struct HostEntry {
    Membership membership = Membership::Member;
    MemberDuty duty = MemberDuty::Serves;
    bool is_only_client = false;
  };
  std::vector<HostEntry> hosts_;
  std::uint32_t change_count_ = 0;
  bool has_news_ = false;
};

}  // namespace pawl::sim::external
