#include "real/offline/folder_text.h"

#include <fmt/format.h>

#include <nlohmann/json.hpp>

#include "core/base/member_id.h"
#include "core/base/plural.h"

namespace pawl::real {
namespace {

using Json = nlohmann::ordered_json;

/// How `pawl status` writes it, too.
std::string digest_text(const Digest& digest) {
  return fmt::format("{:016x}{:016x}", digest.high, digest.low);
}

std::string stage_text(birth::Stage stage) {
  switch (stage) {
    case birth::Stage::New: return "has not contacted another member";
    case birth::Stage::Promised:
    case birth::Stage::Accepted:
    case birth::Stage::Born: return "bootstrap in progress";
    case birth::Stage::Open: return "initial member";
    case birth::Stage::Guest: return "joined after bootstrap";
  }
  return {};
}

std::string standing_text(const raft::Configuration& members, NodeId node) {
  for (const NodeId member : members.members())
    if (node_of(member) == node) return members.is_voter(member) ? "votes" : "learns";
  return "is no member";
}

/// For people. The values of standing_text() are part of the JSON output and must not change.
std::string_view member_role_text(const raft::Configuration& members, NodeId node) {
  const std::string standing = standing_text(members, node);
  if (standing == "votes") return "is a voter";
  return standing == "learns" ? "is a learner" : "is not a member";
}

Json group_json(const GroupView& group, const GroupTotals& state) {
  const auto& [boot, last, members, is_elsewhere] = group;
  Json json;
  json["term"] = boot.raft.hard.term.value;
  json["voted_for"] = node_of(boot.raft.hard.voted_for).value;
  json["elsewhere"] = is_elsewhere;
  json["first"] = boot.raft.base.index.value + 1;
  json["last"] = last.index.value;
  json["last_term"] = last.term.value;
  json["rows_at"] = boot.raft.applied.value;
  json["sequences"] = state.sequences;
  json["lock_claims"] = state.lock_claims;
  json["remembered"] = state.remembered;
  const machine::StoreUsage store = state.store;
  json["keys"] = store.keys;
  json["key_bytes"] = store.bytes;
  json["history_bytes"] = store.history_bytes;
  json["holds"] = store.holds;
  json["digest"] = digest_text(state.digest);
  return json;
}

std::string group_text(const GroupView& group, const GroupTotals& state) {
  const auto& [boot, last, members, is_elsewhere] = group;
  const std::uint64_t first = boot.raft.base.index.value + 1;
  const NodeId vote = node_of(boot.raft.hard.voted_for);
  std::string text =
      fmt::format("term {}, {}\n", boot.raft.hard.term.value,
                  vote == kNobody ? "no vote cast" : fmt::format("voted for node {}", vote.value));
  if (is_elsewhere)
    return text + fmt::format("no local replica: as of entry {} the replicas were on nodes {}\n",
                              last.index.value, holders_text(members));
  text +=
      last.index.value < first
          ? fmt::format("log: empty after entry {} of term {}\n", last.index.value, last.term.value)
          : fmt::format("log: entries {} to {}, last term {}\n", first, last.index.value, last.term.value);
  text += fmt::format("checkpoint: at entry {}\n", boot.raft.applied.value);
  if (const auto store = state.store; store.bytes + store.history_bytes + store.holds > 0)
    text += fmt::format("store: {} in {} bytes, {} bytes of history, {} holds of open transactions\n",
                        quantity(store.keys, "key"), store.bytes, store.history_bytes, store.holds);
  return text + fmt::format("after the last entry: {}, {} lock holders and waiters, {}, digest {}\n",
                            quantity(state.sequences, "sequence"), state.lock_claims,
                            quantity(state.remembered, "idempotency record"), digest_text(state.digest));
}

}  // namespace

std::string folder_json(const FolderView& view, std::span<const GroupTotals> totals) {
  const auto& [identity, known, member, groups, provenance, rows_path, salvaged] = view;
  Json json;
  json["node"] = identity.node.value;
  json["cluster"] = identity.cluster.value;
  json["cluster_name"] = cluster_name(known.record);
  json["folder"] = known.self.number;
  json["feature_level"] = known.level;
  json["storage"] = storage_name(identity.storage);
  json["removed"] = known.is_removed;
  for (const auto& [node, address] : known.addresses)
    json["members"].push_back({{"id", node.value},
                               {"address", text_of(address)},
                               {"standing", standing_text(groups.front().members, node)}});
  if (groups.size() == 1) {
    json.update(group_json(groups.front(), totals.front()));
  } else {
    for (std::size_t id = 0; id < groups.size(); ++id)
      json["groups"].push_back(group_json(groups[id], totals[id]));
  }
  return json.dump();
}

std::string folder_text(const FolderView& view, std::span<const GroupTotals> totals) {
  const auto& [identity, known, member, groups, provenance, rows_path, salvaged] = view;
  std::string text = fmt::format("node {} of cluster {}; storage ID {}; {}{}\n", identity.node.value,
                                 identity.cluster.value, known.self.number, stage_text(known.record.stage),
                                 known.is_removed ? "; removed from the cluster" : "");
  if (const std::string name = cluster_name(known.record); !name.empty())
    text += fmt::format("cluster: {}\n", name);
  for (const auto& [node, address] : known.addresses)
    text += fmt::format("member {} at {} {}\n", node.value, text_of(address),
                        member_role_text(groups.front().members, node));
  text += fmt::format("storage: {}\n", storage_name(identity.storage));
  text += fmt::format("feature level: {}\n", known.level);
  for (std::size_t id = 0; id < groups.size(); ++id)
    text += (groups.size() > 1 ? fmt::format("group {}: ", id) : "") + group_text(groups[id], totals[id]);
  return text + "intact: all data was read and verified";
}

}  // namespace pawl::real
