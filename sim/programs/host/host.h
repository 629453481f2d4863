#pragma once
// A host from its start to its next power cut. It starts, stops and restarts its commands, reads their logs,
// and judges their crashes. It does not know the phases of a run: its owner says what is to run now.

#include <algorithm>
#include <cstdint>
#include <map>
#include <optional>
#include <span>
#include <string>
#include <vector>

#include "sim/programs/host/host_machine.h"
#include "sim/programs/host/host_record.h"
#include "sim/programs/verdict/run_record.h"

namespace pawl::sim::external {

/// The programs' monotonic clock shows this much more than the host's, as on a machine that has been up a
/// while.
inline constexpr Duration kHostUptime = seconds(1'000);

/// The same for all hosts of a run.
struct HostOptions {
  /// As in RunSettings.
  std::string core_directory;
  /// TCP may split longer writes.
  std::uint64_t segment_size = 0;
  /// HostRecord::log gets every line.
  bool keeps_log = false;
  /// The trace lists the system calls.
  bool lists_calls = false;
  /// By the name of a host. They outlast the run.
  std::map<std::string, SpareDirectory>* spare_directories = nullptr;
  /// If it is set, it learns which real files the commands look at.
  PathObserver* paths = nullptr;
};

struct HostStep {
  Instant wake_at = kNever;
  /// For the trace and the timeline: what the programs printed, and what happened to them.
  std::vector<std::string> notes;
  /// Only for the trace: system calls, and the hints whose effect the timeline shows.
  std::vector<std::string> details;
  /// The terms that its hints say it leads.
  std::vector<std::uint64_t> terms_led;
  /// Set if its server has begun or ceased to lead, by a hint or by its LeaderSign.
  std::optional<bool> leads;
  /// The server ended, as it may after SIGTERM, a disk error or corruption. Its host is to be restarted.
  bool has_left = false;
  /// A program has asked for this time without faults.
  std::optional<Duration> quiet_time;
  /// No program ran.
  bool is_idle = true;
};

/// Members throw CannotSimulate. Times without a type are those of the programs' clock.
class Host {
 public:
  using Slot = HostMachine::Slot;
  /// All must outlive the host.
  struct Parts {
    const HostSet& cluster;
    const HostOptions& options;
    HostRecord& record;
    RunRecord& run;
    Stream& choices;
    /// As in HostMachine::Remains.
    std::shared_ptr<SharedRoot>& shared_root;
  };
  Host(const Parts& parts, std::uint32_t index, std::uint64_t life, const DiskImage& image);

  HostMachine& machine() { return machine_; }
  const HostSetup& setup() const { return setup_; }

  // A step.
  void begin_step(Now now);
  std::int64_t now() const { return now_; }
  void wake_by(std::int64_t time) { wake_at_ = std::min(wake_at_, time); }
  /// As wake_by(), for a time of the run, which may be kSimNever.
  void wake_at(SimTime time);
  void note(std::string text) { step_.notes.push_back(std::move(text)); }
  /// Lets the command in this slot run if it is due, and reads its log and its assertions.
  std::optional<RunningCommand::Output> run(Slot slot);
  /// What it has sent to the network since the last call.
  std::vector<Segment> take_segments();
  HostStep end_step();

  // Its own command, in Slot::kMain.
  bool is_running() const { return is_running_; }
  /// Starts the command unless it runs or its restart is not due yet. Returns whether it did.
  bool keep_running(const std::string& command, SiteObserver* sites, HostHolds* holds);
  void start(const std::string& command, HostMachine::Start how);
  std::int64_t started_at() const { return started_at_; }
  /// Sends SIGTERM. Returns true once the command has ignored that for too long, and is to be removed.
  bool stop();
  bool was_terminated() { return machine_.command(Slot::kMain)->terminated_at() != kNoDeadline; }
  /// SIGTERM for the server, after which its host is restarted.
  void retire() { is_retiring_ = true; }
  /// SIGKILL, if it still runs.
  void remove();
  void restart_at(std::int64_t time) { restart_at_ = time; }
  /// Ends the time for which a kill keeps the command down.
  void end_downtime() {
    if (own_exit_count_ == 0) restart_at_ = std::min(restart_at_, now_);
  }
  /// Kills all programs now. The files and the connections stay as they are.
  void kill_programs(Instant restart_at);

  // Hooks and test commands. They live only while the host's own command does, as in a container.
  struct Exec {
    Slot slot = Slot::kFirstExecSlot;
    /// HostRecord::start_count at its start.
    std::uint32_t start_count = 0;
  };
  Exec start_exec(const std::string& command);
  /// False once it has been killed with the host's own command.
  bool runs(const Exec& exec) const { return is_running_ && exec.start_count == record_.start_count; }

  // The command beside it, in Slot::kSide.
  void start_beside(const std::string& command, HostMachine::Start how);
  /// Whether the server shows its ReadySign. If that is a command, this starts it from time to time. A health
  /// check keeps Docker's pace only during the first start, because no other start waits for it.
  bool check_readiness(bool is_first_start);
  /// Its health check has failed as often as its `retries` allow.
  bool is_unhealthy() const { return setup_.ready.health && failed_checks_ >= setup_.ready.health->retries; }
  /// It listens, or has run for kSilentStartTime.
  bool has_come_up();
  /// That command has ended. Returns whether the server is ready.
  bool end_readiness_check(const ProcessOutput& output);
  /// Starts the command of its LeaderSign from time to time, unless another one has the slot.
  void probe_leader();
  /// Of the command that was last started there.
  bool is_probing_leader() const { return side_job_ == SideJob::LeaderProbe; }
  void end_leader_probe(const ProcessOutput& output);

  // Verdicts.
  /// Of a server's processes, after run().
  void judge_signals(std::span<const FatalSignal> signals);
  /// The server has ended, after a fault that allows it to.
  bool may_leave();
  /// The server has ended, but is not removed yet. Decides whether and how it starts again.
  void judge_exit(const ProcessOutput& output);
  /// Its server has ended, and will not start again before a kill or a power cut.
  bool has_ended() const { return has_ended_; }
  // In these two, `what` follows the name of the host and identifies the failure.
  /// The command that last ran has ended with a status that breaks the obligation.
  void fail_by_exit(Obligation obligation, const std::string& what);
  /// A program has printed or sent something that counts as a crash.
  void fail_by_quote(const std::string& what, const std::string& quote);

  Standing standing() const { return standing_; }
  /// From its hints.
  const std::string& state() const { return state_; }
  /// Of what its programs did. Logs are left out, because they may hold real paths.
  Digest fingerprint() const { return hash_.finish(); }
  UnsyncedChanges unsynced();

 private:
  enum class SideJob : std::uint8_t { Given, ReadinessCheck, LeaderProbe };

  void start_check(SideJob job, const std::string& command);
  void keep_health_pace(const HealthTimes& times);
  void set_leading(bool leads);
  void read_log(Slot slot, std::span<const std::string> lines);
  /// Of the first of these lines. The others may be quoted with it.
  void judge_line(std::span<const std::string> lines, bool is_of_check);
  void judge_runtime_report();
  void count_restart(const ProcessOutput& output);
  /// Returns whether the line only tells a role or a state.
  bool read_hint(const std::string& line);
  void read_assertion(const std::string& line);
  /// The command that last ran has ended or crashed.
  void fail_at_end(Obligation obligation, Violation violation);
  /// Returns a violation that quotes the program, in place of its last words.
  Violation quoting(std::string_view oracle, const std::string& what, const std::string& quote) const;

  const HostSetup& setup_;
  const std::vector<std::string>& failing_lines_;
  const HostOptions& options_;
  HostRecord& record_;
  RunRecord& run_;
  HostMachine machine_;
  /// Added to the host's wall clock.
  Duration wall_offset_;
  /// How far that clock is ahead of the run's time. Only a jump changes this.
  std::int64_t wall_lead_ = 0;

  std::int64_t now_ = 0;
  std::int64_t wake_at_ = 0;
  std::int64_t restart_at_ = 0;
  std::int64_t started_at_ = 0;
  /// Of the server's exits under HostSetup::restart_delay: the latest delay, and their number since a kill.
  Duration restart_delay_{};
  std::uint32_t own_exit_count_ = 0;
  /// When the readiness command starts again, or is given up if it runs.
  std::int64_t next_check_at_ = 0;
  /// The same for the command of its LeaderSign.
  std::int64_t next_probe_at_ = 0;
  /// When the readiness command last began or ended, or else when the server started.
  std::int64_t checked_at_ = 0;
  /// The health checks that have failed since the server's start period.
  std::uint32_t failed_checks_ = 0;
  SideJob side_job_ = SideJob::Given;
  bool is_running_ = false;
  bool is_retiring_ = false;
  bool is_leading_ = false;
  bool has_corrupt_files_;
  bool has_ended_ = false;
  /// In the last run(), a program that may crash has.
  bool has_allowed_crash_ = false;
  /// As in RunningCommand::Output, of the last run().
  std::string_view own_limit_;
  /// The running server has printed ReadySign::log, or has said that its setup is complete.
  bool has_said_ready_ = false;

  struct RuntimeReport {
    std::string what;
    std::string quote;
    std::int64_t deadline = 0;
  };
  /// A log does not say which program wrote a line, so with may_crash a report waits for that program's
  /// death.
  std::optional<RuntimeReport> runtime_report_;

  HostStep step_;
  std::size_t shown_lines_ = 0;
  Standing standing_;
  std::string state_;
  Hasher hash_;
};

/// ProcessSetup::core_prefix for the host with this name.
std::string core_prefix(const HostOptions& options, const std::string& host);

}  // namespace pawl::sim::external
