#pragma once
// A data folder at a site: what it knows of its cluster, beside log and rows; and where it belongs.

#include <optional>
#include <utility>

#include "core/identity/known_cluster.h"
#include "sim/pawl/folder.h"
#include "sim/system/system.h"

namespace pawl::sim {

struct SiteWrite {
  /// None: as before.
  std::optional<identity::KnownCluster> known{};
  /// The folder holds all that its member has promised, and belongs to this machine; kNoHost: as before.
  HostId place{};
  /// May have no parts.
  node::NodeWrite node{};
};

struct SiteFolder {
  /// None: it is new.
  std::optional<identity::KnownCluster> known{};
  Folder groups{};
  /// As the marks of a real one say (real/disk/folder_marks.h): no copy keeps them.
  HostId place{};
  /// What no node can know. Its machine has never lost a folder; its machine has had a later one.
  bool is_first = false;
  bool is_superseded = false;

  void apply(SiteWrite&& write) {
    if (write.known) known = std::move(write.known);
    if (write.place != kNoHost) place = write.place;
    if (!write.node.parts.empty()) groups.apply(std::move(write.node));
  }
  /// What is known is written before all else.
  void crash(const SiteWrite* under_way, Stream& choices) {
    const bool has_begun = under_way != nullptr && choices.chance("disk.known_kept", 500'000);
    if (has_begun && under_way->known)
      apply({.known = under_way->known, .place = known ? place : under_way->place});
    groups.crash(has_begun && !under_way->node.parts.empty() ? &under_way->node : nullptr, choices);
  }
  bool is_empty() const { return !known; }
  node::RowsRead find(const node::ReadRows& wanted) { return groups.find(wanted); }
  /// It is put back where `newest` is now. False: it is no folder of that node.
  bool become_old(const SiteFolder& newest) {
    if (!known || !newest.known || known->self.node != newest.known->self.node) return false;
    place = kNoHost;
    is_first = newest.is_first;
    is_superseded = known->self != newest.known->self;
    return true;
  }
};

}  // namespace pawl::sim
