#include "real/offline/recovery.h"

#include <fmt/format.h>
#include <fmt/ranges.h>
#include <sys/stat.h>

#include <algorithm>
#include <charconv>
#include <filesystem>
#include <optional>
#include <string_view>
#include <utility>

#include "core/base/groups.h"
#include "core/base/plural.h"
#include "core/recovery/lost_writes.h"
#include "core/recovery/regroup.h"
#include "core/recovery/salvaged_log.h"
#include "real/base/clock.h"
#include "real/base/duration_text.h"
#include "real/disk/members_file.h"
#include "real/offline/directory_values.h"
#include "real/offline/folder_view.h"
#include "real/offline/recovered_directory.h"
#include "real/offline/recovery_report.h"
#include "real/options/config.h"

namespace pawl::real {
namespace {

constexpr std::string_view kHowTo =
    "usage: pawld recover --into NEW-DIR [--members LIST] [--stale | --final] [--skip COUNT] [--epoch N] "
    "[--storage S] "
    "[--longest-lease D] [--groups N] [--drill] DIR..., where each DIR is a surviving data directory of the "
    "old "
    "cluster\n"
    "  --members L   the new cluster's --members; NEW-DIR is for the lowest ID [one surviving node alone]\n"
    "  --groups N    the new cluster's number of Raft groups [that of the old cluster]\n"
    "  --remembered-free-keys N  with --groups: the new nodes' flag of that name [its default]\n"
    "  --stale       the directories are backups or damaged, and may lack writes even if they cover a "
    "majority\n"
    "  --final       the directories that are copies were made after their nodes had stopped for good\n"
    "  --drill       the new cluster is a test, and must never stop the old one or its clients\n"
    "  --skip COUNT  skip COUNT values of each sequence instead of suspending it; implies --stale\n"
    "  --storage S   back end of NEW-DIR: rocksdb or sqlite [that of the most up-to-date DIR]\n"
    "  --longest-lease D  suspend locks for this long, such as 10m, because lost grants may still run [24h]\n"
    "  --epoch N     start fencing tokens and revisions at N * 2^48 or above [the time in microseconds]";

constexpr Duration kLongestLeaseMax = seconds(365L * 24 * 3600);

struct Source {
  std::string path;
  FolderView view;
};

/// Those that are sound, and lines about the others.
struct Sources {
  std::vector<Source> sound;
  std::string left_out;
};

std::expected<Sources, Failure> look_into_all(const std::vector<std::string>& paths, OnDamage on_damage) {
  Sources sources;
  std::optional<Failure> first;
  for (const std::string& path : paths) {
    auto view = look_into(path, on_damage);
    if (view) {
      if (!view->salvaged.empty())
        sources.left_out += fmt::format("salvaged: {} is damaged; using {}\n", path, view->salvaged);
      sources.sound.push_back({path, *std::move(view)});
      continue;
    }
    // What a node that runs holds goes on changing.
    if (view.error().exit_code == kExitTryLater) return std::unexpected(view.error());
    sources.left_out += fmt::format("skipped: {}\n", view.error().what);
    if (!first) first = view.error();
  }
  if (sources.sound.empty()) return std::unexpected(*first);
  return sources;
}

std::optional<Failure> find_stranger(const std::vector<Source>& sources) {
  const Source& one = sources.front();
  for (const Source& other : sources)
    if (other.view.identity.cluster != one.view.identity.cluster ||
        other.view.known.record.members != one.view.known.record.members ||
        other.view.groups.size() != one.view.groups.size())
      return Failure{kExitData, fmt::format("{} and {} belong to different clusters; use data directories of "
                                            "one cluster only; nothing was created",
                                            one.path, other.path)};
  return std::nullopt;
}

/// By the journals' files. A time in the future comes from a wrong clock, and does not count.
std::optional<WallTime> last_write_in(const std::vector<Source>& sources) {
  const WallTime now = read_wall();
  std::optional<WallTime> last;
  for (const Source& source : sources) {
    std::error_code ignored;
    for (const auto& file : std::filesystem::directory_iterator(source.path + "/log", ignored)) {
      struct stat status{};
      if (::stat(file.path().c_str(), &status) != 0) continue;
      const WallTime written = WallTime{status.st_mtim.tv_nsec} + seconds(status.st_mtim.tv_sec);
      if (written <= now && last < written) last = written;
    }
  }
  return last;
}

/// Moves the groups out of the sources.
std::vector<recovery::Survivor> take_survivors(std::vector<Source>& sources, DirectoryValues& values) {
  std::vector<recovery::Survivor> survivors;
  for (Source& source : sources) {
    FolderView& view = source.view;
    values.add_source(view);
    survivors.push_back({.member = view.member,
                         .groups = std::move(view.groups),
                         .level = view.known.level,
                         .is_copy = view.provenance != Provenance::Original,
                         .is_rolled_back = view.provenance == Provenance::Overwritten});
  }
  return survivors;
}

std::string loss_advice(const Recovered& recovered) {
  const auto& absent = recovered.absent_voters;
  const auto& incomplete = recovered.holds.incomplete_groups;
  const std::string cause =
      !incomplete.empty()
          ? fmt::format("part of a committed transaction could not be applied, and was dropped, in group {}",
                        fmt::join(incomplete, ", "))
      : absent.empty() ? "the data directories may be out of date"
                       : fmt::format("there is no data from the old cluster's {} {}",
                                     absent.size() == 1 ? "voter" : "voters", fmt::join(absent, ", "));
  const bool may_split_transactions = recovered.states.size() > 1;
  return fmt::format(
      "Acknowledged writes may be missing: {}.\n{}", cause,
      may_split_transactions ? "A transaction across groups may have survived only in part.\n" : "");
}

/// What only a recovery has to say: whether its sources are complete.
std::string completeness_advice(const Recovered& recovered) {
  const std::string text =
      recovered.stale.empty()
          ? "No acknowledged write is missing: the data covers a majority of the old cluster's voters. This "
            "holds only if each data directory is as its node last left it; an earlier backup may lack "
            "writes.\n"
          : loss_advice(recovered);
  return text + fmt::format("Recovered {}, then settled {} of open transactions.\n",
                            quantity(recovered.keys, "key"), quantity(recovered.holds.count, "hold"));
}

std::optional<std::uint64_t> parse_count(std::string_view text) {
  std::uint64_t count = 0;
  const auto [end, error] = std::from_chars(text.begin(), text.end(), count);
  return error == std::errc{} && end == text.end() ? std::optional(count) : std::nullopt;
}

std::optional<std::uint64_t> parse_moment(const std::string& text) {
  const auto time = parse_rfc3339(text, microseconds(1));
  if (!time) return parse_count(text);
  return *time > 0 ? std::optional(static_cast<std::uint64_t>(*time)) : std::nullopt;
}

}  // namespace

std::string storage_flag(StorageKind storage) {
  return storage == StorageKind::RocksDb ? "" : fmt::format(" --storage {}", storage_name(storage));
}

std::expected<Recovery, Failure> read_recovery(std::span<const char* const> words) {
  return read_recovery(words, {.usage = kHowTo, .no_source = "no data directory given to recover from"});
}

std::expected<Recovery, Failure> read_recovery(std::span<const char* const> words,
                                               const RecoverySyntax& syntax) {
  const auto wrong = [&](std::string what) {
    return std::unexpected(Failure{kExitUsage, fmt::format("{}; {}", what, syntax.usage)});
  };
  Recovery recovery;
  for (std::size_t i = 0; i < words.size(); ++i) {
    const std::string_view word = words[i];
    if (word == "--help" || word == "-h") return std::unexpected(Failure{0, std::string(syntax.usage)});
    if (word == "--into") {
      if (++i == words.size()) return wrong("--into requires a directory");
      recovery.into = words[i];
    } else if (word == "--storage") {
      recovery.storage = parse_storage(++i < words.size() ? words[i] : "");
      if (!recovery.storage || recovery.storage == StorageKind::Memory)
        return wrong("--storage must be rocksdb or sqlite");
    } else if (word == "--members") {
      const auto members = parse_members({++i < words.size() ? words[i] : ""});
      if (!members) return wrong(members.error());
      if (members->empty()) return wrong("--members requires a list of ID=HOST:PORT");
      recovery.members.insert(members->begin(), members->end());
    } else if (word == "--drill") {
      recovery.is_drill = true;
    } else if (word == "--stale") {
      recovery.is_stale = true;
    } else if (word == "--final" && !syntax.is_restore) {
      recovery.are_copies_final = true;
    } else if (word == "--until" && syntax.is_restore) {
      recovery.until_us = parse_moment(++i < words.size() ? words[i] : "");
      if (!recovery.until_us)
        return wrong("--until requires a time such as 2030-01-31T14:04:00Z, or the undo_as_of of a log line");
    } else if (word == "--longest-lease") {
      recovery.longest_lease = parse_duration(++i < words.size() ? words[i] : "");
      if (!recovery.longest_lease || *recovery.longest_lease > kLongestLeaseMax)
        return wrong("--longest-lease requires a duration with a unit, such as 10m, of at most 365d");
    } else if (word == "--groups") {
      recovery.groups = parse_count(++i < words.size() ? words[i] : "");
      if (!recovery.groups || *recovery.groups < 1 || *recovery.groups > kGroupsMax)
        return wrong(fmt::format("--groups must be from 1 to {}", kGroupsMax));
    } else if (word == "--remembered-free-keys") {
      recovery.remembered_free_keys = parse_count(++i < words.size() ? words[i] : "");
      if (!recovery.remembered_free_keys) return wrong("--remembered-free-keys requires a whole number");
    } else if (word == "--skip" || word == "--epoch") {
      const auto count = parse_count(++i < words.size() ? words[i] : "");
      if (!count) return wrong(fmt::format("{} requires a whole number", word));
      (word == "--skip" ? recovery.skip : recovery.epoch) = count;
    } else if (word.starts_with("-") && (word != "-" || !syntax.is_restore)) {
      return wrong(fmt::format("unknown option {}", word));
    } else {
      recovery.from.emplace_back(word);
    }
  }
  if (recovery.into.empty()) return wrong("--into is required");
  if (recovery.from.empty()) return wrong(std::string(syntax.no_source));
  if (recovery.epoch && (*recovery.epoch == 0 || *recovery.epoch > recovery::kEpochMax))
    return wrong(fmt::format("--epoch must be from 1 to {}", recovery::kEpochMax));
  recovery.is_stale = recovery.is_stale || recovery.skip.has_value();
  return recovery;
}

recovery::RebuildOptions rebuild_options(const Recovery& recovery, std::optional<WallTime> taken_at) {
  return {.now = read_wall(),
          .is_stale = recovery.is_stale,
          .skip = recovery.skip,
          .epoch = recovery.epoch,
          .taken_at = taken_at,
          .longest_lease = recovery.longest_lease.value_or(kLeaseMax)};
}

identity::Succession succession_of(const Recovery& recovery, const identity::Ancestry& source) {
  using Stage = identity::Succession::Stage;
  return identity::succeed(source, read_wall(), recovery.is_drill ? Stage::Drill : Stage::Restored);
}

std::expected<std::string, Failure> change_group_count(Recovered& recovered, const Recovery& recovery,
                                                       ProgressReporter& progress) {
  const std::uint64_t before = recovered.states.size();
  if (recovery.groups.value_or(before) == before) return "";
  progress.enter("moving the data to its new groups");
  if (const auto done = recovery::regroup(recovered, *recovery.groups); !done)
    return std::unexpected(Failure{kExitData, done.error() + "; nothing was created"});
  std::uint64_t fullest = 0;
  for (const recovery::GroupState& state : recovered.states) {
    const auto count = std::ranges::count_if(state.rows, [](const machine::Row& row) {
      const auto* record = std::get_if<machine::RememberedRequest>(&row);
      return record != nullptr && !machine::time_of(record->key);
    });
    fullest = std::max(fullest, static_cast<std::uint64_t>(count));
  }
  const std::uint64_t limit =
      recovery.remembered_free_keys.value_or(Numbers{}.free_keys_per_group(*recovery.groups));
  if (fullest >= limit)
    return std::unexpected(Failure{
        kExitData,
        fmt::format(
            "one of the new groups would hold {} idempotency records with free-form keys, and its limit "
            "is {}, so writes would fail with KEYS_FULL; give a higher --remembered-free-keys to this "
            "command and to the nodes, or choose another group count; nothing was created",
            fullest, limit)});
  return regrouping_report(before, *recovery.groups, fullest);
}

std::expected<Recovered, Failure> check_rebuilt(recovery::Result<Recovered> rebuilt,
                                                const backup::ValueSpill& values) {
  if (rebuilt && !values.failure()) return *std::move(rebuilt);
  Failure failure = values.failure().value_or(Failure{kExitData, rebuilt ? "" : rebuilt.error()});
  failure.what += "; nothing was created";
  return std::unexpected(std::move(failure));
}

std::expected<std::string, Failure> recover(const Recovery& recovery, ProgressReporter& progress) {
  auto sources = look_into_all(recovery.from, recovery.is_stale ? OnDamage::Salvage : OnDamage::Fail);
  if (!sources) return std::unexpected(sources.error());
  if (const auto stranger = find_stranger(sources->sound)) return std::unexpected(*stranger);
  for (Source& source : sources->sound)
    for (const Source& other : sources->sound)
      if (!source.view.salvaged.empty()) recovery::rank_salvaged(source.view.groups, other.view.groups);
  DirectoryValues values(DirectoryValues::directory_near(recovery.into));
  const recovery::RebuildOptions options = rebuild_options(recovery, last_write_in(sources->sound));
  auto rebuilt =
      check_rebuilt(recovery::recover(take_survivors(sources->sound, values), options, values), values);
  if (!rebuilt) return std::unexpected(rebuilt.error());
  Recovered& recovered = *rebuilt;
  if (recovered.has_copies && recovered.stale.size() < recovered.states.size() && !recovery.are_copies_final)
    return std::unexpected(Failure{
        kExitData,
        "some of the data directories are copies, and numbers would repeat if a node ran after its copy was "
        "made. Pass --final if you copied them after their nodes had stopped for good, or --stale if they "
        "are "
        "backups or snapshots; nothing was created"});
  const Source& best = sources->sound[recovered.best_survivor];
  for (const auto& [id, members] : recovered.empty_groups)
    sources->left_out += fmt::format(
        "group {} starts EMPTY: its replicas were on nodes {}, and none of the given data directories has "
        "one\n",
        id, holders_text(members));

  const std::vector<recovery::GroupState>& states = recovered.states;
  const raft::LogPosition last = states.front().last;
  const std::string whence =
      states.size() > 1
          ? fmt::format("with each of the {} groups taken from its most up-to-date replica", states.size())
          : fmt::format("taken from {} at entry {} of term {}", best.path, last.index.value, last.term.value);
  const std::string completeness = age_report(options) + completeness_advice(recovered);
  auto regrouped = change_group_count(recovered, recovery, progress);
  if (!regrouped) return regrouped;

  progress.enter("writing the new data directory");
  Identity identity = best.view.identity;
  identity.storage = recovery.storage.value_or(identity.storage);
  AddressBook members = recovery.members;
  if (members.empty()) members.emplace(identity.node, best.view.known.addresses.at(identity.node));
  identity.node = members.begin()->first;
  const auto done =
      write_recovered(recovered, recovery.into, identity, members, cluster_name(best.view.known.record),
                      succession_of(recovery, pawl::identity::ancestry_of(best.view.known)), values);
  if (!done) return std::unexpected(done.error());
  return fmt::format("{}{} holds {} and {}, {}.\n{}{}{}", sources->left_out, recovery.into,
                     quantity(recovered.sequences, "sequence"),
                     quantity(recovered.remembered, "idempotency record"), whence, completeness, *regrouped,
                     recovery_report(recovered, recovery, identity, "the surviving data"));
}

}  // namespace pawl::real
