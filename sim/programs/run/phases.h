#pragma once
// The course of one run, which its hosts share. They look at the phase to know what to run.
//
//   Starting -> Setup -> Driving -> Recovering -> Serving -> Recovered
//   (servers)            (faults)   (servers)     (drivers are answered)
//   -> Finishing  -> Stopping -> Judging -> Checking -> Done
//      (drivers end) (SIGTERM)   (properties)
//
// Nodes count as ready at once, because their input waits until they have answered `init`.

#include <cstdint>
#include <map>
#include <optional>
#include <span>
#include <string>
#include <utility>
#include <vector>

#include "sim/oracle/findings.h"
#include "sim/programs/faults/fault_scheduler.h"
#include "sim/programs/faults/run_holds.h"
#include "sim/programs/host/host.h"
#include "sim/programs/maelstrom/router.h"
#include "sim/programs/plan/cluster.h"
#include "sim/programs/plan/run_style.h"
#include "sim/programs/plan/waiting_times.h"
#include "sim/programs/properties/told_calls.h"
#include "sim/programs/requests/conversation.h"
#include "sim/programs/run/loss_log.h"
#include "sim/programs/run/test_composer.h"
#include "sim/programs/service/driver_history.h"
#include "sim/programs/service/leader_watch.h"
#include "sim/programs/service/service_watch.h"
#include "sim/run/needs.h"

namespace pawl::sim::external {

inline constexpr OracleRule kExitStatusRule{
    "exit-status", "Setup, drivers, actions and check exit with status 0, and in time."};
inline constexpr const char* kExitStatusProperty = "commands succeed";
inline constexpr OracleRule kElectionSafetyRule{"election-safety",
                                                "No two nodes report that they lead the same term."};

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

/// What the run knows of a host. It outlasts power cuts.
struct HostProgress : HostRecord {
  /// A server is ready, or the command of another host has ended.
  bool is_done = false;
  /// An action may replace it.
  std::string command;
  /// In the order of their times.
  std::vector<PlannedAction> actions;
  std::size_t actions_done = 0;
  /// Those of them that were not live, and so have stopped the server.
  std::size_t stops_done = 0;
  /// The next one has begun.
  bool is_acting = false;
  /// The command of an action is running, or was when the power failed.
  bool is_in_action = false;
  /// A fault has kept the last such command from completing.
  bool was_action_interrupted = false;
  /// Only for HostSetup::is_tool.
  bool has_checked = false;
  /// Its commands that have run to their end with status 0.
  std::uint32_t ended_commands = 0;
  /// Its client program has answered an operation.
  bool has_answered = false;
  Membership membership = Membership::Member;
  /// A driver that should have run to its end was stopped.
  bool was_cut_short = false;
  /// For HostSetup::after_start.
  bool has_come_up = false;
  /// It has test commands and opens no port, so faults spare it as they do a driver.
  bool is_only_client = false;
  /// For RunStyle::is_synced.
  bool has_synced = false;
  /// Null while the host has no power.
  HostMachine* machine = nullptr;

  bool is_member() const { return membership == Membership::Member; }
  /// Null if all are done.
  const PlannedAction* next_action() const {
    return actions_done < actions.size() ? &actions[actions_done] : nullptr;
  }
};

class ClusterRun {
 public:
  enum class Phase : std::uint8_t {
    Starting,
    Setup,
    Driving,
    Recovering,
    Serving,
    Recovered,
    Finishing,
    Stopping,
    Judging,
    Checking,
    Done
  };

  /// `warmup` is the time from the start of the drivers to the faults.
  ClusterRun(const Cluster& setup, const RunStyle& run_style, std::span<const PlannedAction> actions,
             WaitingTimes times, Duration warmup);

  const WaitingTimes& times() const { return times_; }
  /// `findings` tells the time from now on.
  void report_to(Findings& findings) { findings_ = &findings; }
  Findings& findings() const { return *findings_; }
  SimTime now() const { return findings_->now(); }
  Phase phase() const { return phase_; }
  /// When Phase::Starting ended; kSimNever until then.
  SimTime start_ended() const { return start_ended_; }
  /// kSimNever before the drivers start.
  SimTime faults_begin() const { return faults_begin_; }
  /// All drivers and actions have ended, or need not go on after the given faults at sites.
  bool has_nothing_to_drive() const;
  const HostSetup& first_of_block(const HostSetup& host) const;
  /// For the LeaderWatch. The blocks with the same LeaderSign form one cluster.
  std::string group_of(const HostSetup& host) const;
  /// Its hints say that it leads this term.
  void on_leader(const HostSetup& host, std::uint64_t term);
  void on_fault() { last_fault_ = now(); }
  /// Gives a paced storm its length, by a clock that stands still in outages. Returns how long it may take.
  Duration pace(Duration length);
  /// Whether the style of the run allows no further fault now.
  bool delays_faults() const;
  /// This is the middle of a long outage, in which clients need only show that they are still there.
  bool is_lull() const;
  void on_site_fault(const HostSetup& host, SiteFaultKind kind);
  /// An action or a fault at a site interrupts a server.
  void on_server_stop();
  /// Whether no action that it must wait for is left.
  bool is_turn_of(const PlannedAction& planned) const;
  void begin_action(std::uint32_t host);
  void complete_action(std::uint32_t host);
  /// This Compose service has done its job.
  void finish_service(std::uint32_t server);
  /// What the server with this index must do after the faults.
  MemberDuty duty_of(std::uint32_t server) const;
  /// How often a server has joined or left.
  std::uint32_t membership_changes() const { return membership_changes_; }
  /// A fault at a site has struck while `setup` ran. Nothing but the servers runs any more.
  bool was_setup_interrupted() const { return was_setup_interrupted_; }
  /// One has struck a server since then, which excuses a command that talks to it.
  bool was_service_interrupted() const { return was_service_interrupted_; }

  /// The world asks once for each host, in their order.
  const DiskImage& next_first_disk() { return cluster.first_disks.at(first_disk_count_++); }

  /// After each step of a host: enters the next phase, or reports that this one takes too long.
  void advance();
  /// Whether the phase or the members have changed since the last call. All hosts must then take a step.
  bool take_news() { return std::exchange(has_news_, false); }
  /// Whether only such news or a host's own programs can give an idle host something to do.
  bool is_steady() const;
  /// For one who waits for a later phase.
  Duration time_to_next_look() const;
  void begin_recovery();
  /// After the run: why it proves nothing although nothing was violated; empty if it does.
  std::string doubt() const;
  /// Lets the drivers reach their end, and then stops those that are left.
  void end_drivers();
  /// Nothing but the exit status of this driver would show a failure.
  bool is_only_judge(const HostProgress& driver) const;
  /// Ends the run without a verdict, for a reason that is not the servers' fault.
  void give_up(const std::string& reason) {
    if (unsupported.empty()) unsupported = reason;
  }

  const Cluster& cluster;
  RunStyle style;
  Needs needs;
  /// In the order of Cluster::hosts.
  std::vector<HostProgress> hosts;
  DriverHistory history;
  ServiceWatch service;
  LeaderWatch leaders;
  LossLog losses;
  SiteNemesis sites;
  TestComposer composer;
  Conversations conversations;
  RunHolds holds;
  /// Of the scenario's `fault` blocks. It is set when they end.
  std::optional<SimTime> first_fault;
  /// Says that a command has left half a line in the history; empty if none has.
  std::string cut_history;
  /// Says that the query of a property has kept failing; empty if none has.
  std::string unanswered_property;
  /// Only if the scenario states properties.
  std::vector<ToldCall> told_calls;
  HostOptions host_options;
  /// Only nodes have these figures.
  Performance performance;
  MessageRouter router{cluster.server_count, performance};
  std::uint64_t bytes_to_drivers = 0;
  std::uint64_t connection_count = 0;
  /// The clients of a calm run have made all their calls.
  bool has_made_all_calls = false;
  /// The minimiser has removed operations after the faults, which must not pass for a lack of service.
  bool lacks_late_operations = false;
  /// None outside the faults.
  StallRate stalls;
  /// Why the programs cannot be simulated; empty if they can.
  std::string unsupported;

 private:
  void enter(Phase phase);
  /// The first host of this role that is not done.
  std::optional<std::size_t> straggler(HostSetup::Role role) const;
  /// The host of the first action that takes turns and is not complete.
  std::optional<std::size_t> host_in_turn() const;
  void set_membership(std::span<const std::uint32_t> servers, Membership membership);
  void await_actions();
  /// How long this phase waits for the host.
  Duration time_of(const HostSetup& host) const;
  void await(HostSetup::Role role, Phase next);
  /// Some driver has not ended by itself.
  bool is_driven() const { return cluster.workload || straggler(HostSetup::Role::Driver); }
  void await_service();
  void await_ends_of_drivers();
  /// Both return true once the phase need no longer wait for the test template.
  bool await_setup_complete();
  bool await_test_command();

  WaitingTimes times_;
  Duration warmup_;
  std::size_t first_disk_count_ = 0;
  Findings* findings_ = nullptr;
  Phase phase_ = Phase::Starting;
  SimTime phase_began_;
  SimTime start_ended_ = kSimNever;
  /// The names of the drivers that were still running when the service was judged.
  std::string judged_drivers_;
  /// By the first host of a block, and by term.
  std::map<std::pair<std::string, std::uint64_t>, std::string> leaders_by_term_;
  SimTime faults_begin_ = kSimNever;
  SimTime first_stop_ = kSimNever;
  /// Of those that take turns.
  SimTime last_action_end_;
  std::uint32_t membership_changes_ = 0;
  /// When the latest fault began.
  std::optional<SimTime> last_fault_;
  bool has_news_ = false;
  std::optional<Duration> paced_length_;
  bool was_setup_interrupted_ = false;
  bool was_service_interrupted_ = false;
};

}  // namespace pawl::sim::external
