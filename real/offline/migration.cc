#include "real/offline/migration.h"

#include <fmt/format.h>

#include <algorithm>
#include <cstdio>
#include <cstdlib>
#include <filesystem>
#include <optional>
#include <set>
#include <string_view>
#include <utility>
#include <vector>

#include "core/base/plural.h"
#include "core/node/command.h"
#include "real/base/defaults.h"
#include "real/base/random_choices.h"
#include "real/disk/durable_file.h"
#include "real/disk/folder_marks.h"
#include "real/disk/members_file.h"
#include "real/offline/format1/replay.h"
#include "real/options/config.h"

namespace pawl::real {
namespace {

constexpr std::string_view kHowToMigrate =
    "usage: pawld migrate DIR..., where each DIR is a stopped node's data directory of format 7 to 10, which "
    "is converted in place; for format 1: pawld migrate --into NEW-DIR (--alone | --members "
    "ID=HOST:PORT,...) DIR..., where --members is as the nodes were started; creates NEW-DIR/node-ID for "
    "each "
    "member";

struct Migration {
  /// Empty for a migration in place.
  std::string into;
  std::vector<std::string> from;
  /// Empty for --alone. Format 1 does not store the members.
  AddressBook members;
};

std::unexpected<Failure> refuse_migration(int exit_code, const std::string& why) {
  return std::unexpected(Failure{exit_code, why + "; nothing was changed"});
}

std::expected<Migration, Failure> read_migration(std::span<const char* const> words) {
  const auto wrong = [](std::string_view what) {
    return std::unexpected(Failure{kExitUsage, fmt::format("{}; {}", what, kHowToMigrate)});
  };
  Migration migration;
  std::vector<std::string> lists;
  bool is_alone = false;
  for (std::size_t i = 0; i < words.size(); ++i) {
    const std::string_view word = words[i];
    if (word == "--help" || word == "-h") return std::unexpected(Failure{0, std::string(kHowToMigrate)});
    if (word == "--into" || word == "--members") {
      if (++i == words.size() || *words[i] == '\0') return wrong(fmt::format("{} requires a value", word));
      (word == "--into" ? migration.into : lists.emplace_back()) = words[i];
    } else if (word == "--alone") {
      is_alone = true;
    } else if (word.starts_with("-")) {
      return wrong(fmt::format("unknown option {}", word));
    } else {
      migration.from.emplace_back(word);
    }
  }
  const auto members = parse_members(lists);
  if (!members) return wrong(members.error());
  migration.members = *members;
  if (migration.from.empty()) return wrong("no data directory given to migrate");
  if (migration.into.empty() && !is_alone && members->empty()) return migration;
  if (migration.into.empty()) return wrong("--alone and --members are for format 1, and require --into");
  if (is_alone != members->empty()) return wrong("give either --alone or --members");
  if (is_alone && migration.from.size() > 1) return wrong("--alone takes one data directory");
  return migration;
}

/// The absolute path of the target, which is absent or empty.
std::expected<std::filesystem::path, Failure> migration_target(const std::string& into) {
  namespace fs = std::filesystem;
  std::error_code error;
  fs::path path = fs::absolute(into, error);
  if (!error) path = fs::weakly_canonical(path, error);
  if (error)
    return refuse_migration(kExitCannotCreate, fmt::format("cannot use {}: {}", into, error.message()));
  if (fs::exists(path, error) && !(fs::is_directory(path, error) && fs::is_empty(path, error)))
    return refuse_migration(kExitData, into + " already exists; give --into a new directory");
  return path.has_filename() ? path : path.parent_path();
}

std::expected<void, Failure> check_majority(const std::vector<Folder>& sources, const AddressBook& members) {
  std::set<NodeId> seen;
  for (const Folder& source : sources) {
    const NodeId node = source.identity().node;
    if (source.identity().cluster != sources.front().identity().cluster)
      return refuse_migration(kExitData, fmt::format("{} and {} belong to different clusters",
                                                     sources.front().path(), source.path()));
    if (!members.contains(node))
      return refuse_migration(kExitData, fmt::format("{} belongs to node {}, which is not in --members",
                                                     source.path(), node.value));
    if (!seen.insert(node).second)
      return refuse_migration(kExitData, fmt::format("node {} is given twice", node.value));
  }
  if (2 * seen.size() > members.size()) return {};
  return refuse_migration(
      kExitData,
      fmt::format(
          "acknowledged writes may be missing: give the data directories of at least {} of the {} members",
          members.size() / 2 + 1, members.size()));
}

/// Within one cluster, entries with the same term and index are identical. Most clusters have the same ID.
bool logs_conflict(const std::vector<raft::Entry>& one, const std::vector<raft::Entry>& other) {
  const auto stamp = [](const raft::Entry& entry) {
    return entry.command ? entry.command->wall : WallTime{};
  };
  return std::ranges::any_of(one, [&](const raft::Entry& entry) {
    const auto twin = std::ranges::lower_bound(other, entry.index, {}, &raft::Entry::index);
    return twin != other.end() && twin->index == entry.index && twin->term == entry.term &&
           stamp(*twin) != stamp(entry);
  });
}

std::expected<Store::State, Failure> newest_state(const std::vector<Folder>& sources) {
  const auto corrupt = [](const Folder& source, const std::string& why) {
    return refuse_migration(
        kExitDisk,
        fmt::format("{} is corrupt or unreadable: {}; leave it out if a majority of the directories remains",
                    source.path(), why));
  };
  format1::Database newest;
  const Folder* chosen = &sources.front();
  for (const Folder& source : sources) {
    auto database = format1::read_database(source.path_of("db"));
    if (!database) return corrupt(source, database.error());
    if (logs_conflict(database->log, newest.log))
      return refuse_migration(
          kExitData, fmt::format("{} and {} belong to different clusters", chosen->path(), source.path()));
    if (database->last < newest.last) continue;
    newest = *std::move(database);
    chosen = &source;
  }
  auto state = format1::final_state(std::move(newest));
  if (!state) return corrupt(*chosen, state.error());
  return *std::move(state);
}

/// The directories are those of a bootstrapped cluster, so a node with an empty one cannot take their place.
std::expected<void, Failure> write_member_directories(const std::string& parent, ClusterId cluster,
                                                      const AddressBook& members, const Store::State& state) {
  KnownCluster known;
  known.addresses = known.given = members;
  known.record.version = 1;
  known.record.stage = birth::Stage::Open;
  for (const NodeId node : identity::nodes_in(members))
    known.record.members.push_back({node, std::max<std::uint64_t>(1, RandomChoices::fresh())});
  for (const birth::Incarnation& member : known.record.members) {
    known.self = member;
    auto folder = Folder::open(fmt::format("{}/node-{}", parent, member.node.value), {cluster, member.node});
    if (!folder) return std::unexpected(folder.error());
    auto done = folder->write("members", write_members_file(known));
    if (done) done = Store::fill(*folder, std::vector<Store::State>(1, state));
    if (done) done = mark_place(*folder, MarkedAs::Fresh);
    if (!done) return done;
  }
  return {};
}

std::expected<void, Failure> publish_directories(const std::filesystem::path& target, ClusterId cluster,
                                                 const AddressBook& members, const Store::State& state) {
  std::error_code error;
  const std::string staging = fmt::format("{}.incomplete-{}", target.string(), RandomChoices::fresh());
  if (!std::filesystem::create_directories(staging, error))
    return refuse_migration(kExitCannotCreate, fmt::format("cannot create {}: {}", staging, error.message()));
  auto done = write_member_directories(staging, cluster, members, state);
  if (done && std::rename(staging.c_str(), target.c_str()) != 0)
    done = std::unexpected(cannot("create", target));
  if (done) return sync_parents(target);
  std::filesystem::remove_all(staging, error);
  return done;
}

/// They stay locked for as long as the result exists.
std::expected<std::vector<Folder>, Failure> lock_sources(const std::vector<std::string>& paths,
                                                         Folder::Layout layout) {
  std::vector<Folder> sources;
  for (const std::string& path : paths) {
    std::error_code error;
    if (std::ranges::any_of(
            sources, [&](const Folder& it) { return std::filesystem::equivalent(it.path(), path, error); }))
      return refuse_migration(kExitData, path + " is given twice");
    auto source = Folder::look(path, layout);
    if (!source) return std::unexpected(source.error());
    if (source->is_new())
      return refuse_migration(kExitData, path + " holds no data: its node never completed its first start");
    sources.push_back(*std::move(source));
  }
  return sources;
}

std::expected<std::string, Failure> migrate_in_place(const std::vector<std::string>& paths) {
  auto directories = lock_sources(paths, Folder::Layout::Current);
  if (!directories) return std::unexpected(directories.error());
  std::string report;
  for (Folder& directory : *directories) {
    const FeatureLevel before = directory.level();
    auto done = act_as_owner_of(directory.path());
    // Before the format, so that a repeated run does not skip it. A copy stays a copy.
    if (done && before < kOldestLevel && !has_moved(directory)) done = mark_place(directory, MarkedAs::Fresh);
    if (done) done = directory.raise_level(kOldestLevel);
    // An interrupted run may have renamed the file without a sync.
    if (done) done = sync_folder(directory.path(), kExitCannotCreate);
    if (!done) {
      done.error().what += "; no data was lost: remove the cause, and run this command again";
      return std::unexpected(done.error());
    }
    report += before < kOldestLevel ? fmt::format("{}: migrated from feature level {} to {}\n",
                                                  directory.path(), before, kOldestLevel)
                                    : fmt::format("{}: has feature level {} and needs no migration\n",
                                                  directory.path(), before);
  }
  return report +
         "Once every node's data directory is migrated, start the nodes with their previous command lines.";
}

template <class Kind>
std::uint64_t count_rows(const Store::State& state) {
  return static_cast<std::uint64_t>(std::ranges::count_if(
      state.rows, [](const machine::Row& row) { return std::holds_alternative<Kind>(row); }));
}

}  // namespace

std::expected<std::string, Failure> migrate(std::span<const char* const> words, ProgressReporter& progress) {
  auto migration = read_migration(words);
  if (!migration) return std::unexpected(migration.error());
  if (migration->into.empty()) return migrate_in_place(migration->from);
  const auto target = migration_target(migration->into);
  if (!target) return std::unexpected(target.error());
  const auto locked = lock_sources(migration->from, Folder::Layout::Format1);
  if (!locked) return std::unexpected(locked.error());
  const std::vector<Folder>& sources = *locked;
  const Identity first = sources.front().identity();
  AddressBook& members = migration->members;
  if (members.empty()) members.emplace(first.node, parse_address(kDefaultPeerAddress).value());
  if (const auto enough = check_majority(sources, members); !enough) return std::unexpected(enough.error());
  const auto state = newest_state(sources);
  if (!state) return std::unexpected(state.error());
  progress.enter("writing the new data directories");
  if (const auto done = publish_directories(*target, first.cluster, members, *state); !done)
    return std::unexpected(done.error());

  std::string report =
      fmt::format("Migrated {} and {}, up to entry {} of term {}.\n",
                  quantity(count_rows<machine::Sequence>(*state), "sequence"),
                  quantity(count_rows<machine::RememberedRequest>(*state), "idempotency record"),
                  state->last.index.value, state->last.term.value);
  for (const NodeId node : identity::nodes_in(members))
    report += fmt::format("node {0}: {1}/node-{0}\n", node.value, target->string());
  return report +
         "Move each node's old data directory aside, put the new one in its place, and start all nodes with "
         "their previous command lines. Once they have served a write, never start a node on the old "
         "directories again.";
}

}  // namespace pawl::real
