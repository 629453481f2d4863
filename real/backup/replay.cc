#include "real/backup/replay.h"

#include <fmt/format.h>

#include <map>
#include <utility>

#include "core/recovery/backup_replay.h"
#include "real/backup/archive_directory.h"

namespace pawl::real::backup {
namespace {

Checked replay_part(const v1::BackupPart& part, recovery::BackupReplay& group, Replayed& result) {
  for (const v1::BackupRow& row : part.rows())
    if (auto added = group.add_row(row.key(), row.value()); !added) return added;
  for (const std::string& entry : part.entries())
    if (auto applied = group.add_entry(entry); !applied) return applied;
  if (part.state_hash().empty()) return {};
  auto cut = group.finish(part.state_hash(), result.states.size());
  if (!cut) return std::unexpected(cut.error());
  result.states[part.group()] = std::move(cut->state);
  result.sequences += cut->sequences;
  result.keys += cut->keys;
  return {};
}

}  // namespace

std::expected<Replayed, Failure> replay_backup(const std::string& path, ValueSpill& spill) {
  Replayed result;
  std::map<std::uint64_t, recovery::BackupReplay> groups;
  auto contents = read_backup(path, [&](const v1::BackupPart& part, const Contents& so_far) -> Checked {
    if (part.has_header()) {
      result.states.resize(part.header().groups());
      return {};
    }
    const auto group =
        groups
            .try_emplace(part.group(), so_far.header().id(), LogIndex{part.checkpoint().index()},
                         ClusterTime{part.checkpoint().time_ns()}, spill)
            .first;
    if (const auto added = replay_part(part, group->second, result); !added)
      return std::unexpected(fmt::format("group {}: {}", part.group(), added.error()));
    if (const auto& failure = spill.failure()) return std::unexpected(failure->what);
    if (!part.state_hash().empty()) groups.erase(group);
    return {};
  });
  if (const auto& failure = spill.failure()) return std::unexpected(*failure);
  if (!contents) return std::unexpected(contents.error());
  constexpr std::int64_t kSecondsMax = INT64_MAX / seconds(1).ns;
  result.header = contents->header();
  result.time_us =
      static_cast<std::uint64_t>(std::clamp<std::int64_t>(result.header.time(), 0, kSecondsMax)) * 1'000'000;
  return result;
}

std::expected<Replayed, Failure> replay_archive(const std::string& path, std::optional<std::uint64_t> time_us,
                                                recovery::ArchiveGoal goal, ValueSpill& spill) {
  auto directory = ArchiveDirectory::find(path);
  if (!directory) return std::unexpected(directory.error());
  auto replayed = recovery::replay_archive(*directory, time_us, goal, spill);
  if (const auto& failure = spill.failure()) return std::unexpected(*failure);
  if (!replayed)
    return std::unexpected(
        Failure{directory->has_damage() ? kExitDisk : kExitData, path + ": " + replayed.error()});
  return *std::move(replayed);
}

}  // namespace pawl::real::backup
