#pragma once
// What an operator says of a node at its start, held against what its folder knows. After the first start the
// folder rules. `--members` tells a new folder whom to found a cluster with, `--join` whom to ask for one
// that there is; later they only say where a member has moved to, never who votes.

#include <cstdint>
#include <expected>
#include <optional>
#include <vector>

#include "core/identity/known_cluster.h"

namespace pawl::identity {

struct CommandLine {
  NodeId id;
  /// Where it listens for the others.
  Address peer{};
  bool is_peer_given = false;
  /// This node among them; or empty.
  AddressBook members{};
  /// Only without `members`.
  std::vector<Address> join{};
  /// Whether a new folder without `members` and `join` is a cluster of its own.
  bool may_begin_alone = false;
  std::optional<std::uint64_t> groups{};
  /// All addresses in `members` replace the stored ones, even those that the last start gave too.
  bool forces_addresses = false;
};

/// Why a process does not start, or does not go on.
enum class Refusal : std::uint8_t {
  NoCluster,       ///< a new folder, and nothing says whose node it is
  OtherNode,       ///< the folder is another node's
  OtherMembers,    ///< `members` are not those of the folder's cluster
  OtherGroups,     ///< `groups` are not as many as it has
  NoJoiner,        ///< `join`, though the folder has founded a cluster, or promised to
  Removed,         ///< the cluster has removed this folder
  TakenForMember,  ///< it began alone, and another cluster takes it for one of its members
};

/// What a new folder knows. `number`: random, not 0; it tells this folder from all others.
std::expected<KnownCluster, Refusal> first_start(const CommandLine& line, std::uint64_t number);

/// What a folder knows from now on that knew `known`.
std::expected<KnownCluster, Refusal> later_start(const CommandLine& line, KnownCluster known);

}  // namespace pawl::identity
