#pragma once
// What a node says of itself to clients of Redis: INFO and its sections.

#include <span>
#include <string>
#include <string_view>

#include "real/edges/resp/clients.h"
#include "real/host/edge.h"

namespace pawl::real::resp {

/// The version of Redis whose commands and answers these are: clients choose by it what they ask.
inline constexpr std::string_view kRedisVersion = "7.0.0";

std::string_view role_of(const NodeStatus& status, bool is_cluster_mode);
/// "cluster" tells clients that they must follow MOVED. Where they need not, CLUSTER is answered all the
/// same.
inline std::string_view mode_of(bool redirects) { return redirects ? "cluster" : "standalone"; }

struct ServerFacts {
  NodeStatus status;
  ClientCounts counts;
  std::size_t client_count = 0;
  std::uint64_t command_count = 0;
  std::size_t held_bytes = 0;
  Duration uptime{};
  std::string_view mode;

  bool is_cluster_mode() const { return mode == mode_of(true); }
};

/// INFO: the sections that are named, or all.
std::string info_text(const ServerFacts& facts, std::span<const std::string_view> sections);

}  // namespace pawl::real::resp
