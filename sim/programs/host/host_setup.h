#pragma once
// The hosts of a scenario: their machines, their commands and their files.

#include <array>
#include <cstdint>
#include <filesystem>
#include <map>
#include <memory>
#include <optional>
#include <string>
#include <vector>

#include "core/base/time.h"
#include "sim/linux/disk/copied_file.h"
#include "sim/linux/disk/disk_image.h"
#include "sim/linux/net/segment.h"
#include "sim/linux/process.h"
#include "sim/programs/host/container.h"

namespace pawl::sim::external {

// Where programs find the simulated disk, and the files through which they report.
inline constexpr const char* kDataMount = "/data";
inline constexpr const char* kTemporaryMount = "/tmp";
inline constexpr const char* kHomeMount = "/pawl-home";
inline constexpr const char* kLastingTemporaryMount = "/var/tmp";
inline constexpr std::array kDiskMounts{kDataMount, kTemporaryMount, kHomeMount, "/var/log",
                                        kLastingTemporaryMount};
inline constexpr const char* kHistoryPath = "/tmp/pawl-history";
inline constexpr const char* kAssertionsPath = "/tmp/sdk.jsonl";

struct MachineSettings {
  std::uint32_t cpu_count = 4;
  FileSystem file_system = FileSystem::Posix;
  /// If the scenario sets it.
  std::optional<std::uint64_t> disk_size{};
};

/// The pace of Docker's health check, with its defaults.
struct HealthTimes {
  Duration interval = seconds(30);
  Duration timeout = seconds(30);
  /// Checks come at `start_interval` for so long after the start, and their failures do not count.
  Duration start_period{};
  Duration start_interval = seconds(5);
  std::uint32_t retries = 3;
};

/// How a server shows that it is ready. At most one member is set; none: it listens on some port.
struct ReadySign {
  std::uint16_t port = 0;
  std::string log{};
  std::string command{};
  /// Set beside `command` if that is a health check.
  std::optional<HealthTimes> health{};

  bool is_set() const { return port != 0 || !log.empty() || !command.empty(); }
};

/// How a Compose service differs from another server.
struct ServiceRules {
  /// Empty for another server.
  std::string name{};
  /// It is ready only when it has finished.
  bool is_one_shot = false;
  /// After an exit with status 0 it has finished, and is not started again.
  bool may_finish = false;
  /// Its restart policy does not apply to an exit with status 0.
  bool restarts_only_on_failure = false;
  /// Another service waits until it is healthy, and gives up once it is unhealthy.
  bool is_health_awaited = false;
  /// It also counts as ready if it has run for kSilentStartTime, as a worker that opens no port.
  bool may_be_silent = false;
  /// Its restart_delay doubles while it keeps ending soon after its start.
  bool backs_off = false;
  /// After so many restarts on one boot, an exit is a crash.
  std::optional<std::uint32_t> restarts_max{};
};
inline constexpr Duration kSilentStartTime = seconds(5);
/// Docker takes a start for successful after so long a run.
inline constexpr Duration kHealthyRunTime = seconds(10);

/// How a server shows that it leads. At most one member is set.
struct LeaderSign {
  /// A part of a line, in which `*` stands for any text.
  std::string log{};
  std::string command{};

  bool is_set() const { return !log.empty() || !command.empty(); }
};

/// What a `prepare` command can see of this and of the HostSet belongs into the key in disk_cache.cc.
struct HostSetup {
  enum class Role : std::uint8_t { Server, Driver, Setup, Check, Services, Properties };
  Role role = Role::Server;
  std::string name;
  /// Counts the hosts of its block from 1.
  std::uint32_t index = 1;
  std::string command{};
  /// May be null on a host without a network.
  std::shared_ptr<const std::vector<CopiedFile>> files{};
  ReadySign ready{};
  LeaderSign leader{};
  /// The programs whose fatal signals violate nothing.
  std::vector<std::string> may_crash{};
  /// The messages of the assertions whose failures violate nothing.
  std::vector<std::string> may_fail{};
  /// Each is NAME=VALUE.
  std::vector<std::string> environment{};
  /// The contents of its Compose secrets.
  std::vector<std::string> secrets{};
  /// Further names, which several hosts may share.
  std::vector<std::string> aliases{};
  /// Only of a Compose service: its further names on each of its networks. Services that share no network
  /// cannot resolve each other.
  std::map<std::string, std::vector<std::string>> networks{};
  /// Null unless it runs an image. `files` then has its volumes, each at its place below kDataMount.
  std::shared_ptr<const Container> container{};
  ServiceRules service{};
  /// Of a template for Antithesis.
  bool has_test_commands = false;
  /// For $PEERS, if its block has that.
  std::optional<std::string> peers{};
  /// The places where it finds its disk, beginning with kDiskMounts.
  std::vector<std::string> mounts{kDiskMounts.begin(), kDiskMounts.end()};
  /// Those that a new disk has within the mounts, and those that each start finds in kRunMount.
  std::vector<std::string> directories{};
  /// Empty if there is none. See preparation.h.
  std::string prepare{};
  /// `prepare` has this long, if that is more than usual.
  Duration prepare_time{};
  /// If its block has set one, the time in which `command` must end.
  std::optional<Duration> time_limit{};
  /// The indexes of the servers that must have been ready before its first start.
  std::vector<std::size_t> after{};
  /// Those that need only listen, or have run for kSilentStartTime.
  std::vector<std::size_t> after_start{};
  /// Its first start has this much more time, for its health check and for those of the servers before it.
  Duration health_time{};
  /// If the server may exit: the time until it starts again.
  std::optional<Duration> restart_delay{};
  /// Hosts that are no servers seem to connect to it from the loopback address.
  bool has_local_clients = false;
  /// A driver whose command gets the workload's operations on its standard input.
  bool is_client = false;
  /// A driver that need not reach its end, because it is only load or writes a history.
  bool is_endless = false;
  /// The history judges this driver, whether or not it reaches its end.
  bool has_model = false;
  /// It is the last of the servers, so that faults strike it, but runs only its actions and then `command`,
  /// which is the scenario's check.
  bool is_tool = false;
  /// Set for a Maelstrom node: a server whose messages travel over its standard input and output. This
  /// program runs without a shell, and `command` only names it.
  std::optional<Program> node{};

  /// Without a network, a host has no sockets, and its disk is only its working directory.
  bool is_networked() const { return !node && role != Role::Services; }
};

struct HostSet {
  /// The servers, the drivers, and then the others.
  std::vector<HostSetup> hosts;
  std::uint32_t server_count = 0;
  MachineSettings machine;
  /// Added to the simulator's wall clocks.
  Duration wall_offset{};
  std::vector<std::string> environment{};
  /// A line of a log that contains one of these texts fails the run.
  std::vector<std::string> failing_lines{};
  /// As in NetworkedHost.
  std::vector<std::string> real_paths{};
  /// For all hosts, and for those that are no servers.
  std::vector<Redirect> redirects{};
  std::vector<Redirect> published_ports{};
  SharedContent shared{};
  /// Holds the hosts' directories.
  std::filesystem::path scratch;
  /// In the order of `hosts`.
  std::vector<DiskImage> first_disks;
  /// By the index of a host. See start_services_once().
  std::map<std::size_t, DiskImage> started_disks{};
};

}  // namespace pawl::sim::external
