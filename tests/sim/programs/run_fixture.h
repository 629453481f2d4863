#pragma once
// The parts of a run without its hosts. A test sets the time and says what the hosts have done.

#include <memory>
#include <string>
#include <vector>

#include "sim/programs/run/run_parts.h"

namespace pawl::sim::external {

/// Returns the servers n1 to n3 in one block, the server db, and the driver c1.
inline Cluster small_cluster() {
  Cluster cluster;
  for (std::uint32_t index = 1; index <= 3; ++index)
    cluster.hosts.push_back({HostSetup::Role::Server, "n" + std::to_string(index), index});
  cluster.hosts.push_back({HostSetup::Role::Server, "db"});
  cluster.hosts.push_back({HostSetup::Role::Driver, "c1"});
  cluster.server_count = 4;
  cluster.driver_count = 1;
  return cluster;
}
inline constexpr std::uint32_t kDatabase = 3;
inline constexpr std::uint32_t kDriver = 4;

/// The time for recovery is 10 s, and the warm-up 1 s.
class RunWithoutHosts {
 public:
  explicit RunWithoutHosts(Cluster cluster = small_cluster(), RunStyle style = {})
      : cluster_(std::move(cluster)),
        parts_{cluster_,
               style,
               {seconds(10), std::nullopt, {}},
               plan_actions(cluster_.actions, seconds(5), true, book_.stream("knobs")),
               {},
               book_.stream("knobs")} {
    parts_.record.report_to(findings);
    parts_.phases.plan(seconds(1), seconds(5));
  }

  RunParts* operator->() { return &parts_; }
  void wait(Duration time) {
    findings.begin_step(0, {.at = findings.now() + time});
    parts_.phases.advance();
  }
  void make_servers_ready() {
    for (std::uint32_t server = 0; server < cluster_.server_count; ++server)
      parts_.hosts[server].is_done = true;
    parts_.phases.advance();
  }
  /// Goes to the end of the warm-up.
  void begin_faults() {
    make_servers_ready();
    wait(seconds(1));
  }

  Findings findings;

 private:
  Cluster cluster_;
  ChoiceBook book_{1};
  RunParts parts_;
};

}  // namespace pawl::sim::external
