#include "real/offline/recovered_directory.h"

#include <fcntl.h>
#include <fmt/format.h>
#include <sys/file.h>
#include <unistd.h>

#include <algorithm>
#include <filesystem>
#include <utility>

#include "core/identity/membership.h"
#include "real/base/random_choices.h"
#include "real/disk/durable_file.h"
#include "real/disk/folder_marks.h"
#include "real/disk/unfinished_recovery.h"
#include "real/peers/kept_cluster.h"

namespace pawl::real {
namespace {

/// The others are recorded as initial members that have lost their directories, so that they start with the
/// same --members as in any cluster and are readmitted like a node with a new disk.
identity::KnownCluster with_initial_members(identity::KnownCluster known, const AddressBook& members) {
  for (const auto& [node, address] : members)
    if (node != known.self.node) known.record.members.push_back({node, RandomChoices::fresh() | 1U});
  std::ranges::sort(known.record.members);
  known.addresses = members;
  known.given.clear();
  return known;
}

/// Removes what an earlier run has written, unless that is still at work. Other files stay, and make
/// Folder::open() refuse the directory.
std::expected<void, Failure> clear_unfinished(const std::string& into) {
  const int lock = ::open((into + "/LOCK").c_str(), O_RDWR | O_CREAT | O_CLOEXEC, 0600);
  if (lock < 0) return std::unexpected(cannot("create", into + "/LOCK"));
  std::expected<void, Failure> done;
  if (::flock(lock, LOCK_EX | LOCK_NB) != 0)
    done = std::unexpected(Failure{kExitTryLater, fmt::format("another process is writing to {}", into)});
  // The other process may have finished just now.
  const bool may_clear = done && is_unfinished(into);
  for (const std::string name :
       {"log", "rows", "marks", "members", "source", "succession", "reserve", kLastKnownFile, "identity"}) {
    for (const char* suffix : {"", ".next"}) {
      std::error_code error;
      if (may_clear && done) std::filesystem::remove_all(fmt::format("{}/{}{}", into, name, suffix), error);
      if (error)
        done = std::unexpected(
            Failure{kExitCannotCreate, fmt::format("cannot clear {}: {}", into, error.message())});
    }
  }
  ::close(lock);
  return done;
}

bool has_no_entries(const std::string& directory) {
  std::error_code error;
  for (const auto& entry : std::filesystem::directory_iterator(directory, error))
    if (entry.path().filename() != "lost+found") return false;
  return !error;
}

/// A directory with a node's data, or with other files, is not changed.
std::expected<Folder, Failure> open_unfinished(const std::string& into, Identity identity) {
  std::error_code ignored;
  std::filesystem::create_directories(into, ignored);
  std::expected<void, Failure> done;
  if (is_unfinished(into))
    done = clear_unfinished(into);
  else if (has_no_entries(into))
    done = mark_unfinished(into);
  if (!done) return std::unexpected(done.error());
  auto folder = Folder::open(into, identity);
  if (!folder) return folder;
  if (!folder->is_new())
    return std::unexpected(Failure{
        kExitData,
        fmt::format("{} already contains a node's data; use an empty directory; nothing was changed", into)});
  if (done = mark_unfinished(into); !done) return std::unexpected(done.error());
  return folder;
}

std::expected<void, Failure> fill_directory(Recovered& recovered, const std::string& into, Identity identity,
                                            const AddressBook& members, const std::string& source,
                                            const pawl::identity::Succession& succession,
                                            backup::ValueSpill& values) {
  auto folder = open_unfinished(into, identity);
  if (!folder) return std::unexpected(folder.error());
  Config alone;
  alone.id = identity.node;
  alone.cluster = identity.cluster;
  alone.peer = members.at(identity.node);
  alone.forces_bootstrap = true;
  alone.groups = recovered.states.size();
  alone.numbers.bootstrap_level = recovered.level;
  auto founded = KeptCluster::open(*folder, alone);
  if (!founded) return std::unexpected(founded.error());

  identity::KnownCluster known = founded->known();
  if (identity::is_cluster_name(source)) known.source = source;
  known.succession = succession;
  std::vector<raft::Configuration> configurations;
  if (members.size() > 1) {
    known = with_initial_members(std::move(known), members);
    configurations = recovery::initial_configurations(recovered, identity.node, identity::nodes_in(members));
  }
  std::expected<void, Failure> done = founded->keep(known);
  if (done && !recovered.stale.empty()) done = folder->write(kLastKnownFile, recovered.last_known);
  const auto load = [&](const Bytes& cold) -> std::expected<Bytes, Failure> {
    if (auto value = values.load(cold)) return *std::move(value);
    return std::unexpected(*values.failure());
  };
  std::vector<Store::State> states;
  for (recovery::GroupState& it : recovered.states) states.push_back({it.last, it.time, std::move(it.rows)});
  if (done) done = Store::fill(*folder, std::move(states), configurations, load);
  if (done) done = mark_place(*folder, MarkedAs::Fresh);
  if (done) done = mark_finished(into);
  return done;
}

}  // namespace

std::expected<void, Failure> write_recovered(Recovered& recovered, const std::string& into, Identity identity,
                                             const AddressBook& members, const std::string& source,
                                             const pawl::identity::Succession& succession,
                                             backup::ValueSpill& values) {
  if (auto owned = act_as_owner_of(into); !owned) return owned;
  auto done = fill_directory(recovered, into, identity, members, source, succession, values);
  if (done || !is_unfinished(into) || done.error().exit_code == kExitTryLater) return done;
  // What follows the cause is advice for a running node.
  std::string& what = done.error().what;
  what = fmt::format(
      "{}; {} is unfinished, and no node starts on it: remove the cause, and run this command again",
      what.substr(0, what.find("; ")), into);
  return done;
}

}  // namespace pawl::real
