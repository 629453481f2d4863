#pragma once
// Where an export goes: lines to standard output, progress and a summary to standard error.

#include <cstdint>
#include <string>

#include "real/base/clock.h"
#include "real/cli/export_format.h"
#include "real/cli/export_omissions.h"

namespace pawl::real::cli {

class ExportOutput {
 public:
  /// Does nothing once the output has failed.
  void add(const Exported& item);
  /// A suspended sequence is exported with its last known value. `mark` is as in core/recovery/suspension.h.
  void add(const machine::Sequence& sequence, std::uint64_t mark, std::uint64_t ttl_ms);
  bool has_failed() const { return exit_code_ != 0; }
  /// Writes the rest and the summary. Returns the exit code.
  int finish(const ExportOmissions& omissions, const std::string& space);
  /// Warns if lines have been written, because the export will not be finished.
  void abandon() const;

 private:
  void flush();
  std::string counts() const;

  std::string unwritten_;
  bool has_written_ = false;
  std::uint64_t key_count_ = 0;
  std::uint64_t sequence_count_ = 0;
  std::uint64_t suspended_count_ = 0;
  Instant report_at_ = read_monotonic() + seconds(1);
  int exit_code_ = 0;
};

}  // namespace pawl::real::cli
