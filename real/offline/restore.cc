#include "real/offline/restore.h"

#include <fmt/format.h>
#include <fmt/ranges.h>

#include <algorithm>
#include <utility>

#include "core/base/plural.h"
#include "core/base/utc_text.h"
#include "real/backup/archive_directory.h"
#include "real/backup/replay.h"
#include "real/base/defaults.h"
#include "real/offline/recovered_directory.h"
#include "real/offline/recovery.h"
#include "real/offline/recovery_report.h"

namespace pawl::real {
namespace {

constexpr RecoverySyntax kRestoreSyntax{
    .usage =
        "usage: pawld restore --into NEW-DIR [--members LIST] [--skip COUNT] [--epoch N] [--storage S] "
        "[--longest-lease D] [--groups N] [--drill] [--until TIME] BACKUP, or pawld restore --check BACKUP, "
        "where BACKUP is a file or an archive's directory from `pawl backup`, or - for standard input\n"
        "  --until TIME  the moment of an archive: a time, or the undo_as_of of a log line [its end]\n"
        "  --members L   the new cluster's --members; NEW-DIR is for the lowest ID [node 1 alone]\n"
        "  --groups N    the new cluster's number of Raft groups [that of the backup]\n"
        "  --remembered-free-keys N  with --groups: the new nodes' flag of that name [its default]\n"
        "  --check       load the backup and compare its state hashes, but write nothing; lists the "
        "times that an archive covers\n"
        "  --drill       the new cluster is a test, and must never stop the old one or its clients\n"
        "  --skip COUNT  skip COUNT values of each sequence instead of suspending it\n"
        "  --storage S   back end of NEW-DIR: rocksdb or sqlite [rocksdb]\n"
        "  --longest-lease D  suspend locks for this long, such as 10m, because lost grants may still run "
        "[24h]\n"
        "  --epoch N     start fencing tokens and revisions at N * 2^48 or above [the time in microseconds]",
    .no_source = "no backup file given",
    .is_restore = true};

/// Returns when the data was last known to be current.
std::optional<WallTime> last_known_time(const backup::Replayed& replayed) {
  const std::uint64_t time_us = std::max(replayed.time_us, replayed.later.complete_us);
  if (time_us == 0 || time_us > INT64_MAX / microseconds(1).ns) return std::nullopt;
  return WallTime{} + microseconds(static_cast<std::int64_t>(time_us));
}

identity::Ancestry ancestry_in(const v1::BackupHeader& header) {
  return {.family = header.family().empty() ? header.cluster_name() : header.family(),
          .restored_at_us = header.restored_at_us(),
          .peer_addresses = {header.peer_addresses().begin(), header.peer_addresses().end()}};
}

std::string describe_backup(const backup::Replayed& replayed) {
  return fmt::format(
      "{} and {} in {}, as of {}", quantity(replayed.sequences, "sequence"), quantity(replayed.keys, "key"),
      quantity(replayed.states.size(), "group"),
      replayed.later.complete_us == 0 ? backup::time_of(replayed.header) : utc_microsecond(replayed.time_us));
}

std::expected<std::string, Failure> check_archive(const std::string& path) {
  auto directory = backup::ArchiveDirectory::find(path);
  if (!directory) return std::unexpected(directory.error());
  std::optional<backup::ValueSpill> spill;
  std::optional<Failure> failure;
  const recovery::ArchiveCoverage coverage =
      recovery::check_archive(*directory, [&]() -> recovery::ValueStore& {
        if (spill && !failure) failure = spill->failure();
        return spill.emplace(backup::ValueSpill::temporary_directory());
      });
  if (spill && !failure) failure = spill->failure();
  if (failure) return std::unexpected(*failure);
  std::string periods;
  for (const auto& [from_us, until_us] : coverage.periods)
    periods += fmt::format("\nIt covers {} to {}", utc_microsecond(from_us), utc_microsecond(until_us));
  if (!coverage.damage.empty())
    return std::unexpected(Failure{
        kExitDisk, fmt::format("{} is damaged: {}{}", path, fmt::join(coverage.damage, "; "), periods)});
  if (periods.empty()) return std::unexpected(Failure{kExitData, path + " has no complete base yet"});
  return fmt::format("{} is intact{}", path, periods);
}

std::expected<backup::Replayed, Failure> replay_source(const Recovery& recovery, backup::ValueSpill& spill) {
  const std::string& path = recovery.from.front();
  if (backup::names_archive(path))
    return backup::replay_archive(path, recovery.until_us, recovery::ArchiveGoal::Restore, spill);
  if (!recovery.until_us) return backup::replay_backup(path, spill);
  return std::unexpected(
      Failure{kExitUsage, "--until needs the directory of an archive, from `pawl backup --follow`"});
}

std::string archive_report(const backup::Replayed& replayed) {
  if (replayed.later.complete_us == 0) return "";
  std::string text =
      fmt::format("The archive is complete up to {}, and the last known values are from then.\n",
                  utc_microsecond(replayed.later.complete_us));
  for (const std::string& warning : replayed.warnings) text += fmt::format("warning: {}\n", warning);
  return text;
}

}  // namespace

std::expected<std::string, Failure> restore(std::span<const char* const> words, ProgressReporter& progress) {
  progress.enter("reading and verifying the backup");
  if (words.size() == 2 && std::ranges::count(words, std::string_view("--check")) == 1) {
    const char* path = words[words[0] == std::string_view("--check") ? 1 : 0];
    if (backup::names_archive(path)) return check_archive(path);
    backup::ValueSpill spill(backup::ValueSpill::temporary_directory());
    const auto checked = backup::replay_backup(path, spill);
    if (!checked) return std::unexpected(checked.error());
    return fmt::format("{} is intact: {}", path, describe_backup(*checked));
  }
  const auto recovery = read_recovery(words, kRestoreSyntax);
  if (!recovery) return std::unexpected(recovery.error());
  if (recovery->from.size() > 1)
    return std::unexpected(Failure{kExitUsage, fmt::format("give only one file; {}", kRestoreSyntax.usage)});
  backup::ValueSpill spill(backup::ValueSpill::directory_near(recovery->into));
  auto replayed = replay_source(*recovery, spill);
  if (!replayed)
    return std::unexpected(
        Failure{replayed.error().exit_code, replayed.error().what + "; nothing was created"});
  const std::string description = describe_backup(*replayed);
  const v1::BackupHeader& header = replayed->header;

  progress.enter("raising tokens and suspending sequences");
  auto recovered = check_rebuilt(
      recovery::restore(std::move(replayed->states), header.feature_level(),
                        rebuild_options(*recovery, last_known_time(*replayed)), spill, replayed->later),
      spill);
  if (!recovered) return std::unexpected(recovered.error());
  auto regrouped = change_group_count(*recovered, *recovery, progress);
  if (!regrouped) return regrouped;

  progress.enter("writing the new data directory");
  AddressBook members = recovery->members;
  if (members.empty()) members.emplace(NodeId{1}, *parse_address(kDefaultPeerAddress));
  const Identity identity{.cluster = ClusterId{header.cluster_id()},
                          .node = members.begin()->first,
                          .storage = recovery->storage.value_or(StorageKind::RocksDb)};
  if (auto written = write_recovered(*recovered, recovery->into, identity, members, header.cluster_name(),
                                     succession_of(*recovery, ancestry_in(header)), spill);
      !written)
    return std::unexpected(written.error());
  return fmt::format("{} holds {}. Later writes are lost.\n{}{}{}", recovery->into, description,
                     archive_report(*replayed), *regrouped,
                     recovery_report(*recovered, *recovery, identity, "the backup"));
}

}  // namespace pawl::real
