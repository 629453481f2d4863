#pragma once
// The parts of one run, which its hosts share. Each part keeps its own state and rules, and this only owns
// them.

#include <cstdint>
#include <functional>
#include <map>
#include <set>
#include <string>
#include <vector>

#include "sim/programs/faults/fault_scheduler.h"
#include "sim/programs/faults/run_holds.h"
#include "sim/programs/host/host.h"
#include "sim/programs/maelstrom/router.h"
#include "sim/programs/properties/told_calls.h"
#include "sim/programs/requests/conversation.h"
#include "sim/programs/run/failover_trial.h"
#include "sim/programs/run/member_stops.h"
#include "sim/programs/run/phases.h"
#include "sim/programs/run/test_composer.h"
#include "sim/programs/service/driver_history.h"
#include "sim/programs/service/request_watch.h"

namespace pawl::sim::external {

/// What the run knows of a host. It outlasts power cuts.
struct HostState : HostRecord {
  /// The phase need not wait for the host: a server is ready, or the command of another host has ended.
  bool is_done = false;
  /// The host's command. An action may replace it.
  std::string command;
  /// Idle until the command of an action first starts, and after one that was not interrupted.
  enum class ActionCommand : std::uint8_t { Idle, Running, Interrupted } action_command = ActionCommand::Idle;
  /// The host `tool` has run its check.
  bool has_checked = false;
  /// How many of its commands have run to their end with status 0.
  std::uint32_t ended_commands = 0;
  /// Its client program has answered an operation.
  bool has_answered = false;
  /// It is a driver that should have run to its end, and was stopped.
  bool was_cut_short = false;
  /// It has listened on a port, or has run for kSilentStartTime.
  bool has_come_up = false;
  // These four are only for a Compose service.
  bool has_run_start_hooks = false;
  /// It has exited by itself at some time, and last did so after a fault had struck.
  bool has_exited = false;
  bool has_exited_after_fault = false;
  /// It also exits and starts again without faults.
  bool is_periodic = false;
  /// Its disk has been synced for RunStyle::is_synced.
  bool has_synced = false;
  /// This is null while the host has no power.
  HostMachine* machine = nullptr;
  /// It is null unless gdb is to look at the host.
  Debugger* debugger = nullptr;
  /// If this is set, it runs the slot kUser before the others take each turn, and returns whether that has
  /// run.
  std::function<bool(Host&)> run_users_command{};
};

/// What has travelled between the drivers and the servers.
struct RunTraffic {
  DriverHistory history;
  Secrets secrets;
  Conversations conversations{secrets};
  /// The calls that have ended. They are kept only if the scenario states properties.
  std::vector<ToldCall> told_calls;
  /// TLS has hidden calls that would be among them.
  bool has_hidden_calls = false;
  /// By the name of a stated property, how often it has answered.
  std::map<std::string, std::uint64_t> property_answers;
  std::uint64_t bytes_to_drivers = 0;
  std::uint64_t connection_count = 0;
  /// Only nodes have these figures.
  Performance performance;
};

/// Tells which Compose services also exit in a run without faults. That run is made only when it is needed,
/// so a run that asks before then is given "none", and must be repeated.
struct ServiceEndings {
  /// This is null until that run has been made.
  const std::set<std::uint32_t>* servers = nullptr;
  bool has_guessed = false;

  bool ends_without_faults(std::uint32_t server) {
    has_guessed = servers == nullptr;
    return servers != nullptr && servers->contains(server);
  }
};

/// It cannot be moved, because the parts refer to each other.
struct RunParts {
  const Cluster& cluster;
  const RunStyle style;
  const WaitingTimes times;
  const std::vector<PlannedAction> actions;
  const HostOptions host_options;
  /// The stream of the run's plan.
  Stream& choices;
  ServiceEndings endings{};

  RunRecord record{};
  /// This is null until a host with a shared mount starts.
  std::shared_ptr<SharedRoot> shared_root{};
  /// These are in the order of Cluster::hosts.
  std::vector<HostState> hosts = std::vector<HostState>(cluster.hosts.size());
  Members members{cluster, actions};
  ServiceWatch service{times, cluster.workload.has_value()};
  RequestWatch requests{times.recovery};
  LeaderWatch leaders{};
  FaultScheduler faults{{cluster, style, record, members, service, leaders, choices}, actions};
  RunHolds holds{};
  TestComposer composer{};
  RunTraffic traffic{};
  MessageRouter router{cluster.server_count, traffic.performance};
  MemberStops stops{*this};
  FailoverTrial failovers{*this};
  RunPhases phases{*this};
  /// The trace shows this line when the faults begin.
  std::string description{};

  SimTime now() const { return record.now(); }
  Phase phase() const { return phases.current(); }
};

}  // namespace pawl::sim::external
