#include "sim/programs/host/preparation.h"

#include <fmt/format.h>
#include <unistd.h>

#include <algorithm>
#include <cstdio>
#include <future>
#include <map>
#include <optional>

#include "sim/cli/interrupt.h"
#include "sim/linux/base/text.h"
#include "sim/linux/net/segmentation.h"
#include "sim/programs/host/cpu_pin.h"
#include "sim/programs/host/disk_cache.h"
#include "sim/programs/host/host_machine.h"
#include "sim/programs/host/host_record.h"
#include "sim/world/clock.h"

namespace pawl::sim::external {
namespace {

/// A `prepare` command starts so long before the runs do, and must end by then.
constexpr Duration kPreparationTime = seconds(600);
constexpr Duration kTrialTime = seconds(60);
/// A server that has opened no further port for this long has opened all.
constexpr Duration kTrialPatience = seconds(2);

/// Its text continues a sentence that begins with the command.
struct CommandFailure : CannotSimulate {
  using CannotSimulate::CannotSimulate;
};

/// One command on a host that has no peers, and whose disk takes no time. Members throw CannotSimulate.
class LoneCommand {
 public:
  /// The command begins so long before the runs do. `image` gets what it makes durable.
  LoneCommand(const HostSet& cluster, std::uint32_t index, DiskImage& image, Duration lead)
      : image_(image),
        machine_(cluster, index, 1, image, {spare_, container_root_, shared_root_}, choices_,
                 kEthernetSegmentSize),
        wall_begin_(kWallBegin.ns + cluster.wall_offset.ns - lead.ns) {
    machine_.set_time(kUptime.ns, wall_begin_, SimTime{});
  }

  HostMachine& machine() { return machine_; }
  Duration elapsed() const { return elapsed_; }
  /// Such as "exited with status 1"; empty while it runs.
  const std::string& end() const { return end_; }
  bool has_succeeded() const { return !end_.empty() && exit_code_ == 0; }
  /// Whether it has caught the signal, and then exited with the status that a shell gives for it.
  bool has_exited_for(int signal) const {
    return !end_.empty() && !was_killed_ && exit_code_ == 128 + signal;
  }
  bool has_printed() const { return has_printed_; }
  bool has_called_others() const { return has_called_others_; }
  const ContainerFiles& container_files() const { return container_root_->files(); }
  const HostRecord& record() const { return record_; }

  void step() {
    if (is_interrupted()) throw CommandFailure("was interrupted");
    machine_.set_time(kUptime.ns + elapsed_.ns, wall_begin_ + elapsed_.ns, SimTime{});
    const std::optional<RunningCommand::Output> output = machine_.run(HostMachine::kMain);
    machine_.exchange();
    has_called_others_ |= !machine_.network().take_segments().empty();
    write_at_once();
    stepped_at_ = elapsed_;
    elapsed_.ns = std::max(elapsed_.ns + kShortestStep.ns, machine_.wake_at() - kUptime.ns);
    if (!output) return;
    for (const std::string& line : output->log) record_.add_recent(line);
    for (const Gap& gap : output->process.gaps) record_.gaps.add(gap);
    has_printed_ = has_printed_ || !output->process.standard_output.empty();
    end_ = output->process.end;
    exit_code_ = output->process.exit_code;
    was_killed_ = output->process.was_killed;
  }

  /// Sends the stop signal at once, however long the command has meant to wait.
  void terminate() {
    elapsed_ = stepped_at_ + kShortestStep;
    machine_.command(HostMachine::kMain)->terminate(kUptime.ns + elapsed_.ns);
  }

  /// Makes all that the command has written durable.
  void sync() {
    machine_.directory().sync(std::nullopt);
    write_at_once();
  }

  void write_at_once() {
    if (auto write = machine_.directory().take_write()) {
      image_.apply(std::move(write->content));
      machine_.written(write->number);
    }
  }

  [[noreturn]] void fail(const std::string& what) const {
    throw CommandFailure(what + record_.last_words() + record_.gaps.text());
  }

 private:
  static constexpr Duration kUptime = seconds(100);
  static constexpr Duration kShortestStep = microseconds(50);

  CpuPin pin_;
  DiskImage& image_;
  Stream choices_{0, "prepare"};
  SpareDirectory spare_;
  std::shared_ptr<ContainerRoot> container_root_;
  std::shared_ptr<SharedRoot> shared_root_;
  HostMachine machine_;
  std::int64_t wall_begin_;
  Duration elapsed_{};
  Duration stepped_at_{};
  HostRecord record_;
  std::string end_;
  int exit_code_ = 0;
  bool was_killed_ = false;
  bool has_printed_ = false;
  bool has_called_others_ = false;
};

DiskImage run_preparation(const HostSet& cluster, std::uint32_t index, InputRecorder& recorder) {
  DiskImage image;
  {
    const Duration limit = std::max(kPreparationTime, cluster.hosts[index].prepare_time);
    LoneCommand command(cluster, index, image, limit);
    command.machine().start(HostMachine::kMain, cluster.hosts[index].prepare, {.paths = &recorder});
    while (command.end().empty() && command.elapsed() < limit) command.step();
    if (command.end().empty()) command.fail(fmt::format("did not end within {} s", limit.ns / seconds(1).ns));
    if (!command.has_succeeded()) command.fail(command.end());
    command.sync();
  }
  image.applied_changes.clear();
  return image;
}

/// An entry point may first run a server for its own use, so this waits long for further ports.
std::set<std::uint16_t> await_ports(LoneCommand& command) {
  std::set<std::uint16_t> ports;
  for (Duration until = kTrialTime; command.end().empty() && command.elapsed() < until;) {
    const Duration now = command.elapsed();
    command.step();
    if (auto open = command.machine().network().listening_ports(); command.end().empty() && open != ports) {
      ports = std::move(open);
      until = std::min(kTrialTime, now + kHealthyRunTime);
    }
  }
  return ports;
}

/// The disk is empty unless the service has listened, has kept to itself, and has ended at its stop signal.
DiskImage run_first_start(const HostSet& cluster, std::uint32_t index, InputRecorder& recorder) {
  const HostSetup& host = cluster.hosts[index];
  DiskImage image;
  {
    LoneCommand command(cluster, index, image, kPreparationTime);
    command.machine().start(HostMachine::kMain, host.command, {.count = 1, .paths = &recorder});
    if (await_ports(command).empty() || !command.end().empty() || command.has_called_others()) return {};
    command.terminate();
    const Duration deadline = command.elapsed() + std::min(host.container->stop_time, kTrialTime);
    while (command.end().empty() && command.elapsed() < deadline) command.step();
    // A JVM reports the signal although it has shut down in order.
    if (!command.has_succeeded() && !command.has_exited_for(host.container->stop_signal)) return {};
    command.sync();
  }
  image.applied_changes.clear();
  return image;
}

bool may_start_once(const HostSet& cluster, std::uint32_t index) {
  const HostSetup& host = cluster.hosts[index];
  if (host.service.name.empty() || host.service.is_one_shot || !host.prepare.empty() || !host.after.empty() ||
      !host.after_start.empty())
    return false;
  const auto waits = [&](const HostSetup& other) {
    return std::ranges::count(other.after, index) + std::ranges::count(other.after_start, index) > 0;
  };
  const auto is_volume = [](const ContainerMount& mount) {
    return mount.kind == ContainerMount::Kind::Disk && !mount.is_read_only && !mount.is_file;
  };
  // The disk would not have what it writes to a shared directory.
  const auto is_shared = [](const ContainerMount& mount) {
    return mount.kind == ContainerMount::Kind::Shared && !mount.is_read_only;
  };
  const std::vector<ContainerMount>& mounts = host.container->settings.mounts;
  return std::ranges::any_of(cluster.hosts, waits) && std::ranges::any_of(mounts, is_volume) &&
         std::ranges::none_of(mounts, is_shared);
}

using DiskMaker = DiskImage (*)(const HostSet&, std::uint32_t, InputRecorder&);

/// `work` says what `make` does.
DiskImage cached_disk(const HostSet& cluster, std::uint32_t index, const std::string& work, DiskMaker make) {
  const CachedDisk cached(cluster, index, work);
  if (std::optional<DiskImage> image = cached.load()) return *std::move(image);
  if (isatty(STDERR_FILENO) == 1)
    fmt::print(stderr, "preparing {}: {}\n", cluster.hosts[index].name, excerpt(work, 80));
  InputRecorder recorder(std::filesystem::canonical(cluster.scratch));
  DiskImage image = make(cluster, index, recorder);
  if (recorder.has_fresh_input()) return image;
  cached.store(image, recorder.inputs());
  // Each start of a program forks a worker, which costs less if the blocks are not in its own memory.
  return cached.load().value_or(std::move(image));
}

using WriteTimes = std::map<std::string, std::filesystem::file_time_type>;

WriteTimes write_times_below(const std::filesystem::path& root) {
  WriteTimes times;
  for (const auto& entry : std::filesystem::recursive_directory_iterator(root))
    if (std::filesystem::is_regular_file(entry.symlink_status()))
      times[entry.path().string().substr(root.string().size())] = entry.last_write_time();
  return times;
}

ServerTrial try_server(const HostSet& cluster) {
  DiskImage image = cluster.first_disks.front();
  LoneCommand command(cluster, 0, image, {});
  const std::filesystem::path& root = command.machine().directory().path();
  WriteTimes before = write_times_below(root);
  command.machine().start(HostMachine::kMain, cluster.hosts.front().command, {1});
  ServerTrial trial;
  for (Duration until = kTrialTime; command.elapsed() < until;) {
    const Duration now = command.elapsed();
    command.step();
    if (command.has_succeeded()) command.fail("ended, but a server must stay in the foreground");
    if (!command.end().empty()) command.fail(command.end());
    if (auto ports = command.machine().network().listening_ports(); ports.size() > trial.ports.size()) {
      trial.ports = std::move(ports);
      until = now + kTrialPatience;
    }
  }
  if (trial.ports.empty())
    command.fail(fmt::format("listened on no TCP port within {} s", kTrialTime.ns / seconds(1).ns));
  for (const auto& [path, time] : write_times_below(root))
    if (!before.contains(path) || before[path] != time) trial.files.insert(path);
  trial.gaps = command.record().gaps.text();
  return trial;
}

ContainerTrial try_container(const HostSet& cluster) {
  DiskImage image;
  LoneCommand command(cluster, 0, image, {});
  command.machine().start(HostMachine::kMain, cluster.hosts.front().command, {1});
  std::set<std::uint16_t> ports = await_ports(command);
  return {std::move(ports), command.container_files()};
}

/// The supervisor keeps a helper thread for as long as its own thread lives, and workers are forked later.
template <class Action>
auto on_own_thread(const Action& action) -> std::expected<decltype(action()), std::string> {
  try {
    return std::async(std::launch::async, action).get();
  } catch (const CommandFailure& error) {
    return std::unexpected(error.what());
  } catch (const CannotSimulate& error) {
    return std::unexpected(fmt::format("could not run: {}", error.what()));
  } catch (const std::filesystem::filesystem_error& error) {
    return std::unexpected(fmt::format("could not run: {}", error.what()));
  }
}

}  // namespace

std::vector<DiskImage> prepare_disks(const HostSet& cluster) {
  std::vector<DiskImage> images(cluster.hosts.size());
  for (std::uint32_t i = 0; i < cluster.hosts.size(); ++i) {
    const HostSetup& host = cluster.hosts[i];
    if (host.prepare.empty()) continue;
    auto image = on_own_thread([&] { return cached_disk(cluster, i, host.prepare, run_preparation); });
    if (!image)
      throw CannotSimulate(host.is_tool
                               ? "setup " + image.error()
                               : fmt::format("the prepare command of {} {}", host.name, image.error()));
    images[i] = std::move(*image);
  }
  return images;
}

std::map<std::size_t, DiskImage> start_services_once(const HostSet& cluster) {
  std::map<std::size_t, DiskImage> images;
  for (std::uint32_t i = 0; i < cluster.server_count; ++i) {
    if (!may_start_once(cluster, i)) continue;
    const HostSetup& host = cluster.hosts[i];
    const std::string work =
        fmt::format("the first start of {}, with signal {} and {} ms to stop", host.command,
                    host.container->stop_signal, host.container->stop_time.ns / milliseconds(1).ns);
    // The runs report whatever has gone wrong.
    auto image = on_own_thread([&] { return cached_disk(cluster, i, work, run_first_start); });
    if (image && !image->tree.empty()) images[i] = std::move(*image);
  }
  return images;
}

std::expected<ServerTrial, std::string> try_first_server(const HostSet& cluster) {
  return on_own_thread([&] { return try_server(cluster); });
}

std::expected<ContainerTrial, std::string> try_first_container(const HostSet& cluster) {
  return on_own_thread([&] { return try_container(cluster); });
}

bool does_node_answer(const HostSet& cluster, const std::string& line) {
  const auto answers = [&] {
    DiskImage image;
    LoneCommand command(cluster, 0, image, {});
    command.machine().start(HostMachine::kMain, {}, {1});
    command.machine().command(HostMachine::kMain)->disturb().write_input(line);
    while (!command.has_printed() && command.end().empty() && command.elapsed() < kTrialTime) command.step();
    return command.has_printed();
  };
  return on_own_thread(answers).value_or(false);
}

}  // namespace pawl::sim::external
