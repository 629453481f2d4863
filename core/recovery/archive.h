#pragma once
// The files of one cluster's archive, and when they are written and deleted (docs/internals/backup.md).
//
// A chain is a series of numbered segments whose entries follow each other without a gap. A base is an
// ordinary backup. It has the number of the segment that was being written when it began, so that segment and
// the later ones have all entries after it.

#include <compare>
#include <cstdint>
#include <functional>
#include <span>
#include <string>
#include <vector>

#include "core/base/time.h"
#include "core/recovery/group_state.h"
#include "core/wire/archive.pb.h"

namespace pawl::recovery {

using wire::proto::ArchiveBlock;
using wire::proto::ArchiveMoment;

struct ArchiveFile {
  enum class Kind : std::uint8_t { Base, Segment };

  /// A later chain of the same archiver has a higher ID.
  std::uint64_t chain = 0;
  /// Counted from 1.
  std::uint64_t number = 0;
  Kind kind = Kind::Segment;

  bool is_base() const { return kind == Kind::Base; }
  auto operator<=>(const ArchiveFile&) const = default;
};

struct StoredFile {
  ArchiveFile id;
  std::uint64_t bytes = 0;
  /// The time since it was last written.
  Duration age{};
};

/// Whether the chain should get another base, so that a restore stays short and old files can be deleted.
/// `files` are in ascending order.
bool needs_base(std::span<const StoredFile> files, std::uint64_t chain, Duration retention);

/// The files that no restore to a moment within `retention` needs, in the order in which to delete them. They
/// end before a base that is at most `newest_safe_base`, which is the newest one that is stored wherever the
/// files are.
std::vector<ArchiveFile> expired_files(std::span<const StoredFile> files, Duration retention,
                                       ArchiveFile newest_safe_base);

/// The host's access to the files. It checks their checksums. A read ends with the first error of its
/// visitor.
class ArchiveReader {
 public:
  virtual ~ArchiveReader() = default;

  /// In ascending order.
  virtual const std::vector<ArchiveFile>& files() const = 0;
  virtual std::string name_of(ArchiveFile file) const = 0;
  /// The parts come in the order that backup.proto prescribes.
  virtual Result<> read_base(ArchiveFile file,
                             const std::function<Result<>(const v1::BackupPart&)>& visit) = 0;
  /// A segment that is still being written ends with its last whole block.
  virtual Result<> read_segment(ArchiveFile file,
                                const std::function<Result<>(const ArchiveBlock&)>& visit) = 0;
};

}  // namespace pawl::recovery
