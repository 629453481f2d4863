#include "real/edges/resp/server_facts.h"

#include <fmt/format.h>
#include <sys/resource.h>
#include <unistd.h>

#include <algorithm>

#include "core/base/version.h"
#include "real/base/memory.h"
#include "real/edges/resp/topology.h"
#include "real/redis/commands.h"

namespace pawl::real::resp {
namespace {

std::string_view version_without_commit() {
  const std::string_view version = program_version();
  return version.substr(0, version.find('+'));
}

std::string server_text(const ServerFacts& facts) {
  return fmt::format(
      "redis_version:{}\r\nredis_mode:{}\r\npawl_version:{}\r\nprotocol:redis\r\n"
      "os:Linux\r\narch_bits:64\r\nprocess_id:{}\r\n"
      "uptime_in_seconds:{}\r\nuptime_in_days:{}\r\n",
      kRedisVersion, facts.mode, version_without_commit(), getpid(), facts.uptime.ns / seconds(1).ns,
      facts.uptime.ns / seconds(86'400).ns);
}

std::string clients_text(const ServerFacts& facts) {
  return fmt::format("connected_clients:{}\r\nblocked_clients:0\r\n", facts.client_count);
}

std::string memory_text(const ServerFacts& facts) {
  const std::uint64_t bytes = resident_bytes();
  return fmt::format("used_memory:{}\r\nused_memory_rss:{}\r\nmem_clients_normal:{}\r\nmaxmemory:0\r\n",
                     bytes, bytes, facts.held_bytes);
}

std::string persistence_text(const ServerFacts&) {
  return "loading:0\r\nrdb_bgsave_in_progress:0\r\naof_enabled:1\r\naof_rewrite_in_progress:0\r\n";
}

std::string stats_text(const ServerFacts& facts) {
  return fmt::format(
      "total_connections_received:{}\r\ntotal_commands_processed:{}\r\nconnections_that_gave_way:{}\r\n",
      facts.counts.connections, facts.command_count, facts.counts.gave_way);
}

std::string replication_text(const ServerFacts& facts) {
  const NodeStatus& status = facts.status;
  std::string text = fmt::format("role:{}\r\nmaster_repl_offset:{}\r\n",
                                 role_of(status, facts.is_cluster_mode()), status.node.applied.value);
  if (is_one_of_several_masters(status, facts.is_cluster_mode())) return text + "connected_slaves:0\r\n";
  const NodeId leader = status.node.raft.leader;
  if (leader == status.self) return text + fmt::format("connected_slaves:{}\r\n", status.members.size() - 1);
  for (const MemberStatus& member : status.members) {
    if (member.id != leader) continue;
    if (const auto address = parse_address(member.client_addresses.resp))
      text += fmt::format("master_host:{}\r\nmaster_port:{}\r\n", address->host, address->port);
  }
  return text + fmt::format("master_link_status:{}\r\n", leader == kNobody ? "down" : "up");
}

std::string cpu_text(const ServerFacts&) {
  rusage used{};
  getrusage(RUSAGE_SELF, &used);
  const auto text = [](const timeval& time) { return fmt::format("{}.{:06}", time.tv_sec, time.tv_usec); };
  return fmt::format("used_cpu_sys:{}\r\nused_cpu_user:{}\r\n", text(used.ru_stime), text(used.ru_utime));
}
/// Clients in cluster mode look here before they ask for slots.
std::string cluster_text(const ServerFacts&) { return "cluster_enabled:1\r\n"; }

std::string keyspace_text(const ServerFacts& facts) {
  const NameCount count = count_listed(facts.status, facts.is_cluster_mode());
  return count.all == 0 ? "" : fmt::format("db0:keys={},expires={},avg_ttl=0\r\n", count.all, count.expiring);
}

std::string node_text(const ServerFacts& facts) {
  const NodeStatus& status = facts.status;
  const node::Status& node = status.node;
  return fmt::format(
      "cluster:{}\r\nnode:{}\r\nterm:{}\r\nleader:{}\r\nlast:{}\r\ndurable:{}\r\ncommit:{}\r\napplied:{}\r\n"
      "sequences:{}\r\nremembered_keys:{}\r\nremembered_keys_max:{}\r\nremembered_seconds:{}\r\nfree_form_"
      "keys:{}\r\nfree_form_seconds:{}\r\nwaiting_requests:{}\r\nwaiting_bytes:{}\r\ndigest:{:016x}{:016x}"
      "\r\n",
      status.cluster.value, status.self.value, node.raft.term.value, node.raft.leader.value,
      node.raft.last.value, node.raft.durable.value, node.raft.commit.value, node.applied.value,
      node.sequences, node.timed_keys, node.timed_keys_max, node.oldest_key.ns / seconds(1).ns,
      node.free_form_keys, node.oldest_free_form_key.ns / seconds(1).ns, node.waiting_requests,
      node.waiting_bytes, node.digest.high, node.digest.low);
}

std::string members_text(const ServerFacts& facts) {
  std::string text;
  for (const MemberStatus& member : facts.status.members) {
    text +=
        fmt::format("member{}:peer={},grpc={},resp={},connected={}\r\n", member.id.value, member.peer_address,
                    member.client_addresses.grpc, member.client_addresses.resp, member.is_connected ? 1 : 0);
  }
  return text;
}

std::string groups_text(const ServerFacts& facts) {
  const NodeStatus& status = facts.status;
  std::string text = fmt::format(
      "ready:{:d}\r\nfeature_level:{}\r\ngroups:{}\r\ngroups_led:{}\r\ngroups_leaderless:{}\r\n"
      "groups_catching_up:{}\r\ngroups_under_replicated:{}\r\n",
      status.is_ready, status.level, status.groups.size(), count_led(status),
      std::ranges::count(status.groups, kNobody, &GroupStatus::leader),
      count_groups(status, &GroupStatus::is_catching_up),
      count_groups(status, &GroupStatus::is_under_replicated));
  if (status.groups.size() > kItemizedGroupsMax) return text;
  for (std::size_t id = 0; id < status.groups.size(); ++id) {
    const GroupStatus& group = status.groups[id];
    text += fmt::format("group{}:leader={},term={},replica={:d},applied={},catching_up={:d}\r\n", id,
                        group.leader.value, group.term.value, !group.is_elsewhere,
                        group.is_elsewhere ? 0 : group.applied.value, group.is_catching_up);
  }
  return text;
}

struct Section {
  std::string_view name;
  std::string (*text)(const ServerFacts&);
};

constexpr std::array kSections = std::to_array<Section>({{"Server", server_text},
                                                         {"Clients", clients_text},
                                                         {"Memory", memory_text},
                                                         {"Persistence", persistence_text},
                                                         {"Stats", stats_text},
                                                         {"Replication", replication_text},
                                                         {"CPU", cpu_text},
                                                         {"Cluster", cluster_text},
                                                         {"Keyspace", keyspace_text},
                                                         {"Node", node_text},
                                                         {"Members", members_text},
                                                         {"Groups", groups_text}});

}  // namespace

std::string_view role_of(const NodeStatus& status, bool is_cluster_mode) {
  if (is_one_of_several_masters(status, is_cluster_mode)) return "master";
  return status.node.raft.role == raft::Role::Leader ? "master" : "slave";
}

std::string info_text(const ServerFacts& facts, std::span<const std::string_view> sections) {
  const auto is_asked_for = [&](const Section& section) {
    return sections.empty() || std::ranges::any_of(sections, [&](std::string_view word) {
             return is_word(word, upper(section.name)) || is_word(word, "ALL") ||
                    is_word(word, "EVERYTHING") || is_word(word, "DEFAULT");
           });
  };
  std::string text;
  for (const Section& section : kSections) {
    if (!is_asked_for(section)) continue;
    if (!text.empty()) text += "\r\n";
    text += fmt::format("# {}\r\n{}", section.name, section.text(facts));
  }
  return text;
}

}  // namespace pawl::real::resp
