#pragma once
// The cluster as clients of Redis look at it that follow its leader by themselves: CLUSTER and SENTINEL.
// Where all names live in one group, one node, the leader, has every slot, and the others are its replicas.
// With several groups each node is the master of the slots of those that it leads; a Sentinel's master leads
// group 0. Pure.

#include <cstdint>
#include <string>
#include <string_view>
#include <vector>

#include "core/machine/slot.h"
#include "real/host/edge.h"
#include "real/redis/parser.h"
#include "real/redis/reply.h"

namespace pawl::real::resp {

/// The slot of a name by Redis's formula: CRC16 of what stands between its first { and the next }, else of
/// all of it, modulo 16,384.
std::uint16_t slot_of(std::string_view name);

/// A node in the 40 hexadecimal digits that Redis's clients expect.
std::string topology_id(ClusterId cluster, NodeId node);

/// Whether this node presents itself as one of several Redis Cluster masters. Clients add up what the masters
/// list and count, so each must report only its own share.
inline bool is_one_of_several_masters(const NodeStatus& status, bool is_cluster_mode) {
  return is_cluster_mode && status.groups.size() > 1;
}
/// For each group, whether KEYS, SCAN and DBSIZE on this node cover it.
std::vector<bool> listed_groups(const NodeStatus& status, bool is_cluster_mode);
struct NameCount {
  std::uint64_t all = 0;
  std::uint64_t expiring = 0;
};
/// The keys and sequences in those groups.
NameCount count_listed(const NodeStatus& status, bool is_cluster_mode);

/// Whether each group has a leader, and this node can reach it.
bool is_led(const NodeStatus& status);

/// The messages of +switch-master, one for each name that SENTINEL MASTERS tells; none if either member has
/// no address.
struct LeaderChange {
  std::string from;
  std::string to;
};
std::vector<std::string> switch_master_texts(const LeaderChange& addresses);

/// Appends the answer to CLUSTER or SENTINEL with a subcommand; false: there is none like that, and nothing
/// was appended.
bool add_cluster_answer(std::string& out, const Command& command, const NodeStatus& status,
                        Protocol protocol);
bool add_sentinel_answer(std::string& out, const Command& command, const NodeStatus& status,
                         Protocol protocol);

}  // namespace pawl::real::resp
