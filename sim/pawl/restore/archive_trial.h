// One restore from an archive: a drawn time and drawn damage, and what the old cluster's model expects of it.
#pragma once

#include <optional>
#include <string>

#include "core/recovery/archive_replay.h"
#include "sim/pawl/restore/archive_host.h"

namespace pawl::sim {

/// The checks return what is wrong, or an empty string.
class ArchiveTrial {
 public:
  /// The archive has a moment.
  ArchiveTrial(const ArchiveHost& host, PawlSession& me);

  recovery::Result<recovery::ArchivedState> replay(recovery::ValueStore& values);
  /// The places in the serial order that the restored state may be from.
  const Window& window() const { return window_; }

  std::string check_refusal(const std::string& error) const;
  /// `result` is a restore that knows the archive's later values.
  std::string check_later_values(const recovery::Recovered& result) const;
  /// What `restore --check` says.
  std::string check_coverage(recovery::ValueStore& values);

 private:
  using Moments = std::vector<ArchiveHost::Moment>;

  void draw_time();
  void draw_damage();
  ArchiveHost::Serials serials_of(const Moments& chain, std::uint64_t time_us) const;
  LogIndex last_entry_until(std::uint64_t time_us) const;

  const ArchiveHost& host_;
  PawlSession& me_;
  const OldCluster& cluster_;
  const model::ClusterState& old_;
  MemoryArchive archive_;
  /// None for the end of the archive.
  std::optional<std::uint64_t> time_us_;
  bool is_retained_ = true;
  bool is_damaged_ = false;
  Window window_;
};

}  // namespace pawl::sim
