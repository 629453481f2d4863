#include "real/offline/folder_view.h"

#include <fmt/format.h>

#include <algorithm>
#include <utility>
#include <vector>

#include "core/base/member_id.h"
#include "core/node/member_order.h"
#include "real/disk/store.h"
#include "real/healing/outvoted.h"
#include "real/offline/salvage.h"
#include "real/peers/kept_cluster.h"

namespace pawl::real {
namespace {

std::unexpected<Failure> no_data(std::string what) {
  return std::unexpected(Failure{kExitData, std::move(what)});
}

raft::Configuration first_members(const birth::Record& record) {
  raft::Configuration founders{.voters = {}, .outgoing = {}, .level = kNoLevel};
  for (const birth::Incarnation& each : record.members) founders.voters.push_back(each.node);
  return founders;
}

}  // namespace

std::expected<FolderView, Failure> look_into(const std::string& path, OnDamage on_damage) {
  const auto folder = Folder::look(path);
  if (!folder) return std::unexpected(folder.error());
  if (folder->is_new())
    return no_data(fmt::format(
        "{} holds no data: its node never completed its first start, so it is safe to discard", path));
  if (const auto trusted = refuse_if_outvoted(*folder); !trusted) return std::unexpected(trusted.error());
  const auto text = folder->read("members");
  if (!text) return std::unexpected(text.error());
  auto known = read_members_file(*text);
  if (!known) return no_data(fmt::format("{} is corrupt. {}", folder->path_of("members"), kDamageAdvice));
  auto boots = Store::look(*folder, known->groups);
  std::string salvaged;
  if (!boots && boots.error().exit_code == kExitDisk && on_damage == OnDamage::Salvage) {
    if (auto intact = salvage_store(*folder, known->groups)) {
      boots = std::move(intact->groups);
      salvaged = std::move(intact->summary);
    } else {
      boots.error().what += fmt::format(". No part of {} can be saved: {}", path, intact.error().what);
    }
  }
  if (!boots && boots.error().exit_code == kExitDisk && on_damage == OnDamage::Fail &&
      !boots.error().what.contains("--stale"))
    boots.error().what += "; `pawld recover --stale` may be able to save a part of this directory";
  if (!boots) return std::unexpected(boots.error());
  const auto& founders = known->record.members;
  const bool is_founder = founders.empty() || std::ranges::find(founders, known->self) != founders.end();
  const auto [node, number] = known->self;
  known->level = folder->level();
  auto succession = KeptCluster::read_succession(*folder);
  if (!succession) return std::unexpected(succession.error());
  known->succession = *std::move(succession);
  FolderView view{.identity = folder->identity(),
                  .known = *std::move(known),
                  .member = is_founder ? node : later_member(node, number),
                  .groups = {},
                  .provenance = provenance_of(*folder),
                  .rows_path = folder->rows_path(),
                  .salvaged = std::move(salvaged)};
  for (node::Boot& boot : *boots)
    view.groups.push_back(
        recovery::group_copy(std::move(boot), view.member, first_members(view.known.record)));
  return view;
}

std::string holders_text(const raft::Configuration& members) {
  std::string text;
  for (const NodeId node : node::nodes_of(members))
    text += fmt::format("{}{}", text.empty() ? "" : ", ", node.value);
  return text;
}

}  // namespace pawl::real
