#pragma once
// A host from its start to its next power cut: its disk, its network, and the commands that run on it. It
// does not know what they are for.

#include <deque>
#include <memory>
#include <optional>
#include <set>
#include <string>
#include <vector>

#include "core/base/digest.h"
#include "sim/linux/disk/data_directory.h"
#include "sim/linux/net/host_network.h"
#include "sim/programs/host/container_root.h"
#include "sim/programs/host/host_setup.h"
#include "sim/programs/host/running_command.h"
#include "sim/programs/host/thread_choices.h"

namespace pawl::sim::external {

/// Members throw CannotSimulate. Times are those of the programs' clocks.
class HostMachine {
 public:
  /// A host runs its own command, and beside it at most one other, such as a readiness check. The
  /// slots from kFirstExecSlot on are for what `docker exec` would start: hooks and test commands. kUser is
  /// for the command of `pawl-sim exec`.
  enum Slot : std::uint8_t { kMain, kSide, kUser, kFirstExecSlot };

  /// The real files that outlast the machine.
  struct Remains {
    SpareDirectory& directory;
    /// The first machine of a host with an image sets it.
    std::shared_ptr<ContainerRoot>& container_root;
    /// The first machine of the run that has a shared mount sets it.
    std::shared_ptr<SharedRoot>& shared_root;
  };
  HostMachine(const HostSet& cluster, std::uint32_t index, std::uint64_t life, const DiskImage& image,
              const Remains& remains, Stream& choices, std::uint64_t segment_size);

  HostNetwork& network() { return network_; }
  ThreadChoices& choices() { return choices_; }
  DataDirectory& directory() { return directory_; }
  const DataDirectory& directory() const { return directory_; }
  /// Null if none runs there.
  RunningCommand* command(Slot slot) { return commands_[slot] ? &*commands_[slot] : nullptr; }
  struct Start {
    /// For $PAWL_START.
    std::uint32_t count = 0;
    /// As in ProcessSetup.
    std::string core_prefix{};
    SiteObserver* sites = nullptr;
    /// For $PAWL_INTERRUPTED.
    bool follows_interruption = false;
    /// As in ProcessSetup.
    HostHolds* holds = nullptr;
    PathObserver* paths = nullptr;
    /// In the slot kUser, these take the place of the command's text.
    const std::vector<std::string>* users_words = nullptr;
  };
  void start(Slot slot, const std::string& command, const Start& start);
  /// SIGKILL, if it still runs.
  void remove(Slot slot);
  std::size_t slot_count() const { return commands_.size(); }
  Slot free_exec_slot();
  /// The command in this exec slot has ended. The processes that it has left keep the slot.
  void release(Slot slot, const ProcessOutput& output);
  bool is_in_background(Slot slot) const { return background_.contains(slot); }

  /// The copy of the scenario's files has reached the disk.
  bool has_durable_files() const { return has_files_ && !write_of_files_; }
  void written(std::uint64_t number);
  /// The programs were killed, so the writes under way may never end.
  void abandon_writes();
  void fail_disk();
  /// The syncs under way fail, but later ones work. Returns what that has destroyed.
  std::vector<Loss> fail_syncs();
  void write_core_files(const std::string& prefix);
  /// With `may_lack_inodes`, the disk also refuses new files every other time that it fills up.
  void set_disk_full(bool is_full, bool may_lack_inodes);
  void list_calls() { lists_calls_ = true; }
  /// As in ProcessSetup.
  void set_debugger(Debugger* debugger) { debugger_ = debugger; }

  /// Begins a step: copies the host's files to a new disk, and writes back what has been dirty for long.
  void set_time(std::int64_t now, std::int64_t wall, SimTime run_time);
  /// The wall clock has jumped, and not only drifted.
  void note_clock_set();
  /// Begins to write all that is dirty.
  void write_back();
  /// Moves bytes between the programs and the network, and wakes the programs that may notice.
  void exchange();
  /// Nothing if no command in this slot is due.
  std::optional<RunningCommand::Output> run(Slot slot);
  std::int64_t wake_at() const;

 private:
  Program program_of(const std::string& command, const Start& start) const;
  void copy_files();
  void write_files_again();
  void wake_other_commands(Slot slot);
  bool watches_shared_files() const;
  template <class Action>
  void for_each_process(const Action& action);

  const HostSet& cluster_;
  const HostSetup& setup_;
  std::uint32_t index_;
  std::uint64_t life_;
  Stream& stream_;
  ThreadChoices choices_;
  DataDirectory directory_;
  HostNetwork network_;
  /// Holds the directories of `ipc_`.
  TemporaryDirectory memory_;
  HostIpc ipc_;
  /// Both are set if the host runs an image.
  std::shared_ptr<ContainerRoot> container_root_;
  std::optional<ContainerView> container_;
  NetworkedHost view_;
  /// After the members that their processes use.
  std::deque<std::optional<RunningCommand>> commands_ =
      std::deque<std::optional<RunningCommand>>(kFirstExecSlot);
  std::set<Slot> background_;
  std::uint32_t start_count_ = 0;
  bool has_files_;
  /// The number of the write that holds the copy of the scenario's files, until it is durable.
  std::optional<std::uint64_t> write_of_files_;
  bool has_disk_failed_ = false;
  bool is_disk_full_ = false;
  bool lacks_inodes_ = false;
  /// Of the last time that the disk filled up and could have lacked inodes.
  std::optional<bool> lacked_inodes_;
  bool lists_calls_ = false;
  Debugger* debugger_ = nullptr;
  std::int64_t now_ = 0;
  std::int64_t wall_ = 0;
  /// Of the wall clock from the monotonic one, as the commands last saw it.
  std::int64_t wall_offset_ = 0;
  std::int64_t write_back_at_ = 0;
};

}  // namespace pawl::sim::external
