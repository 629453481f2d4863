#pragma once
// The backup file (docs/internals/backup.md).

#include <cstdint>
#include <cstdio>
#include <expected>
#include <functional>
#include <memory>
#include <string>
#include <vector>

#include "core/wire/backup.pb.h"
#include "real/backup/frames.h"
#include "real/base/failure.h"

namespace pawl::real::backup {

/// The error says what is wrong with a part.
using Checked = std::expected<void, std::string>;

/// When the backup began, as in RFC 3339.
std::string time_of(const v1::BackupHeader& header);

/// Checks the order of a backup's parts, and sums them up.
class Contents {
 public:
  Checked add(const v1::BackupPart& part, std::uint64_t bytes);

  const v1::BackupHeader& header() const { return header_; }
  std::uint64_t bytes() const;
  std::uint64_t complete_groups() const { return complete_groups_; }
  bool is_complete() const { return !stages_.empty() && complete_groups_ == stages_.size(); }
  /// By group, the index of the last entry so far.
  const std::vector<std::uint64_t>& last_indexes() const { return last_indexes_; }

 private:
  enum class Stage : std::uint8_t { Absent, Rows, Entries, Complete };

  v1::BackupHeader header_;
  std::vector<Stage> stages_;
  std::vector<std::uint64_t> last_indexes_;
  std::uint64_t complete_groups_ = 0;
  std::uint64_t frame_bytes_ = 0;
};

/// The path that stands for standard output or input.
inline constexpr std::string_view kStandardStream = "-";

/// Writes to a temporary file with mode 0600, which it removes unless commit() succeeds, or to standard
/// output.
class FileWriter {
 public:
  explicit FileWriter(std::string path) : path_(std::move(path)) {}
  ~FileWriter();

  /// Refuses to replace anything but a backup or an empty file.
  std::expected<void, Failure> open();
  std::expected<void, Failure> append(const v1::BackupPart& part);
  std::expected<void, Failure> commit();
  const Contents& contents() const { return contents_; }
  /// False once bytes have gone to standard output.
  bool can_start_over() const { return path_ != kStandardStream || !unwritten_.empty(); }

 private:
  std::expected<void, Failure> write(std::string_view bytes);
  std::expected<void, Failure> sync();

  std::string path_;
  std::string temporary_;
  File file_;
  /// The first line and the header wait for the first data, until which an attempt often fails.
  std::string unwritten_;
  Contents contents_;
  std::uint32_t checksum_ = 0;
  std::uint64_t unsynced_bytes_ = 0;
};

/// Gets each part once it is verified, and the contents up to and including it.
using VisitPart = std::function<Checked(const v1::BackupPart&, const Contents&)>;

/// Errors: kExitData if the file is missing or no backup that this version reads, kExitDisk if it is damaged.
std::expected<Contents, Failure> read_backup(const std::string& source, const VisitPart& visit);

}  // namespace pawl::real::backup
