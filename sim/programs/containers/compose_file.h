#pragma once
// The services of Compose files. `docker compose config` reads the files, and this reads its JSON.

#include <cstdint>
#include <map>
#include <optional>
#include <string>
#include <vector>

#include "sim/programs/containers/container_setup.h"

namespace pawl::sim::external {

struct ComposeService {
  enum class Restart : std::uint8_t { Never, OnFailure, Always };
  struct Dependency {
    enum class Condition : std::uint8_t { Started, Healthy, Completed };
    std::string service;
    Condition condition = Condition::Started;
  };
  struct PublishedPort {
    std::uint16_t outside = 0;
    std::uint16_t inside = 0;
    bool is_tcp = true;
  };

  std::string name;
  ContainerRequest container{};
  std::uint32_t replica_count = 1;
  Restart restart = Restart::Never;
  std::optional<std::uint32_t> restarts_max{};
  std::optional<Duration> restart_delay{};
  std::vector<Dependency> dependencies{};
  /// Its further names, by network.
  std::map<std::string, std::vector<std::string>> networks{};
  /// Followed by the number of a replica, this is the name of its container. Empty if the file names that.
  std::string container_prefix{};
  /// The IPv4 addresses that the file gives it.
  std::vector<std::uint32_t> addresses{};
  std::vector<PublishedPort> ports{};
  /// The contents of its secrets.
  std::vector<std::string> secrets{};
  /// Another service waits for its end.
  bool is_one_shot = false;

  std::vector<std::string> host_names() const;
};

/// Each service comes after those that it depends on. Throws CannotSimulate, which names each key that cannot
/// be simulated.
std::vector<ComposeService> read_compose_files(const std::vector<std::string>& paths);

}  // namespace pawl::sim::external
