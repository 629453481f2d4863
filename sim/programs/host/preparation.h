#pragma once
// Runs a server's commands alone on its host, without faults and with a fixed seed. So the disk that a
// `prepare` command leaves is the same whenever the scenario is read.

#include <cstdint>
#include <expected>
#include <map>
#include <set>
#include <string>
#include <vector>

#include "sim/linux/disk/disk_image.h"
#include "sim/programs/host/host_setup.h"

namespace pawl::sim::external {

/// The first disk of each host, in the order of HostSet::hosts. Throws CannotSimulate if a command fails.
std::vector<DiskImage> prepare_disks(const HostSet& cluster);

/// Starts and stops each Compose service that others wait for and that needs no other. Returns the disks of
/// those that have served and stopped cleanly, by the index of their host.
std::map<std::size_t, DiskImage> start_services_once(const HostSet& cluster);

struct ServerTrial {
  std::set<std::uint16_t> ports;
  /// The files that it has made or changed, with their directory.
  std::set<std::string> files;
  /// As GapList::text().
  std::string gaps;
};

/// Starts the first server on its first disk, and watches it until it listens. The error says why it did not.
std::expected<ServerTrial, std::string> try_first_server(const HostSet& cluster);

struct ContainerTrial {
  std::set<std::uint16_t> ports;
  /// Of its directories, only the image's still exists.
  ContainerFiles files;
};

/// Runs the entry point of the first host for a while. That may exit, because it has no peers.
std::expected<ContainerTrial, std::string> try_first_container(const HostSet& cluster);

/// Starts the first node on an empty disk, and gives it this line. Returns whether it prints anything.
bool does_node_answer(const HostSet& cluster, const std::string& line);

}  // namespace pawl::sim::external
