#include "real/offline/salvage.h"

#include <fmt/format.h>
#include <fmt/ranges.h>

#include <algorithm>
#include <filesystem>
#include <map>
#include <system_error>
#include <utility>

#include "core/journal/salvage.h"
#include "core/recovery/salvaged_log.h"
#include "core/wire/members.h"
#include "real/disk/log_store.h"
#include "real/disk/row_store.h"

namespace pawl::real {
namespace {

using JournalFragments = std::map<GroupId, std::vector<journal::StoredLog>>;

std::unexpected<Failure> cannot_salvage(std::string why) {
  return std::unexpected(Failure{kExitDisk, std::move(why)});
}

std::expected<JournalFragments, Failure> read_journal_fragments(const std::string& path) {
  if (std::error_code error; !std::filesystem::exists(path, error) && !error) return {};
  auto files = SegmentFiles::open(path, kSegmentBytes, Access::Look);
  if (!files) return std::unexpected(files.error());
  auto fragments = journal::salvage(files->for_reading());
  if (!fragments) return cannot_salvage(fragments.error());
  return *std::move(fragments);
}

std::expected<std::vector<StoredRows>, Failure> read_checkpoints(const Folder& folder,
                                                                 std::uint64_t group_count) {
  auto rows = RowStore::open(folder.rows_path(), OpenMode::Look, {}, folder.storage());
  if (!rows) return std::unexpected(rows.error());
  rows->leave_values_on_disk();
  return rows->read_all(group_count);
}

std::expected<recovery::SalvagedLog, Failure> salvage_group_log(
    const wire::AppliedMark& checkpoint, const std::vector<journal::StoredLog>& stored) {
  std::vector<raft::Boot> fragments;
  for (const journal::StoredLog& it : stored) {
    auto fragment = decode_log(it);
    if (!fragment) return std::unexpected(fragment.error());
    fragments.push_back(*std::move(fragment));
  }
  recovery::SalvagedLog salvaged = recovery::salvage_log(checkpoint, std::move(fragments));
  if (!salvaged.log.members && !checkpoint.members.empty())
    if (auto members = wire::decode_members(checkpoint.members)) salvaged.log.members = *std::move(members);
  return salvaged;
}

}  // namespace

std::expected<SalvagedStore, Failure> salvage_store(const Folder& folder, std::uint64_t group_count) {
  auto fragments = read_journal_fragments(folder.log_path());
  if (!fragments) return std::unexpected(fragments.error());
  if (!fragments->empty() && fragments->rbegin()->first.value >= group_count)
    return cannot_salvage("the journal is that of another data directory");
  auto checkpoints = read_checkpoints(folder, group_count);
  const bool has_checkpoint = checkpoints.has_value();
  if (!has_checkpoint) checkpoints.emplace(std::vector<StoredRows>(group_count));

  SalvagedStore salvaged;
  std::vector<std::uint64_t> interrupted;
  bool has_data = false;
  for (GroupId group; group.value < group_count; group = group.next()) {
    StoredRows& checkpoint = (*checkpoints)[group.value];
    auto found = salvage_group_log(checkpoint.mark, std::exchange((*fragments)[group], {}));
    if (!found) return std::unexpected(found.error());
    raft::Boot& log = found->log;
    const bool is_empty = log.applied == LogIndex{} && log.log.empty();
    // A group without its data would look like a new one, and group 0 holds the users.
    if (!has_checkpoint && is_empty)
      return cannot_salvage(fmt::format(
          "without the checkpoint, the journal would have to hold group {} from its first entry on",
          group.value));
    has_data = has_data || !is_empty;
    if (found->has_unusable_entries) interrupted.push_back(group.value);
    salvaged.groups.push_back(
        {.raft = std::move(log), .state = std::move(checkpoint.state), .applied_time = checkpoint.mark.time});
  }
  if (!has_data) return cannot_salvage("the checkpoint is empty, and the journal lacks its first entries");
  salvaged.summary = has_checkpoint ? "its checkpoint and the intact journal entries that follow it"
                                    : "its journal alone, because the checkpoint is damaged";
  if (!interrupted.empty())
    salvaged.summary +=
        fmt::format("; the entries after the damage are lost in {} {}",
                    interrupted.size() == 1 ? "group" : "groups", fmt::join(interrupted, ", "));
  return salvaged;
}

}  // namespace pawl::real
