#pragma once
// What a folder knows of its cluster (core/identity), kept in its file `members` (real/disk/members_file.h).

#include <expected>
#include <optional>
#include <string>
#include <utility>

#include "core/identity/command_line.h"
#include "core/identity/membership.h"
#include "real/base/failure.h"
#include "real/disk/folder.h"
#include "real/options/config.h"

namespace pawl::real {

class KeptCluster {
 public:
  /// Reads the file, or begins it if the folder is new, and takes what the command line says. `folder` must
  /// outlive this. Errors: kExitData if the file is missing or damaged, the flags contradict the folder, or
  /// the cluster removed this node; kExitCannotCreate, kExitDisk if it cannot be written.
  static std::expected<KeptCluster, Failure> open(Folder& folder, const Config& config);

  /// What the file `members` at `path` says, if there is a sound one. It needs no lock.
  static std::optional<identity::KnownCluster> read_stored(const std::string& path);

  static std::expected<identity::Succession, Failure> read_succession(const Folder& folder);

  const identity::KnownCluster& known() const { return known_; }
  const identity::CommandLine& line() const { return line_; }
  identity::Membership membership() const { return identity::Membership(known_, bootstrap_, line_.peer); }
  FeatureLevel bootstrap_level() const { return bootstrap_level_; }
  /// With what is to be done about it.
  Failure failure_of(identity::Refusal refusal) const;

  /// Makes it durable, if it is news. Error of both: kExitCannotCreate.
  std::expected<void, Failure> keep(const identity::KnownCluster& known);
  /// Makes the file say what is known, whatever it says now.
  std::expected<void, Failure> write() const;

 private:
  KeptCluster(Folder& folder, identity::CommandLine line) : folder_(&folder), line_(std::move(line)) {}

  Folder* folder_;
  identity::CommandLine line_;
  identity::KnownCluster known_;
  identity::Bootstrap bootstrap_ = identity::Bootstrap::AfterInit;
  FeatureLevel bootstrap_level_ = kOldestLevel;
};

}  // namespace pawl::real
