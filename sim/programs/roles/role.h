#pragma once
// A host's part in the run: what it runs in each phase, whom its programs talk to, and what the end of each
// command means.

#include <cstdint>
#include <map>
#include <memory>
#include <optional>
#include <string>
#include <utility>
#include <vector>

#include "sim/programs/clients/client_pipe.h"
#include "sim/programs/host/host.h"
#include "sim/programs/maelstrom/node_channel.h"
#include "sim/programs/maelstrom/services.h"
#include "sim/programs/roles/host_faults.h"
#include "sim/programs/roles/property_host.h"
#include "sim/programs/roles/test_commands.h"
#include "sim/programs/roles/traffic.h"
#include "sim/programs/run/phases.h"

namespace pawl::sim::external {

struct ClusterStep {
  HostStep host;
  std::vector<std::pair<HostId, Traffic>> sent;
  /// To the simulator's clients.
  std::vector<std::pair<RequestId, Traffic>> answers;
  std::optional<DataDirectory::NumberedWrite> write;
  /// A fault at a site cuts the power, for this long.
  std::optional<Duration> power_cut;
  std::vector<SiteHit> site_faults;
  /// Only if it had sent requests.
  bool is_stopped_by_action = false;
  /// Those that have begun. Valid until the next step.
  std::span<const Hold> holds;
};

/// Members throw CannotSimulate.
class ClusterHost {
 public:
  ClusterHost(ClusterRun& run, std::uint32_t index, std::uint64_t life, const DiskImage& image,
              Stream& choices);
  ~ClusterHost();
  ClusterHost(const ClusterHost&) = delete;
  ClusterHost& operator=(const ClusterHost&) = delete;

  Host& host() { return host_; }
  /// By its hints or its LeaderSign.
  bool leads() const;

  // What has happened. The programs see it in the next step.
  void receive(HostId from, Traffic traffic, Instant now);
  void request(RequestId request, Traffic content);
  void give_up(RequestId request) { client_.give_up(request); }
  void reset_connections_with(HostId peer);
  /// The syncs under way fail, but later ones work.
  void fail_syncs();
  void set_disk_full(bool is_full) { sites_.set_disk_full(is_full); }
  /// For a fault that strikes by time. The files and the connections stay as they are.
  void kill_process(Instant restart_at);

  ClusterStep step(Now now);
  UnsyncedChanges unsynced();

 private:
  using Slot = HostMachine::Slot;

  bool is_steady();
  void run_commands();
  void send_segments();
  void send_message(Message message);
  void suffer_site_faults();
  void kill_programs(Instant restart_at);
  void direct_server();
  void direct_tool();
  void direct_command();
  void direct_client();
  bool keep_running();
  void write_input(const std::string& lines);
  void stop_main();
  void remove_main();
  const OperatorAction* due_action();
  bool perform_action(const OperatorAction& action);
  void run_action_command(const OperatorAction& action);
  void end_action(bool is_interrupted);
  bool run(Slot slot);
  void read_answers(const std::vector<std::string>& lines);
  void read_messages(const std::string& output);
  void fail_protocol(const NodeChannel::Breach& breach);
  void pass_history_events();
  void finish_history(bool has_ended_by_itself);
  void abandon_calls();
  void refuse_wrong_command(const RunningCommand::Output& output);
  void on_main_end(const ProcessOutput& output);
  bool ends_as_service(const ProcessOutput& output);
  void on_client_end(const ProcessOutput& output);
  void on_side_end(const ProcessOutput& output);
  void on_action_end(const ProcessOutput& output, bool has_seen_disk_error);

  ClusterRun& run_;
  std::uint32_t index_;
  const HostSetup& setup_;
  HostProgress& progress_;
  Stream& choices_;
  Host host_;
  HostSites sites_;
  /// May be null.
  HostHolds* holds_;
  ClusterStep step_;
  /// Of this step, on the host's clock.
  Instant now_;

  /// Only for HostSetup::is_client.
  ClientPipe client_;
  /// When that is killed, if it is stuck.
  std::int64_t kill_at_ = kNoDeadline;

  /// Only for HostSetup::node.
  std::optional<NodeChannel> node_;
  /// Maelstrom's protocol has no connections, so a reset only loses what is under way: by sender, the
  /// messages up to this number.
  std::map<HostId, std::uint64_t> lost_up_to_;
  /// Only for Role::Services.
  std::unique_ptr<Services> services_;
  /// Only for Role::Properties.
  std::optional<PropertyHost> properties_;
  /// Only for HostSetup::has_test_commands.
  std::optional<TestCommands> tests_;

  enum class ActionCommand : std::uint8_t { NotRun, Running, Done };
  ActionCommand action_command_ = ActionCommand::NotRun;
  std::int64_t retry_action_at_ = 0;
  /// When the command of a live action is killed and tried again.
  std::int64_t give_up_action_at_ = kNoDeadline;
};

}  // namespace pawl::sim::external
