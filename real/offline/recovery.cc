#include "real/offline/recovery.h"

#include <fmt/format.h>
#include <fmt/ranges.h>

#include <algorithm>
#include <optional>
#include <set>
#include <string_view>
#include <utility>

#include "core/base/member_id.h"
#include "core/raft/quorum.h"
#include "real/disk/store.h"
#include "real/offline/folder_view.h"
#include "real/peers/kept_cluster.h"

namespace pawl::real {
namespace {

constexpr std::string_view kHowTo =
    "usage: pawld recover --into NEW-DIR DIR..., where each DIR is a surviving data directory of the old "
    "cluster";

struct Source {
  std::string path;
  FolderView view;
};

/// Those that are sound, and lines about the others.
struct Sources {
  std::vector<Source> sound;
  std::string left_out;
};

std::expected<Sources, Failure> look_into_all(const std::vector<std::string>& paths) {
  Sources sources;
  std::optional<Failure> first;
  for (const std::string& path : paths) {
    auto view = look_into(path);
    if (view) {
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

Source& furthest_in(std::size_t group, std::vector<Source>& sources) {
  return *std::ranges::max_element(sources, {}, [&](const Source& it) { return it.view.groups[group].last; });
}

/// Of the folders that have something of the group, if one has.
GroupView& fullest_of(std::size_t group, std::vector<Source>& sources) {
  const auto has = [&](const Source& source) {
    const GroupView& it = source.view.groups[group];
    return std::pair(!it.is_elsewhere && it.last.index > LogIndex{}, it.last);
  };
  return std::ranges::max_element(sources, {}, has)->view.groups[group];
}

/// The voters whose folders are not there, if those could have agreed to something that nobody here knows.
std::vector<std::uint64_t> missed(const std::vector<Source>& sources, const raft::Configuration& members) {
  const auto is_there = [&](NodeId member) {
    return std::ranges::any_of(sources, [&](const Source& it) { return it.view.member == member; });
  };
  const auto result = raft::vote_result(members, [&](NodeId member) {
    return is_there(member) ? raft::Ballot::Granted : raft::Ballot::Missing;
  });
  std::vector<std::uint64_t> missed;
  if (result == raft::VoteResult::Won) return missed;
  for (const NodeId member : members.members())
    if (members.is_voter(member) && !is_there(member)) missed.push_back(node_of(member).value);
  return missed;
}

std::string advice(const Source& best, const Recovery& recovery, const std::set<std::uint64_t>& missed) {
  const std::string certainty =
      missed.empty()
          ? "No acknowledged write is missing: the data covers a majority of the old cluster's voters. This "
            "holds only if each data directory is as its node last left it; an earlier backup may lack "
            "writes."
          : fmt::format(
                "Acknowledged writes may be missing: there is no data from the old cluster's {1} {0}. "
                "Sequence values may be issued twice. Before clients reconnect, restart each sequence beyond "
                "every value it may have issued: pawl alter-sequence NAME --restart N",
                fmt::join(missed, ", "), missed.size() == 1 ? "voter" : "voters");
  return fmt::format(
      "{}\nStart the node with: pawld --id {} --data {} (and its previous addresses); then add nodes with "
      "--join and `pawl member add`. Keep the old data directories, but never start a node on them again.",
      certainty, best.view.identity.node.value, recovery.into);
}

}  // namespace

std::expected<Recovery, Failure> read_recovery(std::span<const char* const> words) {
  const auto wrong = [](std::string what) {
    return std::unexpected(Failure{kExitUsage, fmt::format("{}; {}", what, kHowTo)});
  };
  Recovery recovery;
  for (std::size_t i = 0; i < words.size(); ++i) {
    const std::string_view word = words[i];
    if (word == "--help" || word == "-h") return std::unexpected(Failure{0, std::string(kHowTo)});
    if (word == "--into") {
      if (++i == words.size()) return wrong("--into requires a directory");
      recovery.into = words[i];
    } else if (word.starts_with("-")) {
      return wrong(fmt::format("unknown option {}", word));
    } else {
      recovery.from.emplace_back(word);
    }
  }
  if (recovery.into.empty()) return wrong("--into is required");
  if (recovery.from.empty()) return wrong("no data directory given to recover from");
  return recovery;
}

std::expected<std::string, Failure> recover(const Recovery& recovery) {
  auto sources = look_into_all(recovery.from);
  if (!sources) return std::unexpected(sources.error());
  if (const auto stranger = find_stranger(sources->sound)) return std::unexpected(*stranger);
  const Source& best = furthest_in(0, sources->sound);

  auto folder = Folder::open(recovery.into, best.view.identity);
  if (!folder) return std::unexpected(folder.error());
  if (!folder->is_new())
    return std::unexpected(
        Failure{kExitData,
                fmt::format("{} already contains a node's data; use an empty directory; nothing was changed",
                            recovery.into)});
  for (const Source& source : sources->sound)
    if (auto raised = folder->raise_level(source.view.known.level); !raised)
      return std::unexpected(raised.error());
  Config alone;
  alone.id = best.view.identity.node;
  alone.cluster = best.view.identity.cluster;
  alone.peer = best.view.known.addresses.at(alone.id);
  alone.groups = best.view.groups.size();
  if (auto founded = KeptCluster::open(*folder, alone); !founded) return std::unexpected(founded.error());

  std::set<std::uint64_t> absent;
  std::vector<Store::State> states;
  std::uint64_t sequences = 0;
  std::uint64_t remembered = 0;
  for (std::size_t id = 0; id < best.view.groups.size(); ++id) {
    // Who stood by may know more of its members than who held it once.
    const raft::Configuration& members = furthest_in(id, sources->sound).view.groups[id].members;
    for (const std::uint64_t node : missed(sources->sound, members)) absent.insert(node);
    GroupView& group = fullest_of(id, sources->sound);
    if (group.is_elsewhere)
      sources->left_out += fmt::format(
          "group {} starts EMPTY: its replicas were on nodes {}, and none of the given data directories has "
          "one\n",
          id, holders_text(members));
    ClusterTime time;
    const machine::StateMachine machine = replay(std::move(group.boot), time);
    sequences += machine.sequence_count();
    remembered += machine.remembered_count();
    states.push_back({.last = group.last, .time = time, .rows = machine.rows()});
  }
  const raft::LogPosition last = states.front().last;
  const std::string whence =
      states.size() > 1
          ? fmt::format("with each of the {} groups taken from its most up-to-date replica", states.size())
          : fmt::format("taken from {} at entry {} of term {}", best.path, last.index.value, last.term.value);
  if (auto filled = Store::fill(*folder, std::move(states)); !filled) return std::unexpected(filled.error());
  return fmt::format("{}{} holds {} sequences and {} idempotency records, {}.\n{}", sources->left_out,
                     recovery.into, sequences, remembered, whence, advice(best, recovery, absent));
}

}  // namespace pawl::real
