#include "sim/programs/host/host_machine.h"

#include <fcntl.h>
#include <fmt/format.h>
#include <fmt/ranges.h>
#include <sys/stat.h>

#include <algorithm>
#include <cerrno>

#include "core/base/check.h"
#include "sim/programs/host/antithesis.h"
#include "sim/programs/host/environment.h"
#include "sim/programs/host/host_names.h"
#include "sim/programs/host/templates.h"
#include "sim/system/system.h"

namespace pawl::sim::external {
namespace {

/// As Linux does.
constexpr Duration kWriteBackInterval = seconds(30);
/// Drift moves the wall clock too, but by less than this in most steps.
constexpr Duration kClockJumpMin = milliseconds(1);

/// Nothing tells a host when another one changes a shared directory that it watches.
constexpr Duration kSharedWatchInterval = milliseconds(100);

/// A control group of version 2 without limits.
std::map<std::string, std::string> control_group_files(const MachineSettings& machine) {
  const std::string cpus = fmt::format("0-{}\n", machine.cpu_count - 1);
  return {{"cgroup.controllers", "cpuset cpu io memory pids\n"},
          {"cpu.max", "max 100000\n"},
          {"cpu.stat",
           "usage_usec 0\nuser_usec 0\nsystem_usec 0\nnr_periods 0\nnr_throttled 0\nthrottled_usec 0\n"},
          {"cpu.weight", "100\n"},
          {"cpuset.cpus", "\n"},
          {"cpuset.cpus.effective", cpus},
          {"cpuset.mems.effective", "0\n"},
          {"memory.current", "67108864\n"},
          {"memory.high", "max\n"},
          {"memory.low", "0\n"},
          {"memory.max", "max\n"},
          {"memory.stat", "anon 67108864\nfile 0\nactive_file 0\ninactive_file 0\n"},
          {"memory.swap.current", "0\n"},
          {"memory.swap.max", "max\n"},
          {"pids.current", "1\n"},
          {"pids.max", "max\n"}};
}

std::shared_ptr<ContainerRoot> make_container_root(const HostSet& cluster, const HostSetup& host,
                                                   std::shared_ptr<SharedRoot>& shared) {
  const bool shares = std::ranges::count(host.container->settings.mounts, ContainerMount::Kind::Shared,
                                         &ContainerMount::kind) > 0;
  if (shares && !shared) shared = std::make_shared<SharedRoot>(cluster.shared, cluster.scratch);
  auto root = std::make_shared<ContainerRoot>(*host.container, shares ? shared : nullptr, cluster.scratch);
  for (const auto& [name, content] : resolver_files_of(cluster, host))
    root->put_file("/etc/" + name, content);
  for (const auto& [name, content] : control_group_files(cluster.machine))
    root->put_file(std::filesystem::path(kControlGroupMount) / name, content, 0444);
  root->put_file("/.dockerenv", "", 0755);
  root->put_file(kStopFaultsPath, voidstar_library(), 0755);
  return root;
}

/// No file can be moved between a directory that was opened before a change of the mount namespace and one
/// that was opened after it. A disk outlasts its run, so the change must come first.
const std::filesystem::path& scratch_for_disks(const HostSet& cluster) {
  if (std::ranges::any_of(cluster.hosts, [](const HostSetup& host) { return host.container != nullptr; }))
    enter_own_mount_namespace();
  return cluster.scratch;
}

/// A container has real files in /etc.
std::map<std::string, std::string> fixed_files_of(const HostSet& cluster, std::uint32_t index,
                                                  std::uint64_t life) {
  const HostSetup& host = cluster.hosts[index];
  std::map<std::string, std::string> files{
      {"/proc/sys/kernel/hostname", own_name(host) + '\n'},
      {"/proc/sys/kernel/random/boot_id", fmt::format("{:08x}-0000-4000-8000-{:012x}\n", index + 1, life)}};
  if (host.container) {
    const std::string& domain = host.container->names.domain;
    files["/proc/sys/kernel/domainname"] = (domain.empty() ? "(none)" : domain) + '\n';
    return files;
  }
  for (const auto& [name, content] : resolver_files_of(cluster, host)) files["/etc/" + name] = content;
  files.insert({{"/etc/nsswitch.conf",
                 "passwd: files\ngroup: files\nhosts: files\nservices: files\nprotocols: files\n"},
                {"/etc/passwd",
                 "root:x:0:0::/root:/bin/sh\npawl:x:1000:1000::" + std::string(kHomeMount) + ":/bin/sh\n"},
                {"/etc/group", "root:x:0:\npawl:x:1000:\n"},
                {"/etc/gai.conf", ""}});
  return files;
}

/// The program must have this variable.
std::string value_in(const Program& program, const std::string& name) {
  const auto setting = std::ranges::find_if(
      program.environment, [&](const std::string& each) { return each.starts_with(name + '='); });
  PAWL_CHECK(setting != program.environment.end());
  return setting->substr(name.size() + 1);
}

/// An image may have no shell, and its PATH is searched without one.
void make_users_program(Program& program, const std::vector<std::string>& words, const Container* container) {
  program.is_of_user = true;
  program.path = container != nullptr ? words.front() : "/bin/sh";
  program.arguments = words;
  if (container != nullptr)
    program.directory = container->directory;
  else
    program.arguments.insert(program.arguments.begin(), {"sh", "-c", R"(exec "$@")", "sh"});
}

bool is_in_run(const std::string& directory) { return directory.starts_with(std::string(kRunMount) + '/'); }

/// Makes the directories of an absolute path from the top, each by its path without the first slash.
template <class Make>
void make_with_parents(const std::filesystem::path& path, const Make& make) {
  std::filesystem::path made;
  for (const std::filesystem::path& part : path.relative_path()) make(made /= part);
}

HostIpc make_ipc(const std::filesystem::path& root, const HostSetup& host, const DiskImage& image) {
  HostIpc ipc{.memory_directory = root / "shm", .run_directory = root.string() + kRunMount};
  const auto make = [&](const std::filesystem::path& path) {
    require_file(mkdir((root / path).c_str(), 0755) == 0 || errno == EEXIST, root / path);
  };
  if (host.is_networked()) make_with_parents(std::filesystem::path(kRunMount) / "lock", make);
  for (const std::string& directory : host.directories)
    if (is_in_run(directory)) make_with_parents(directory, make);
  const std::filesystem::path sockets = root / "sockets";
  require_file(mkdir(ipc.memory_directory.c_str(), 0700) == 0 && mkdir(sockets.c_str(), 0700) == 0, root);
  ipc.socket_directory = FileDescriptor(open(sockets.c_str(), O_PATH | O_CLOEXEC));
  require_file(ipc.socket_directory.is_open(), sockets);
  for (const auto& [directory, entries] : image.tree)
    for (const auto& [name, entry] : entries) ipc.has_named_pipes |= entry.kind == DirectoryEntry::Kind::Pipe;
  return ipc;
}

}  // namespace

HostMachine::HostMachine(const HostSet& cluster, std::uint32_t index, std::uint64_t life,
                         const DiskImage& image, const Remains& remains, Stream& choices,
                         std::uint64_t segment_size)
    : cluster_(cluster),
      setup_(cluster.hosts[index]),
      index_(index),
      life_(life),
      stream_(choices),
      choices_(choices, setup_.name),
      directory_(scratch_for_disks(cluster), remains.directory, image, cluster.machine.file_system,
                 setup_.is_networked() ? kDataMount : "", cluster.machine.disk_size),
      network_({index, static_cast<std::uint32_t>(cluster.hosts.size()), life}, choices, segment_size),
      memory_(cluster.scratch),
      ipc_(make_ipc(memory_.path(), setup_, image)),
      view_{.name = own_name(setup_),
            .network = network_,
            .ipc = ipc_,
            .mounts = setup_.mounts,
            .fixed_files = fixed_files_of(cluster, index, life)},
      has_files_(!setup_.files || (setup_.is_networked() ? std::filesystem::is_directory(
                                                               directory_.path().string() + kDataMount)
                                                         : !image.tree.empty())) {
  if (setup_.has_local_clients) network_.take_as_local(cluster.server_count);
  network_.add_redirects(redirects_of(cluster));
  if (setup_.role != HostSetup::Role::Server || setup_.is_tool)
    network_.add_redirects(cluster.published_ports);
  if (!setup_.container) return;
  if (!remains.container_root)
    remains.container_root = make_container_root(cluster, setup_, remains.shared_root);
  container_root_ = remains.container_root;
  view_.container = &container_.emplace(setup_.container->settings, container_root_->files(),
                                        directory_.path().string() + kDataMount);
}

Program HostMachine::program_of(const std::string& command, const Start& start) const {
  Program program = setup_.node.value_or(Program{"/bin/sh", {"sh", "-c", command}, cluster_.environment});
  std::vector<std::string>& environment = program.environment;
  const Container* const container = setup_.container.get();
  const bool is_direct = container != nullptr && container->direct_commands.contains(command);
  if (container != nullptr) {
    environment = container->environment;
    environment.insert(environment.begin(), "HOSTNAME=" + own_name(setup_));
    program.directory = is_direct ? container->directory : container->script_directory;
  }
  const auto set = [&](const std::string& setting) { set_variable(environment, setting); };
  if (is_direct) {
    const DirectCommand& direct = container->direct_commands.at(command);
    program.arguments = direct.arguments;
    program.user = direct.user;
    if (!direct.directory.empty()) program.directory = direct.directory;
    std::ranges::for_each(direct.environment, set);
    program.path = program.arguments.front();
    program.stop_signal = container->stop_signal;
  } else {
    // Many an image takes $HOST for the address to listen on.
    set("HOST=" + setup_.name);
    set(fmt::format("INDEX={}", setup_.index));
  }
  set(fmt::format("PAWL_START={}", start.count));
  set(fmt::format("PAWL_HISTORY={}", kHistoryPath));
  set(fmt::format("ANTITHESIS_SDK_LOCAL_OUTPUT={}", kAssertionsPath));
  set(fmt::format("ANTITHESIS_OUTPUT_DIR={}", kTemporaryMount));
  if (container != nullptr) set(fmt::format("ANTITHESIS_STOP_FAULTS={}", kStopFaultsPath));
  if (setup_.peers) set("PEERS=" + *setup_.peers);
  if (start.follows_interruption) set("PAWL_INTERRUPTED=1");
  for (const std::string& setting : setup_.environment) set(with_host_variables(setting, setup_));
  return program;
}

void HostMachine::start(Slot slot, const std::string& command, const Start& start) {
  PAWL_CHECK(has_files_);
  PAWL_CHECK(!commands_[slot]);
  Program program = program_of(command, start);
  if (slot == kUser) make_users_program(program, *start.users_words, setup_.container.get());
  program.is_init = slot == kMain && program.stop_signal != 0 && !setup_.container->has_init;
  program.keeps_background = slot >= kFirstExecSlot;
  if (container_root_ && slot == kMain) container_root_->empty_memory_mounts();
  constexpr std::uint64_t kStartsPerLife = 257;
  const auto number =
      static_cast<std::uint32_t>(((life_ - 1) * kStartsPerLife + start_count_++) * kHostsMax + index_);
  auto process =
      start_process({program,
                     directory_.path(),
                     choices_.draw_seed(number),
                     number,
                     cluster_.machine.cpu_count,
                     setup_.is_networked() ? &view_ : nullptr,
                     start.core_prefix,
                     start.sites,
                     {value_in(program, "PAWL_HISTORY"), value_in(program, "ANTITHESIS_SDK_LOCAL_OUTPUT")},
                     ipc_.memory_directory,
                     cluster_.real_paths,
                     {{kVoidstarPath, voidstar_library()}},
                     is_guidance,
                     start.holds,
                     start.paths,
                     debugger_},
                    choices_, directory_);
  if (has_disk_failed_) process->fail_disk();
  process->set_disk_full(is_disk_full_, lacks_inodes_);
  if (lists_calls_) process->list_calls();
  using enum RunningCommand::OutputIs;
  const bool has_lines = setup_.is_client || setup_.role == HostSetup::Role::Properties;
  commands_[slot].emplace(std::move(process), slot == kUser ? ForUser
                                              : setup_.node ? Bytes
                                              : has_lines   ? Lines
                                                            : Log);
}

template <class Action>
void HostMachine::for_each_process(const Action& action) {
  for (std::optional<RunningCommand>& command : commands_)
    if (command) action(command->disturb());
}

void HostMachine::written(std::uint64_t number) {
  directory_.made_durable(number);
  if (write_of_files_ && *write_of_files_ <= number) write_of_files_.reset();
  for_each_process([&](Process& process) { process.finish_syncs(number); });
}

void HostMachine::abandon_writes() {
  directory_.abandon_writes();
  write_files_again();
}

/// No program would sync the scenario's files, and a later power cut would lose them.
void HostMachine::write_files_again() {
  if (write_of_files_) write_of_files_ = directory_.sync(std::nullopt);
}

void HostMachine::fail_disk() {
  has_disk_failed_ = true;
  for_each_process([](Process& process) { process.fail_disk(); });
}

std::vector<Loss> HostMachine::fail_syncs() {
  using enum DataDirectory::FailedPages;
  DataDirectory::Dropped dropped =
      directory_.drop_writes(stream_.chance("disk.failed_pages_kept", 500'000) ? Kept : Evicted);
  for_each_process([&](Process& process) { process.fail_syncs(dropped.inodes); });
  write_files_again();
  return std::move(dropped.losses);
}

void HostMachine::write_core_files(const std::string& prefix) {
  for_each_process([&](Process& process) { process.write_core_files(prefix); });
}

void HostMachine::set_disk_full(bool is_full, bool may_lack_inodes) {
  if (is_full != is_disk_full_) {
    if (is_full && may_lack_inodes)
      lacked_inodes_ = lacked_inodes_ ? !*lacked_inodes_ : stream_.chance("disk.lacks_inodes", 500'000);
    lacks_inodes_ = is_full && may_lack_inodes && lacked_inodes_.value_or(false);
  }
  is_disk_full_ = is_full;
  for_each_process([&](Process& process) { process.set_disk_full(is_full, lacks_inodes_); });
}

void HostMachine::note_clock_set() {
  for_each_process([](Process& process) { process.note_clock_set(); });
}

void HostMachine::set_time(std::int64_t now, std::int64_t wall, SimTime run_time) {
  now_ = now;
  wall_ = wall;
  // Waits for a time on the wall clock now end earlier or later.
  if (std::abs(wall - now - wall_offset_) >= kClockJumpMin.ns) {
    wall_offset_ = wall - now;
    for_each_process([](Process&) {});
  }
  if (watches_shared_files()) for_each_process([](Process& process) { process.note_io(); });
  directory_.set_time(wall, run_time);
  if (!std::exchange(has_files_, true)) {
    copy_files();
    if (directory_.is_dirty()) write_of_files_ = directory_.sync(std::nullopt);
  }
  if (now < write_back_at_) return;
  write_back_at_ = now + kWriteBackInterval.ns;
  write_back();
}

void HostMachine::write_back() {
  if (directory_.is_dirty()) directory_.sync(std::nullopt);
}

void HostMachine::copy_files() {
  const std::string data = setup_.is_networked() ? std::string(kDataMount).substr(1) : ".";
  if (setup_.is_networked()) directory_.add(data, std::nullopt, 0755);
  for (const CopiedFile& file : *setup_.files) {
    const std::string path = data + '/' + file.name;
    if (!file.link_target.empty())
      directory_.add_link(path, file.link_target, file.owner);
    else if (file.is_template && file.content)
      directory_.add(path, with_host_variables(*file.content, setup_), file.mode);
    else
      directory_.add(path, file.content, file.mode, file.owner);
  }
  if (!setup_.is_networked() || setup_.container) return;
  const auto make = [&](const std::filesystem::path& path) {
    if (!std::filesystem::exists(directory_.path() / path)) directory_.add(path, std::nullopt, 0755);
  };
  for (const std::string& mount : setup_.mounts) make_with_parents(mount, make);
  for (const std::string& directory : setup_.directories)
    if (!is_in_run(directory)) make_with_parents(directory, make);
}

void HostMachine::exchange() {
  if (network_.exchange(now_)) for_each_process([](Process& process) { process.note_io(); });
}

std::optional<RunningCommand::Output> HostMachine::run(Slot slot) {
  if (!commands_[slot] || commands_[slot]->wake_at() > now_) return std::nullopt;
  RunningCommand::Output output = commands_[slot]->step(now_, wall_);
  // It may have written through a mapping, or to /dev/shm.
  directory_.require_real_space(0);
  if (output.process.call_count > 0) wake_other_commands(slot);
  return output;
}

void HostMachine::remove(Slot slot) {
  if (!commands_[slot]) return;
  commands_[slot].reset();
  background_.erase(slot);
  wake_other_commands(slot);
}

HostMachine::Slot HostMachine::free_exec_slot() {
  std::size_t slot = kFirstExecSlot;
  while (slot < commands_.size() && commands_[slot]) ++slot;
  if (slot > UINT8_MAX)
    throw CannotSimulate(
        fmt::format("more than 250 commands of {} have left processes in the background", setup_.name));
  if (slot == commands_.size()) commands_.emplace_back();
  return static_cast<Slot>(slot);
}

void HostMachine::release(Slot slot, const ProcessOutput& output) {
  if (output.has_left_processes)
    background_.insert(slot);
  else
    remove(slot);
}

bool HostMachine::watches_shared_files() const {
  return ipc_.has_watches && container_ && container_->files.shared != nullptr;
}

/// A readiness check may talk to its server through a named socket, for example.
void HostMachine::wake_other_commands(Slot slot) {
  if (!ipc_.connects_commands()) return;
  for (std::optional<RunningCommand>& other : commands_)
    if (other && &other != &commands_[slot]) other->disturb().note_io();
}

std::int64_t HostMachine::wake_at() const {
  // A node takes a step only for its messages and timers, and writes back at the next one.
  std::int64_t next = setup_.is_networked() ? std::min(network_.deadline(), write_back_at_) : kNoDeadline;
  for (const std::optional<RunningCommand>& command : commands_)
    if (command) next = std::min(next, command->wake_at());
  return watches_shared_files() ? std::min(next, now_ + kSharedWatchInterval.ns) : next;
}

}  // namespace pawl::sim::external
