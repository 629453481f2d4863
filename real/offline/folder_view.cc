#include "real/offline/folder_view.h"

#include <fmt/format.h>

#include <algorithm>
#include <utility>
#include <vector>

#include "core/base/member_id.h"
#include "core/node/command.h"
#include "core/node/member_order.h"
#include "real/disk/store.h"
#include "real/healing/outvoted.h"

namespace pawl::real {
namespace {

std::unexpected<Failure> no_data(std::string what) {
  return std::unexpected(Failure{kExitData, std::move(what)});
}

raft::Configuration first_members(const birth::Record& record) {
  raft::Configuration founders;
  for (const birth::Incarnation& each : record.members) founders.voters.push_back(each.node);
  return founders;
}

raft::Configuration newest_of(const raft::Boot& boot, const birth::Record& record) {
  const auto says_so = [](const raft::Entry& entry) { return entry.members != nullptr; };
  const auto entry = std::find_if(boot.log.rbegin(), boot.log.rend(), says_so);
  return entry != boot.log.rend() ? *entry->members : boot.members.value_or(first_members(record));
}

}  // namespace

std::expected<FolderView, Failure> look_into(const std::string& path) {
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
  if (!boots) return std::unexpected(boots.error());
  const auto& founders = known->record.members;
  const bool is_founder = founders.empty() || std::ranges::find(founders, known->self) != founders.end();
  const auto [node, number] = known->self;
  known->level = folder->level();
  FolderView view{.identity = folder->identity(),
                  .known = *std::move(known),
                  .member = is_founder ? node : later_member(node, number),
                  .groups = {},
                  .provenance = provenance_of(*folder)};
  for (node::Boot& boot : *boots) {
    const raft::Boot& log = boot.raft;
    const raft::LogPosition last =
        log.log.empty() ? log.base : raft::LogPosition{log.log.back().term, log.log.back().index};
    raft::Configuration members = newest_of(log, view.known.record);
    const bool is_elsewhere = log.members && log.members->is_bystander(view.member);
    view.groups.push_back(
        {.boot = std::move(boot), .last = last, .members = std::move(members), .is_elsewhere = is_elsewhere});
  }
  return view;
}

std::string holders_text(const raft::Configuration& members) {
  std::string text;
  for (const NodeId node : node::nodes_of(members))
    text += fmt::format("{}{}", text.empty() ? "" : ", ", node.value);
  return text;
}

machine::StateMachine replay(node::Boot boot, ClusterTime& time) {
  machine::StateMachine machine(std::move(boot.state));
  std::vector<machine::Outcome> outcomes;
  time = boot.applied_time;
  for (const raft::Entry& entry : boot.raft.log) {
    if (entry.index <= boot.raft.applied || entry.command == nullptr) continue;
    time = entry.command->now;
    machine.apply(context_of(entry.index, *entry.command), entry.command->requests, outcomes);
    outcomes.clear();
  }
  return machine;
}

}  // namespace pawl::real
