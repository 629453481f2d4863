#include "real/cli/export_output.h"

#include <fmt/format.h>

#include <utility>

#include "core/base/plural.h"
#include "real/cli/output.h"

namespace pawl::real::cli {

void ExportOutput::add(const Exported& item) {
  constexpr std::size_t kBufferBytes = 64U << 10U;
  if (has_failed()) return;
  ++(std::holds_alternative<ExportedKey>(item) ? key_count_ : sequence_count_);
  unwritten_ += export_line(item);
  if (unwritten_.size() < kBufferBytes) return;
  flush();
  if (read_monotonic() < report_at_) return;
  report_at_ = read_monotonic() + seconds(1);
  write_error(fmt::format("pawl: {} so far\n", counts()));
}

int ExportOutput::finish() {
  if (!has_failed()) flush();
  if (!has_failed()) write_error(fmt::format("pawl: exported {}\n", counts()));
  return exit_code_;
}

void ExportOutput::abandon() const {
  if (has_written_) write_error("pawl: the export is incomplete; discard its output\n");
}

void ExportOutput::flush() {
  has_written_ = true;
  exit_code_ = write_out(std::exchange(unwritten_, {}), 0);
}

std::string ExportOutput::counts() const {
  return fmt::format("{} and {}", quantity(key_count_, "key"), quantity(sequence_count_, "sequence"));
}

}  // namespace pawl::real::cli
