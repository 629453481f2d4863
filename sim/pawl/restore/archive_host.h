// Does for recovery::Archiver what `pawl backup --follow` does, with the files in memory. It also notes what
// the old cluster had done at each moment, so that a restore can be checked.
#pragma once

#include <functional>
#include <map>
#include <optional>
#include <string>
#include <vector>

#include "core/recovery/archiver.h"
#include "sim/pawl/restore/checks.h"
#include "sim/pawl/restore/old_cluster.h"

namespace pawl::sim {

class MemoryArchive final : public recovery::ArchiveReader {
 public:
  using File = recovery::ArchiveFile;

  void add_base(File file, std::vector<v1::BackupPart> parts, SimTime now);
  void append(File file, recovery::ArchiveBlock block, SimTime now);
  void remove(File file);
  /// Reading the file fails after so many parts or blocks.
  void damage(File file, std::size_t intact) { contents_.at(file).intact = intact; }
  std::size_t length_of(File file) const;
  std::vector<recovery::StoredFile> list(SimTime now) const;

  const std::vector<File>& files() const override { return files_; }
  std::string name_of(File file) const override;
  recovery::Result<> read_base(
      File file, const std::function<recovery::Result<>(const v1::BackupPart&)>& visit) override;
  recovery::Result<> read_segment(
      File file, const std::function<recovery::Result<>(const recovery::ArchiveBlock&)>& visit) override;

 private:
  struct Content {
    std::vector<v1::BackupPart> parts;
    std::vector<recovery::ArchiveBlock> blocks;
    std::uint64_t bytes = 0;
    SimTime written_at;
    std::size_t intact = SIZE_MAX;
  };

  Content& open(File file, SimTime now);

  std::map<File, Content> contents_;
  std::vector<File> files_;
};

class ArchiveHost {
 public:
  /// The places in the old cluster's serial order between which a backup or a cut was taken.
  struct Serials {
    std::uint64_t first = 0;
    std::uint64_t last = 0;
  };
  /// A moment that a block has recorded.
  struct Moment {
    recovery::ArchiveMoment moment;
    /// The last index of each group in the chain so far.
    std::vector<std::uint64_t> indexes;
    /// With several groups.
    Serials cut;
    SimTime written_at;
  };
  /// Returns the parts of a backup; none if the attempt fails.
  using TakeBase = std::function<std::vector<v1::BackupPart>()>;

  ArchiveHost(PawlSession& me, TakeBase take_base);

  /// Takes one round, and sleeps until the next.
  void advance();

  const MemoryArchive& archive() const { return archive_; }
  Duration retention() const { return retention_; }
  /// By chain.
  const std::map<std::uint64_t, std::vector<Moment>>& moments() const { return moments_; }
  /// Those of the newest base.
  const Serials& base_serials() const { return base_serials_; }

 private:
  struct Committed {
    SimTime at;
    std::vector<std::uint64_t> indexes;
  };

  void begin_chain();
  void restart();
  void read_logs();
  void continue_cut();
  void write(std::optional<recovery::ArchiveBlock> block);
  void check_completeness(std::uint64_t complete_us);
  void note_committed();
  void look_after_base();
  std::uint64_t serial() const;
  Instant now() const { return Instant{me_.now().ns}; }

  PawlSession& me_;
  OldCluster& cluster_;
  TakeBase take_base_;
  recovery::Archiver::Options options_;
  Duration retention_;
  std::optional<recovery::Archiver> archiver_;
  MemoryArchive archive_;
  recovery::ArchiveFile segment_;
  /// The name of a base that is being taken.
  std::optional<recovery::ArchiveFile> base_;
  std::vector<std::uint64_t> base_indexes_;
  Serials base_serials_;
  std::uint64_t ids_ = 0;

  /// The cut whose first barrier awaits its response.
  struct OpenCut {
    std::uint64_t id = 0;
    HostId host;
    std::int64_t call = 0;
  };
  std::optional<OpenCut> open_cut_;
  std::map<std::uint64_t, Serials> cuts_;
  std::map<std::uint64_t, std::vector<Moment>> moments_;
  std::vector<Committed> committed_;
  /// The most by which the time of an entry was ahead of the true time.
  Duration log_lead_;
};

}  // namespace pawl::sim
