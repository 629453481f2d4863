#pragma once
// A host's part in a run, from its start to its next power cut. This class takes the steps: it lets the
// programs run, moves their traffic and carries out their faults. Each subclass says what is to run in each
// phase, and what the end of a command means.

#include <cstdint>
#include <memory>
#include <optional>
#include <span>
#include <string>
#include <utility>
#include <vector>

#include "core/base/check.h"
#include "sim/programs/roles/host_faults.h"
#include "sim/programs/roles/traffic.h"
#include "sim/programs/verdict/verdict.h"

namespace pawl::sim::external {

struct RoleStep {
  HostStep host;
  std::vector<std::pair<HostId, Traffic>> sent;
  /// These go to the simulator's clients.
  std::vector<std::pair<RequestId, Traffic>> answers;
  std::optional<DataDirectory::NumberedWrite> write;
  /// A fault at a site cuts the power, for this long.
  std::optional<Duration> power_cut;
  std::vector<SiteHit> site_faults;
  /// An action has stopped a server that had sent requests.
  bool is_stopped_by_action = false;
  /// The holds that have begun. They are valid until the next step.
  std::span<const Hold> holds;
};

/// Members throw CannotSimulate.
class Role {
 public:
  struct Boot {
    RunParts& run;
    std::uint32_t index;
    std::uint64_t life;
    const DiskImage& image;
    Stream& choices;
  };
  explicit Role(const Boot& boot);
  virtual ~Role();
  Role(const Role&) = delete;
  Role& operator=(const Role&) = delete;

  Host& host() { return host_; }
  /// Whether its hints or its LeaderSign say that it leads.
  bool leads() const;

  // The programs see these events in the next step.
  virtual void receive(HostId from, Traffic traffic, Instant now);
  /// Only nodes and client programs get requests from the simulator's clients.
  virtual void request(RequestId, Traffic) { PAWL_CHECK(false && "this role takes no requests"); }
  virtual void give_up(RequestId) {}
  virtual void reset_connections_with(HostId peer);
  /// The syncs under way fail, but later ones work.
  void fail_syncs();
  void set_disk_full(bool is_full) { faults_.set_disk_full(is_full); }
  /// A timer kills the programs. The files and the connections stay as they are.
  void kill_process(Instant restart_at);

  virtual RoleStep step(Now now);
  UnsyncedChanges unsynced();

 protected:
  using Slot = HostMachine::Slot;
  using Output = RunningCommand::Output;

  /// Starts and stops commands. It is called before the programs take each turn, unless a fault halts them.
  virtual void direct() = 0;
  /// The command in this slot has taken a turn.
  virtual void on_output(Slot, const Output&) {}
  /// The command has ended, but is not removed yet.
  virtual void on_end(Slot slot, const ProcessOutput& output) = 0;
  /// Throws if a command has ended in a way that no seed would improve, as after a mistyped name.
  virtual void refuse_wrong_command(const Output& output);
  /// Returns true once the host's command may get its stop signal.
  virtual bool prepare_stop() { return true; }
  /// A fault has killed all programs.
  virtual void on_killed() {}
  /// Whether the host waits for nothing but its programs, its network and the run's news.
  virtual bool is_steady();

  /// Starts the host's command if that is due. Returns whether it runs.
  bool keep_running();
  void write_input(const std::string& lines);
  /// Sends the host's command SIGTERM, and removes it if it ignores that. Returns whether it is gone.
  bool stop();
  /// A signal may come in the middle of a line, but a command that ends by itself must not leave half of one.
  void finish_history(bool has_ended_by_itself);
  /// Removes the host's command, which is no server, and records its exit status.
  void end_command(const ProcessOutput& output, const std::string& what, bool was_disturbed);

  RunParts& run_;
  const std::uint32_t index_;
  const HostSetup& setup_;
  HostState& state_;
  Host host_;
  HostFaults faults_;
  /// This may be null.
  HostHolds* const holds_;
  RoleStep step_;

 private:
  void deliver(Segment segment, Instant now);
  void run_commands();
  bool run(Slot slot);
  void send_segments();
  void carry_out_site_faults(Instant now);
  void kill_programs(Instant restart_at);
  void pass_history_events();
  void abandon_calls();
  /// A loss that the program could not rely on gets less than `suspicion`.
  void record_losses(std::span<const Loss> losses, int suspicion = 2);
};

// The subclasses are private to their files.
std::unique_ptr<Role> make_server_role(const Role::Boot& boot);
std::unique_ptr<Role> make_tool_role(const Role::Boot& boot);
std::unique_ptr<Role> make_node_role(const Role::Boot& boot);
std::unique_ptr<Role> make_services_role(const Role::Boot& boot);
std::unique_ptr<Role> make_command_role(const Role::Boot& boot);
std::unique_ptr<Role> make_driver_role(const Role::Boot& boot);
std::unique_ptr<Role> make_client_role(const Role::Boot& boot);
std::unique_ptr<Role> make_properties_role(const Role::Boot& boot);

/// Returns the role that the host's setup asks for.
std::unique_ptr<Role> make_role(const Role::Boot& boot);

}  // namespace pawl::sim::external
